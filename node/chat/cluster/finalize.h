/* The command that finalizes an upgrade. Its effect is its format: each node fences older releases
 * out of its data_dir before it stores the command, and the store keeps the newest format that was
 * applied. As the first command of a new cluster, it also marks the backfill of follows as done. */
#ifndef RAFTOGRAM_CHAT_CLUSTER_FINALIZE_H
#define RAFTOGRAM_CHAT_CLUSTER_FINALIZE_H

#include "base/buf.h"

/* Appends the whole command, for a format from COMMAND_FINALIZE_FORMAT on. */
void finalize_encode_command(unsigned format, struct buf *out);

#endif
