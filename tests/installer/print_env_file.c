/* Prints what the programs read in an environment file: the number of its first bad line or 0, then its entries. Each
 * ends with a zero byte. */
#include "shared/config/env_file.h"

#include <stdio.h>

int main(int argc, char *argv[])
{
    static struct env_file file;
    if (argc != 2 || env_file_read(argv[1], &file) < 0)
        return 1;
    printf("%u%c", file.bad_line, '\0');
    for (size_t i = 0; i < file.count; i++)
        printf("%s%c", file.entries[i], '\0');
    env_file_free(&file);
    return 0;
}
