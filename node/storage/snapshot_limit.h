/* Manifests of files that may be longer than a snapshot. These are the functions of
 * storage/snapshot.h, with `chunks_max` in place of SNAPSHOT_CHUNKS_MAX. */
#ifndef RAFTOGRAM_STORAGE_SNAPSHOT_LIMIT_H
#define RAFTOGRAM_STORAGE_SNAPSHOT_LIMIT_H

#include "storage/snapshot.h"

[[nodiscard]] int snapshot_manifest_add_within(struct snapshot_manifest *manifest,
                                               struct bytes chunk, uint32_t chunks_max);
/* Allocates no more than the size of `data`. */
[[nodiscard]] int snapshot_manifest_decode_within(struct bytes data, uint32_t chunks_max,
                                                  struct snapshot_manifest *out);

#endif
