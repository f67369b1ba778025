/* A program that libraft_check.cmake runs at configure time. It checks that libraft manages memory as the driver
 * expects, and prints what differs. */
#include <raft.h>

#include <stdio.h>

static const char *find_difference(struct raft *r)
{
    struct raft_update update;
    struct raft_snapshot_metadata snapshot = {.index = 1, .term = 1, .configuration_index = 1};
    if (raft_configuration_add(&snapshot.configuration, 1, "1", RAFT_VOTER) != 0)
        return "it cannot create a configuration";
    struct raft_event start = {.type = RAFT_START, .start = {.term = 1, .metadata = &snapshot, .start_index = 2}};
    if (raft_step(r, &start, &update) != 0)
        return "it does not start from a snapshot";
    if (r->configuration.servers != snapshot.configuration.servers)
        return "it copies a configuration instead of taking ownership of it";

    uint64_t payload = 0;
    struct raft_entry entry = {.term = 1, .type = RAFT_COMMAND, .buf = {&payload, sizeof payload}, .batch = &payload};
    struct raft_event submit = {.type = RAFT_SUBMIT, .submit = {.entries = &entry, .n = 1}};
    if (raft_step(r, &submit, &update) != 0 || (update.flags & (RAFT_UPDATE_ENTRIES)) == 0)
        return "a sole voter does not accept an entry";
    return update.entries.batch != &entry ? "it allocates update.entries.batch for the caller to free" : NULL;
}

int main(void)
{
    static struct raft r;
    const char *difference = raft_init(&r, NULL, NULL, 1, "1") != 0 ? "raft_init fails" : find_difference(&r);
    if (difference != NULL)
        fputs(difference, stdout);
    return difference != NULL;
}
