/* init.json, the file in each node's folder from which -renew and -add-node learn of the node. */
#ifndef RAFTOGRAM_CTL_INIT_RECORD_H
#define RAFTOGRAM_CTL_INIT_RECORD_H

#include "base/buf.h"
#include "init/init_node.h"

#define INIT_RECORD_FILE "init.json"

void init_record_append(const struct init_cluster *cluster, const struct init_node *node,
                        struct buf *out);

/* Reads the records in the directory's folders into an empty cluster, as its old nodes. Returns 0,
 * or an exit code after a line on stderr, also if there are none. */
[[nodiscard]] int init_record_read_all(const char *directory, struct init_cluster *cluster);

#endif
