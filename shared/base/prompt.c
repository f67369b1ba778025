#include "shared/base/prompt.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define ANSWER_SIZE 256
#define BLANKS " \t\r\n"

/* Returns the answer without surrounding blanks, or "" at the end of the input. */
static const char *ask(const char *question, char line[ANSWER_SIZE])
{
    fprintf(stderr, "%s ", question);
    if (fgets(line, ANSWER_SIZE, stdin) == NULL)
        return "";
    for (size_t len = strlen(line); len > 0 && strchr(BLANKS, line[len - 1]) != NULL; len--)
        line[len - 1] = '\0';
    return line + strspn(line, BLANKS);
}

bool prompt_for_yes(const char *question)
{
    char line[ANSWER_SIZE];
    const char *answer = ask(question, line);
    if (strcasecmp(answer, "yes") == 0 || strcasecmp(answer, "y") == 0)
        return true;
    if (*answer != '\0' && strcasecmp(answer, "no") != 0 && strcasecmp(answer, "n") != 0)
        fprintf(stderr, "That answer is neither yes nor no, so it counts as no.\n");
    return false;
}

bool prompt_for_word(const char *question, const char *wanted)
{
    char line[ANSWER_SIZE];
    const char *answer = ask(question, line);
    if (strcmp(answer, wanted) == 0)
        return true;
    if (*answer != '\0')
        fprintf(stderr, "That answer is not %s.\n", wanted);
    return false;
}
