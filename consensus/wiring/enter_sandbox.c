#include "consensus/wiring/enter_sandbox.h"

#include "consensus/disk/storage.h"
#include "shared/sandbox/sandbox.h"

#include <libgen.h>
#include <string.h>

/* The sandbox allows file access in the parent of the storage directory, because two files lie beside the storage
 * directory: the event file, and the file that records that this server was a member (was_member_file.h). */
void consensus_enter_sandbox(const struct config_consensus *config)
{
    char copy[CONFIG_PATH_SIZE];
    memcpy(copy, config->storage_dir, sizeof copy);
    const struct sandbox_needs needs = {.serves = true, .connects_anywhere = true, .directory = dirname(copy)};
    /* If the directory cannot be created, the sandbox is skipped: storage_open then logs the same error, and the worker
     * exits. */
    if (storage_make_directory(config->storage_dir) == 0)
        sandbox_enter(&needs);
}
