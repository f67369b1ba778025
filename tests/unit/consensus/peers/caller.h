/* Somebody who speaks the wire by hand, to a side of the rig and as one that it dials. */
#ifndef OC_TESTS_CALLER_H
#define OC_TESTS_CALLER_H

#include "peer_rig.h"

/* A connection to that side. */
int call(const struct side *s);
void send_frame(int fd, const struct frame_out *what);
void send_raft_msg(int fd, const struct wire_msg *msg);
/* That hello, for this purpose. */
void send_hello(int fd, const struct frame_hello *who, enum frame_purpose purpose);
/* Reads what is there. */
bool is_closed(int fd);

/* Opens the one listener, at an address for the configuration; one more than backlog may wait there. */
void open_listener(char host_port[SERVER_ADDR_SIZE], int backlog);
void close_listener(void);
/* The hello that has arrived there. */
void read_hello(int fd, struct frame_hello *ret_hello);
/* The next connection to the listener, and how it was greeted. */
int answer(struct frame_hello *ret_hello);

#endif
