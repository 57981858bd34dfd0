/* What the files of a rescue share. */
#ifndef RAFTOGRAM_STORE_RESCUE_INTERNAL_H
#define RAFTOGRAM_STORE_RESCUE_INTERNAL_H

#include "store/lmdb_internal.h"
#include "store/rescue.h"
#include "store/scan.h"

struct rescue {
    const struct store_rescue *options;
    struct store_scan scan;
    struct store_totals expected[ROW_DATABASES]; /* by the old meta row */
    struct store_writer writer;                  /* of the new store */
    MDB_cursor *cursors[ROW_DATABASES];          /* of the writer's transaction */
    uint64_t uncommitted_bytes;
    uint64_t findings;
    bool has_lost_ids;
};

/* Takes a row that is intact or corrected; an item comes as its whole key. Views last for the call.
 */
typedef int (*rescue_row_fn)(void *context, struct bytes key, struct bytes body);

/* Reads a database, and reports what is corrected or missing. `lost` gets the damaged rows as they
 * are; if it is NULL, their number is reported. */
[[nodiscard]] int rescue_read(struct rescue *rescue, enum row_database database, rescue_row_fn each,
                              store_scan_fn lost, void *context);
/* Both ignore a key that is there already. */
[[nodiscard]] int rescue_put_row(struct rescue *rescue, enum row_database database,
                                 struct bytes key, struct bytes body);
[[nodiscard]] int rescue_put_item(struct rescue *rescue, enum row_database database,
                                  const struct row_key *key);
/* Commits what is written, and begins the next transaction. */
[[nodiscard]] int rescue_commit(struct rescue *rescue);
/* Returns a channel's id as a report shows it. */
struct bytes rescue_shown_id(const struct rescue *rescue, struct bytes id);
void rescue_report(struct rescue *rescue, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* rescue_channels.c: writes channels, messages, runs, sums and client ids. */
[[nodiscard]] int rescue_channels(struct rescue *rescue);

#endif
