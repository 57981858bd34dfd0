/* What an importer needs to know about this node's disk. */
#ifndef RAFTOGRAM_SERVICES_IMPORT_NODE_SPACE_H
#define RAFTOGRAM_SERVICES_IMPORT_NODE_SPACE_H

#include "dispatch/handler.h"
#include "raftogram/v1/import.pb-c.h"

/* Sets the response's `space`, unless the volume cannot be measured. It may wait for the disk. */
void import_fill_space(struct work *work, Raftogram__V1__ImportChannelResponse *out);

#endif
