/* The entry point of op-conductor-consensus, which runs Raft and stores blocks, or edits a stopped conductor's
 * storage. */
#include "consensus/offline/backup.h"
#include "consensus/offline/force_new_cluster.h"
#include "consensus/wiring/check_settings.h"
#include "consensus/wiring/node.h"
#include "shared/base/manual_path.h"

#include <malloc.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static enum offline_mode parse_mode(const char *last_argument)
{
    if (strcmp(last_argument, "--dry-run") == 0)
        return OFFLINE_DRY_RUN;
    if (strcmp(last_argument, "--yes") == 0)
        return OFFLINE_YES;
    return OFFLINE_ASK;
}

/* Runs a command on a conductor's storage. Only conductorctl, or an operator, passes these arguments. */
static int run_offline(int argc, char **argv)
{
    const bool is_forced = argc > 4 && strcmp(argv[argc - 1], "--force") == 0;
    if (is_forced)
        argc--;
    const enum offline_mode mode = argc > 3 ? parse_mode(argv[argc - 1]) : OFFLINE_ASK;
    if (mode != OFFLINE_ASK)
        argc--;
    if (argc == 3 && !is_forced && strcmp(argv[1], "--force-new-cluster") == 0)
        return force_new_cluster(argv[2], mode);
    if (argc == 4 && mode != OFFLINE_DRY_RUN && strcmp(argv[1], "--backup") == 0)
        return backup_make(argv[2], argv[3], is_forced);
    if (argc == 4 && strcmp(argv[1], "--restore") == 0)
        return backup_restore(argv[2], argv[3], mode == OFFLINE_DRY_RUN, is_forced);
    fprintf(stderr, "op-conductor starts this program. To run it by hand: op-conductor-consensus --force-new-cluster "
                    "DIR [--yes | --dry-run] | --backup DIR TO [--force] | --restore FROM DIR [--dry-run] [--force], "
                    "where DIR is the storage directory of a server, which must be stopped except for a backup\n");
    return 2;
}

int main(int argc, char **argv)
{
    /* Large payloads get their own mappings. On the heap they would cause fragmentation, and memory use would grow. */
    (void)mallopt(M_MMAP_THRESHOLD, 64 << 10);
    manual_locate();
    if (argc == 2 && strcmp(argv[1], WORKER_CHECK_ARGUMENT) == 0)
        return check_settings_run();
    return argc > 1 ? run_offline(argc, argv) : node_run();
}
