#include "consensus/membership/quorum_check.h"

#include "consensus/entries/identity.h"
#include "shared/base/err.h"

#include <stdio.h>

int quorum_check_change(const struct membership *m, uint32_t alive, uint64_t id, bool votes_after,
                        char ret_text[TEXT_SIZE])
{
    unsigned voters = 0, alive_voters = 0;
    char name[SERVER_ID_SIZE], silent[TEXT_SIZE / 2] = "";
    size_t len = 0;
    bool changes_voters = false;
    for (unsigned i = 0; i < m->count; i++) {
        bool votes = m->members[i].role == MEMBER_VOTER;
        if (m->members[i].id == id && votes != votes_after) {
            changes_voters = true;
            votes = votes_after;
        }
        if (!votes)
            continue;
        voters++;
        if ((alive >> i & 1) != 0)
            alive_voters++;
        else if (len < sizeof silent && identity_parse_address(m->members[i].address, name, NULL) == 0)
            len += (size_t)snprintf(silent + len, sizeof silent - len, "%s%s", len > 0 ? ", " : "", name);
    }
    if (!changes_voters || voters == 0 || alive_voters > voters / 2)
        return 0;
    snprintf(ret_text, TEXT_SIZE,
             "only %u of %u voters would be alive, and no block could be committed: first bring back or remove %s",
             alive_voters, voters, silent);
    return OC_ERANGE;
}
