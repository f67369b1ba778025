/* Compares every node with the first one that got there. */
#include "tests/raft_simulator/agreement.h"

#include "shared/base/crc32c.h"

#include <stdlib.h>
#include <string.h>

void agreement_init(struct agreement *f)
{
    *f = (struct agreement){.by_index = calloc(AGREEMENT_INDEX_MAX, sizeof *f->by_index),
                            .leader_of_term = calloc(AGREEMENT_TERM_MAX, sizeof *f->leader_of_term)};
    if (f->by_index == NULL || f->leader_of_term == NULL)
        abort();
}

void agreement_free(struct agreement *f)
{
    free(f->by_index);
    free(f->leader_of_term);
}

static bool has_same_head(const struct agreed_entry *f, const struct state_machine *w)
{
    const struct block_id *head = state_head(w);
    return f->has_head == (head != NULL) && (head == NULL || block_id_equal(&f->head, head));
}

const char *agreement_note_applied(struct agreement *f, uint64_t index, uint64_t term, struct entry *e,
                                   const struct state_machine *w)
{
    uint32_t crc = crc32c((uint32_t)entry_type(e), entry_payload(e), entry_len(e));
    if (index >= AGREEMENT_INDEX_MAX)
        return "there are too many entries";
    struct agreed_entry *agreed = &f->by_index[index];
    if (agreed->known && (agreed->term != term || agreed->crc != crc))
        return "another entry is applied than on other nodes";
    if (agreed->known && !has_same_head(agreed, w))
        return "the head after an entry differs from other nodes";
    if (!agreed->known) {
        *agreed = (struct agreed_entry){.known = true, .term = term, .crc = crc, .has_head = state_head(w) != NULL};
        if (agreed->has_head)
            agreed->head = *state_head(w);
    }
    if (index > f->max_applied)
        f->max_applied = index;
    return NULL;
}

const char *agreement_check_restored(const struct agreement *f, const struct snapshot *s, const struct state_machine *w)
{
    const struct agreed_entry *agreed = &f->by_index[s->index];
    if (!agreed->known || agreed->term != s->term || !has_same_head(agreed, w))
        return "a snapshot differs from the log";
    return NULL;
}

const char *agreement_note_leader(struct agreement *f, uint64_t term, uint64_t leader_id)
{
    if (term >= AGREEMENT_TERM_MAX)
        return "terms race";
    if (f->leader_of_term[term] == 0)
        f->leaders_seen++;
    if (f->leader_of_term[term] != 0 && f->leader_of_term[term] != leader_id)
        return "two nodes lead one term";
    f->leader_of_term[term] = leader_id;
    return NULL;
}
