/* The admin methods that go through the client's sequencer. */
#ifndef OC_SIM_ADMIN_H
#define OC_SIM_ADMIN_H

#include "tests/op_node_simulator/sim.h"

void admin_sequencer_active(struct sim *s, struct rpc_call *call, struct json_span params);
void admin_start_sequencer(struct sim *s, struct rpc_call *call, struct json_span params);
void admin_stop_sequencer(struct sim *s, struct rpc_call *call, struct json_span params);
void admin_reset_derivation_pipeline(struct sim *s, struct rpc_call *call, struct json_span params);
void admin_set_recover_mode(struct sim *s, struct rpc_call *call, struct json_span params);
void admin_override_leader(struct sim *s, struct rpc_call *call, struct json_span params);
void admin_conductor_enabled(struct sim *s, struct rpc_call *call, struct json_span params);

/* The commit is over: serves the calls that waited for it. */
void admin_serve_waiting(struct sim *s);

/* Answers with an error, and with this reason if the client tells any. */
void admin_refuse(const struct sim *s, struct rpc_call *call, const char *reason);

#endif
