#include "healthd/checks/lost_blocks.h"

#include "shared/base/time_limits.h"

/* Returns whether the execution client's head in `now` is too low for an op-node on block `node_number`. That client is
 * normally one block behind op-node while it imports that block. But it also stays one block behind if it has imported
 * the block and then lost it in a crash. A lag of one block is therefore tolerated only if the client was never seen to
 * have the block, and only until both heads have stood still for LIMIT_IMPORT_MS. */
static bool lacks_block(const struct lost_blocks *now, uint64_t node_number)
{
    const struct heads_sample *s = &now->sample;
    if (s->el_number >= node_number)
        return false;
    const bool have_heads_stopped = s->begun_ns >= now->unchanged_since_ns + LIMIT_IMPORT_MS * MS_NS;
    const bool may_be_importing = s->el_number + 1 == node_number && s->el_number >= now->el_highest;
    return !may_be_importing || s->is_exact || have_heads_stopped;
}

struct lost_blocks lost_blocks_judge(const struct lost_blocks *earlier, const struct heads_sample *sample)
{
    const struct heads_sample *before = &earlier->sample;
    const bool has_node_rewound = sample->node_number < before->node_number;
    /* An earlier round without the execution client's head counts as a fall, because it may have hidden one. */
    const bool has_fallen = has_node_rewound || sample->el_number < before->el_number;
    struct lost_blocks now = {
        .sample = *sample, .el_highest = earlier->el_highest, .unchanged_since_ns = earlier->unchanged_since_ns};

    if (sample->node_number != before->node_number || sample->el_number != before->el_number)
        now.unchanged_since_ns = sample->ended_ns;
    if (sample->el_number == UINT64_MAX)
        return now;
    if (sample->el_number >= min_u64(now.el_highest, sample->node_number) || has_node_rewound)
        now.el_highest = sample->el_number;

    now.lacks_earlier_block = lacks_block(&now, before->node_number);
    const bool has_lasted = earlier->lacks_earlier_block || sample->el_number == before->el_number;
    if (now.lacks_earlier_block && has_lasted && !has_fallen)
        now.loss = LOSS_CONFIRMED;
    else if (lacks_block(&now, sample->node_number))
        now.loss = LOSS_SUSPECTED;
    now.is_new_suspicion =
        now.loss == LOSS_SUSPECTED && (has_fallen || now.lacks_earlier_block || earlier->loss != LOSS_SUSPECTED);
    return now;
}

void lost_blocks_keep_newest(struct lost_blocks *newest, const struct lost_blocks *result)
{
    if (result->sample.begun_ns >= newest->sample.begun_ns)
        *newest = *result;
}
