/* Defines the build ID in a file of its own, so that only this file is recompiled when the build stamp changes. */
#include "shared/worker/worker.h"

const char *build_id(void)
{
    _Static_assert(sizeof OC_BUILD_ID <= BUILD_ID_SIZE, "the build id must fit into HELLO");
    return OC_BUILD_ID;
}
