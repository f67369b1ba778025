/* Asks the operator a question on stderr, and reads the answer from stdin. The functions block. */
#ifndef OC_SHARED_BASE_PROMPT_H
#define OC_SHARED_BASE_PROMPT_H

#include <stdbool.h>

/* Returns whether the answer is "yes" or "y", in any case. Explains an answer that is neither yes nor no. */
bool prompt_for_yes(const char *question);
/* Returns whether the answer is `wanted`, and says so if it is another word. */
bool prompt_for_word(const char *question, const char *wanted);

#endif
