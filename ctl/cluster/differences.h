/* The part of `status` about settings that differ between nodes. */
#ifndef RAFTOGRAM_CTL_DIFFERENCES_H
#define RAFTOGRAM_CTL_DIFFERENCES_H

#include "base/buf.h"
#include "raftogram/v1/cluster.pb-c.h"

/* Prints a line for each way in which keys divide the nodes; nothing if all agree. */
void differences_print(const Raftogram__V1__StatusResponse *status);
/* Appends them as a JSON array. */
void differences_append_json(const Raftogram__V1__StatusResponse *status, struct buf *out);

#endif
