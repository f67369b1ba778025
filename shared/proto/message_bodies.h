/* Includes the message bodies of all channels. */
#ifndef OC_SHARED_PROTO_MESSAGE_BODIES_H
#define OC_SHARED_PROTO_MESSAGE_BODIES_H

#include "shared/base/time_limits.h"
#include "shared/proto/messages_rpcd_consensus.h"
#include "shared/proto/messages_supervisor_consensus.h"
#include "shared/proto/messages_supervisor_healthd.h"
#include "shared/proto/messages_supervisor_rpcd.h"
#include "shared/proto/messages_supervisor_workers.h"
#include "shared/proto/status_report.h"
#include "shared/proto/wait_reason.h"

#endif
