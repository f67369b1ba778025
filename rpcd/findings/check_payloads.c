/* Checks that a quorum of voters has the payload of every unsafe block. */
#include "rpcd/findings/findings.h"
#include "rpcd/status_reader/status_words.h"

#include <inttypes.h>

void doctor_check_payloads(struct doctor_report *r, const struct conductor_status *s)
{
    char scarce[WORDS_BLOCKS_SIZE], unavailable[WORDS_BLOCKS_SIZE], awaited[WORDS_AWAITED_SIZE];
    words_describe_blocks(&s->retained.below_quorum, scarce);
    words_describe_blocks(&s->retained.unavailable, unavailable);
    if (s->retained.unavailable.count > 0)
        doctor_add(r, DOCTOR_WARNING, FINDING_PAYLOADS_BELOW_QUORUM,
                   "start any member that is down, and keep old storage and backups. Do not restore or wipe an "
                   "execution client until op-batcher has made these blocks safe",
                   "no reachable member has the payloads of %s. They cannot be replayed if all execution clients lose "
                   "them. Fewer than a quorum of voters have those of %s",
                   unavailable, scarce);
    else if (s->retained.below_quorum.count > 0)
        doctor_add(r, DOCTOR_WARNING, FINDING_PAYLOADS_BELOW_QUORUM,
                   "the other voters are fetching them. Do not replace a member or its storage until conductorctl "
                   "wait-ready succeeds",
                   "fewer than a quorum of voters have the payloads of %s: some are on only %" PRIu64, scarce,
                   s->retained.fewest_voters);
    else if (words_describe_awaited(s, awaited))
        doctor_advise(r, FINDING_PAYLOADS_BELOW_QUORUM,
                      "do not replace a member or its storage until conductorctl wait-ready succeeds", "%s", awaited);
}
