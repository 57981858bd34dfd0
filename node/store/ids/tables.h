/* Stores client message ids, by which repeated sends are recognized, in sorted tables that are
 * written once and then merged, as in an LSM tree. A store uses them once its data_dir has the
 * fence that keeps older releases out (docs/design/formats.md).
 *
 * The ids' digests are spread evenly, so a B-tree would rewrite a page for almost every new id.
 * Instead each commit writes its ids as a new table, a sequence of blocks (block.h). Whenever four
 * tables have about the same size they are merged into a new one, one step with each commit. A step
 * removes from its sources what it has moved, so every id is in exactly one table at every commit.
 *
 * Ids only move to tables with higher numbers. So a pass over the blocks in the order of their keys
 * misses none, however many commits come between its steps. Walks and sweeps rely on that.
 *
 * Blocks and the catalog of tables are rows of the LMDB database `recent`, which gives them
 * checksums, totals and the scrub. Ids from before the fence stay where they are, in the other rows
 * of `recent` and in `ids`. */
#ifndef RAFTOGRAM_STORE_IDS_TABLES_H
#define RAFTOGRAM_STORE_IDS_TABLES_H

#include "store/lmdb_internal.h"

#define ID_TIER_IDS 1024
#define ID_STEP_IDS 1024

/* lookup.c. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */

/* Raises `newest` to the id's highest sequence, if a table has it. */
[[nodiscard]] int id_tables_find(struct store_read *read, const struct store_client_id *wanted,
                                 uint64_t *newest);
/* Counts the ids in all tables, and the rows of `recent` that they take. */
[[nodiscard]] int id_tables_count(struct store_read *read, uint64_t *ids, uint64_t *rows);
/* Takes whole blocks until `rows_left` is 0. ERR_NOT_FOUND: the last one was taken. */
[[nodiscard]] int id_tables_walk(struct store_read *read, struct store_id_place *place,
                                 uint64_t *rows_left, store_id_fn each, void *context);

/* write.c. Errors: as store_ops.commit. */

/* Writes the batch's ids as a table, and with `merges` takes a step of each merge. Clears
 * `is_written` if there are too many tables: the caller must store the ids as rows. */
[[nodiscard]] int id_tables_add(struct store_writer *writer, const struct store_batch *batch,
                                bool merges, bool *is_written);
/* Continues the writer's sweep of one channel until `left` is 0. ERR_NOT_FOUND: it has passed all
 * tables. */
[[nodiscard]] int id_tables_sweep(struct store_writer *writer, uint64_t *left);

#endif
