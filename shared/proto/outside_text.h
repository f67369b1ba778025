/* Why a server is not a member. Consensus tells it in words, and doctor knows the step for each by these parts of them.
 * They must stay as they are, because doctor also reads the words of earlier releases. */
#ifndef OC_SHARED_PROTO_OUTSIDE_TEXT_H
#define OC_SHARED_PROTO_OUTSIDE_TEXT_H

#define OUTSIDE_WAS_MEMBER "its storage is empty, but it was in a cluster"
#define OUTSIDE_WANTED "a cluster expects it at this address"
#define OUTSIDE_KEEPS_LOG "It keeps its log"
#define OUTSIDE_NOT_LISTED "--raft.initial-members has no entry"
#define OUTSIDE_LOOKS "it looks for the other members"
#define OUTSIDE_TOO_FEW "too few initial members are there"
#define OUTSIDE_NO_AGREEMENT "it waits until a majority of the initial members agrees"
#define OUTSIDE_NOT_ADDED "it waits until the leader of"
#define OUTSIDE_CATCHES_UP "it is catching up with the log"
#define OUTSIDE_REMOVED "it was removed"

#endif
