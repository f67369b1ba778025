/* What consensus says: who leads, who the members are, and what they report. */
#ifndef OC_SUPERVISOR_CONDUCTOR_OBSERVE_CLUSTER_H
#define OC_SUPERVISOR_CONDUCTOR_OBSERVE_CLUSTER_H

#include "shared/shm/page.h"
#include "shared/shm/page_contents.h"

#include <stdbool.h>
#include <stdint.h>

/* This node's place in the cluster. */
enum leadership {
    LEADERSHIP_UNKNOWN,           /* nobody is known to lead, and this node has not led last */
    LEADERSHIP_ELSEWHERE,         /* another node leads */
    LEADERSHIP_ENDED,             /* this node led last, and nobody is known to lead now */
    LEADERSHIP_ENDED_WITH_WORKER, /* as DEPOSED, but only because its consensus worker ended */
    LEADERSHIP_HERE,
    LEADERSHIP_COUNT
};

struct known_cluster {
    const char *self_id;
    bool is_up;                     /* the consensus worker */
    const struct page_reader *page; /* its status page */
    struct page_consensus view;     /* the latest contents of that */
    bool view_valid;
    bool has_had_head;
    struct msg_leadership last; /* its newest message, with the head of the page */
    enum leadership leadership;
    uint64_t since_ns;              /* when this node last won or lost leadership */
    uint64_t leaderless_ns;         /* since when no leader is known; UINT64_MAX: one is known */
    bool has_reported;              /* consensus has run since this process started */
    bool others_led;                /* another node has led since this process started */
    bool had_lost_leader;           /* when the current term began */
    char leader_id[SERVER_ID_SIZE]; /* the last known leader, which may be this node */
};

/* Both can happen between two messages, in this order. */
struct leadership_change {
    bool is_lost, is_won;
};

void cluster_read_page(struct known_cluster *k);
struct leadership_change cluster_on_leadership(struct known_cluster *k, const struct msg_leadership *m,
                                               uint64_t now_ns);
struct leadership_change cluster_on_worker(struct known_cluster *k, bool is_up, uint64_t now_ns);
/* A transfer has succeeded. Consensus reports the new leader only later. */
struct leadership_change cluster_on_transfer(struct known_cluster *k, uint64_t now_ns);

static inline bool cluster_is_led_here(const struct known_cluster *k)
{
    return k->leadership == LEADERSHIP_HERE;
}

/* Whether another node is known to lead. */
bool cluster_is_led_elsewhere(const struct known_cluster *k);
/* Returns NULL when no such member is known. */
const struct page_server *cluster_find_member(const struct known_cluster *k, const char *id);
/* The same, but an unknown member is a non-voter that has never reported. */
const struct page_server *cluster_member_or_blank(const struct known_cluster *k, const char *id);
/* Iterates over the other members: pass NULL to get the first. Returns NULL at the end. */
const struct page_server *cluster_next_other(const struct known_cluster *k, const struct page_server *s);
/* The same for those with a current status report. */
const struct page_server *cluster_next_reporting(const struct known_cluster *k, const struct page_server *s);

#endif
