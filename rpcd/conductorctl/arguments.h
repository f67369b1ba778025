/* Checks the names, addresses, paths and URLs on conductorctl's command line.
 *
 * A value that cannot work is a usage error. One that only looks like a mistake causes a warning, and the command runs,
 * because a member or a directory may really be called so. If the command then fails, it exits with CTL_USAGE. */
#ifndef OC_RPCD_CONDUCTORCTL_ARGUMENTS_H
#define OC_RPCD_CONDUCTORCTL_ARGUMENTS_H

#include "rpcd/conductorctl/command_table.h"

/* Converts a conductor's RPC address as it was typed to a URL or the absolute path of a socket. Returns `ret`. */
const char *arguments_read_rpc(const char *typed, char ret[CTL_RPC_SIZE]);

/* Converts req->rpc with arguments_read_rpc, and checks it and the arguments of the command `c`. Returns CTL_OK, or
 * CTL_USAGE with req->error set. */
int arguments_check(const struct command *c, struct ctl_request *req);

/* Compares the member that the command names with the members in `status`. Withdraws a suspicion of the name if there
 * is such a member, and otherwise prints a member whose name is similar. */
void arguments_check_member(struct ctl_request *req, const struct conductor_status *status);

/* Prints the warning about req->suspect, if there is one. */
void arguments_warn(const struct ctl_request *req);

/* Returns whether req->suspect can be the reason why the command has ended with `code`. */
bool arguments_explain_failure(const struct ctl_request *req, int code);

#endif
