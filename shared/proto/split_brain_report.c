#include "shared/proto/split_brain_report.h"

#include <inttypes.h>
#include <stdio.h>

void outside_head_describe_refusal(const struct outside_head *head, char ret_text[TEXT_SIZE])
{
    snprintf(ret_text, TEXT_SIZE,
             "%.40s has blocks %" PRIu64 " to %" PRIu64 " from outside this cluster, which would fork the chain. %s, "
             "use --force",
             head->member, head->consensus_number + 1, head->block.number,
             head->has_quorum != 0 ? "If their sequencer has stopped for good"
                                   : "Let the other op-nodes catch up, or see conductorctl doctor. To give them up");
}
