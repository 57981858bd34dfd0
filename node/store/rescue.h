/* Builds a sound store from what is intact in a damaged one.
 *
 * - A damaged message becomes an empty, deleted one, since sequences have no gaps.
 * - Damaged values and chunks are left out.
 * - Client ids are corrected like the rows below, or else derived from the messages that are left.
 * - Other rows depend on channels, records and the meta rows, so these are corrected if a change of
 *   one byte explains their checksum. Otherwise a channel is rebuilt from its messages, and a
 * record is left out: the caller must bring the other records in line.
 * - Runs, sums and garbage are derived anew. */
#ifndef RAFTOGRAM_STORE_RESCUE_H
#define RAFTOGRAM_STORE_RESCUE_H

#include "store/store.h"

struct store_gaps;

/* What the store's totals say about the intact records. A lost write leaves outdated ones. */
enum rescue_freshness {
    RESCUE_CURRENT,
    RESCUE_UNCHECKED, /* the checksums of lost records are unreadable */
    RESCUE_SUSPECT,   /* outdated, unless the checksum of a lost record is damaged too */
    RESCUE_OUTDATED,
};

struct store_rescue {
    uint64_t map_bytes_max;
    struct bytes chunk_prefix; /* of the records that are only contents */
    struct bytes id_mark;      /* begins some channels' ids; reports leave it out */
    /* Takes a line about a finding. It may hold any bytes of a key. */
    void (*report)(void *context, struct bytes line);
    /* Takes a damaged record in place of report(). Unless it was corrected, the damage may be in
     * the key, which lasts only for the call. */
    int (*report_record)(void *context, struct bytes key, bool is_corrected);
    /* May be NULL. Set if records are missing or outdated that report_record() has not had. */
    bool *lacks_records;
    /* Set with `lacks_records`, and starts zeroed. Gets the ranges of all lost records. */
    struct store_gaps *record_gaps;
    enum rescue_freshness *freshness; /* may be NULL */
    /* Called many times a second. An error ends the work, which returns it. */
    int (*look)(void *context);
    void *context;

    /* Only for store_rescue_dump(). Views last until the next call. */
    bool has_lost_ids;
    /* Takes a range of lost messages, in place of a line for each. */
    void (*report_messages)(void *context, struct bytes channel_id, uint64_t first, uint64_t last);
    /* Gives an id and a name to a channel of which only messages are left. It may put the channel
     * into the trash, and raise its last sequence. */
    int (*identify_channel)(void *context, struct store_channel *channel);
    /* Gives a deleted channel that must exist, without its number. ERR_NOT_FOUND: no more. */
    int (*next_deleted)(void *context, struct store_channel *out);
};

/* Replaces the closed store in `dir` if anything in it is damaged. Nothing else may use `dir`, and
 * a crash may leave it unusable. Leaves a file alone whose databases cannot be found.
 * Errors: ERR_CORRUPT (the meta rows are beyond repair), ERR_VERSION, ERR_NO_SPACE, ERR_NOMEM,
 * ERR_IO, the callbacks'. */
[[nodiscard]] int store_rescue(const char *dir, const struct store_rescue *options);
/* Fills the empty LMDB store `to` from the file of a loader that has allowed gaps (dump.h). */
[[nodiscard]] int store_rescue_dump(int fd, struct store *to, const struct store_rescue *options);

#endif
