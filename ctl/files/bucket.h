/* `file move`, `file verify` and `file own`: files in S3. Each returns an exit code. */
#ifndef RAFTOGRAM_CTL_BUCKET_H
#define RAFTOGRAM_CTL_BUCKET_H

#include "cli/arguments.h"
#include "client/cluster.h"

[[nodiscard]] int bucket_move(struct cluster *cluster, const struct arguments *arguments);
[[nodiscard]] int bucket_verify(struct cluster *cluster, const struct arguments *arguments);
[[nodiscard]] int bucket_own(struct cluster *cluster, const struct arguments *arguments);

#endif
