#include "supervisor/conductor/incident/sequencer_change.h"

#include <stdio.h>
#include <string.h>

void builder_note_leader(struct builder *b, uint64_t term, const char *leader)
{
    if (*leader == '\0')
        return;
    /* Terms start again when the node joins another cluster. */
    if (term < b->leaders[0].term)
        *b = (struct builder){0};
    if (term == b->leaders[0].term)
        return;
    memmove(b->leaders + 1, b->leaders, sizeof b->leaders - sizeof b->leaders[0]);
    b->leaders[0].term = term;
    snprintf(b->leaders[0].name, sizeof b->leaders[0].name, "%s", leader);
}

bool builder_note_block(struct builder *b, uint64_t built_term, bool is_own, const char *self)
{
    if (built_term <= b->current.term)
        return false;
    b->previous = b->current;
    b->current = (struct term_leader){.term = built_term};
    for (const struct term_leader *l = b->leaders; l < b->leaders + BUILDER_TERMS; l++)
        if (l->term == built_term)
            b->current = *l;
    if (is_own) /* The whole term may have passed between two inputs. */
        snprintf(b->current.name, sizeof b->current.name, "%s", self);
    return strcmp(b->current.name, self) == 0 && strcmp(b->previous.name, self) != 0;
}
