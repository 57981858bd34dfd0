/* The client ids of a batch, in the order of a table. */
#ifndef RAFTOGRAM_STORE_IDS_SORT_H
#define RAFTOGRAM_STORE_IDS_SORT_H

#include "store/ids/block.h"

/* The caller frees `out`. Errors: ERR_NOMEM. */
[[nodiscard]] int id_sort_batch(const struct store_batch *batch, struct id_entry **out,
                                size_t *out_count);

#endif
