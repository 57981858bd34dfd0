/* Checks the records of a store against the rows of their types (record_type.h), or repairs them.
 *
 * Each record must have exactly one type and decode. Each derived one must be what its sources
 * give, with none missing and none extra. Once the leader's jobs are idle, none may outlive its
 * channel, its person or its other owner.
 *
 * Memory: about 100 bytes for each channel and account, and the options' limit for the derived
 * records, which are compared one type at a time. A larger type is compared by a digest, and only
 * if that differs one range of keys at a time. All values that are merged under one key are held
 * together, and so are the corrections to one type. */
#ifndef RAFTOGRAM_CHAT_CHECKER_H
#define RAFTOGRAM_CHAT_CHECKER_H

#include "chat/records/record.h"
#include "store/store.h"

#define CHECKER_DERIVED_BYTES_MAX ((size_t)128 << 20)
#define CHECKER_REBUILT "rebuilt; nothing is lost" /* in place of a derived type's `if_lost` */
#define CHECKER_LOSS_BYTES 1024

struct file;
struct store_gaps;

enum finding_kind {
    FINDING_UNKNOWN,   /* the key has no type */
    FINDING_MALFORMED, /* the value does not decode */
    FINDING_MISSING,
    FINDING_WRONG,
    FINDING_EXTRA,
    FINDING_STALE, /* the jobs have left it behind */
    FINDING_LOSS,  /* what a repair could not bring back */
};

struct finding {
    enum finding_kind kind;
    const struct record_type *type; /* NULL if the key has none */
    struct bytes key;               /* empty for some losses */
    /* One line with the type's name, and the channel and the person where they are known. It can
     * have any bytes that users have chosen, but no secret. */
    struct bytes text;
    const struct file *file; /* these two: if it is about the loss of one */
    const uint8_t *file_id;
};

struct checker_options {
    /* The store has all that the leader's jobs would do: retention, sweeps and erasures. */
    bool are_jobs_idle;
    size_t derived_bytes_max; /* 0: CHECKER_DERIVED_BYTES_MAX */
    /* The finding is valid during the call. */
    void (*report)(void *context, const struct finding *finding);
    /* May be NULL. Called every thousand reads or so, with NULL before the passes over the types.
     * An error ends the run, and is returned. A repair keeps what it has committed until then. */
    int (*look)(void *context, const struct record_type *type);
    void *context;

    bool has_log; /* which is applied between the two repairs */
    /* With a log: an archived channel would refuse its messages, so the first repair only appends
     * the channel's life (u64), and the second one archives it. */
    struct buf *to_archive;

    /* Only if records with unknown keys are lost; see struct backups_skipping. */
    const struct store_gaps *gaps;
    const uint8_t *setup_code_hash;
    bool has_no_accounts;
};

/* Reads one state of the store, so flush a chat first. Findings are no errors.
 * Errors: those of the store's reads. */
[[nodiscard]] int checker_check(struct store *store, const struct checker_options *options);

/* ---- salvage: for a rescued store (store/rescue.h) that nothing else writes to. In doubt, access
 * is taken away. Only FINDING_LOSS is reported. Errors: those of the store ---- */

/* As store_rescue.report_record: adds a key to the list `damaged`. Errors: ERR_NOMEM. */
[[nodiscard]] int checker_note_damage(struct buf *damaged, struct bytes key, bool is_corrected);
/* Reports the damaged records, and makes the store fit for the rest of the log.
 * ERR_CORRUPT also if a private channel has lost the mark of its id. */
[[nodiscard]] int checker_repair(struct store *store, struct bytes damaged,
                                 const struct checker_options *options);
/* Removes what the log could still have needed, such as a file that lacks a chunk. */
[[nodiscard]] int checker_repair_after_log(struct store *store,
                                           const struct checker_options *options);
/* Reports each type that can have had records in the gaps, unless it is derived. */
void checker_report_gaps(const struct checker_options *options);
/* Writes the line of a finding about a file. */
void checker_describe_file(const uint8_t *id, const struct file *file, const char *effect,
                           char out[CHECKER_LOSS_BYTES]);

#endif
