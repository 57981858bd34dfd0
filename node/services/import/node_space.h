/* What an importer needs to know about this node's disk. */
#ifndef RAFTOGRAM_SERVICES_IMPORT_NODE_SPACE_H
#define RAFTOGRAM_SERVICES_IMPORT_NODE_SPACE_H

#include "dispatch/dispatch.h"
#include "raftogram/v1/import.pb-c.h"

struct import_space_report {
    Raftogram__V1__NodeSpace message;
    struct dispatch_node_status node;
};

/* Returns the message in `out`, or NULL if the volume cannot be measured. It may wait for the disk.
 */
Raftogram__V1__NodeSpace *import_fill_space(struct dispatch *dispatch,
                                            struct import_space_report *out);

#endif
