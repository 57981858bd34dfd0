/* A legal hold keeps messages and files from being destroyed. These are its records and commands.
 *
 * A hold *covers* the channels that it names, and its people's conversations (participation.h). A
 * *trace* is a record that marks a channel as a held person's conversation. Apply writes one when
 * the person joins, leaves or writes, and the leader's *search* (search.h) finds the conversations
 * from before the hold. Until the search is complete, every channel is covered. Format 13 uses a
 * *backfill* of current memberships in place of the search.
 *
 * Under a hold, a deleted message is *preserved* as a copy and then erased as usual, so reads need
 * not know of holds. Discarding a covered file is *deferred*, and so is the covered part of an
 * account's erasure. Messages that retention trims are not copied: they are *kept* in place
 * (store.h) until the job `retention` finds their channel uncovered. Whenever coverage may have
 * shrunk, the leader's *sweep* revisits what is preserved or deferred.
 *
 * Only commands destroy data, so every check is in apply (apply_coverage.h). Apply checks each item
 * of a sweep again, so a new hold wins over a sweep that is under way. */
#ifndef RAFTOGRAM_CHAT_HOLD_H
#define RAFTOGRAM_CHAT_HOLD_H

#include "chat/attention/attention.h"
#include "chat/files/file.h"

#define HOLDS_MAX 100
#define HOLD_PEOPLE_MAX 1000
#define HOLD_CHANNELS_MAX 1000
#define HOLD_NAME_BYTES_MAX 256
#define HOLD_PEOPLE_BYTES_MAX (HOLD_PEOPLE_MAX * (ACCOUNT_ID_BYTES_MAX + 1))
#define HOLD_CHANNELS_BYTES_MAX (HOLD_CHANNELS_MAX * (sizeof(uint64_t) + STORE_ID_BYTES_MAX + 1))
#ifndef HOLD_BACKFILL_TRACES      /* the simulator has smaller bounds */
#define HOLD_BACKFILL_TRACES 4096 /* of a HOLD_SET; a HOLD_BACKFILL takes an eighth */
#define HOLD_SWEPT_MAX 64         /* records of one HOLD_SWEEP */
#endif
/* The most that one command may copy of deleted messages; a larger deletion is refused. It is
 * enough for a message with all its edits, at the default of limits.max_payload_bytes. */
#define HOLD_PRESERVED_BYTES_MAX (80u << 20)

/* ---- records ---- */

struct hold {
    struct bytes name;
    struct bytes user_ids; /* a list */
    struct bytes since;    /* for each of them, the log index that added them, as a u64 */
    struct bytes channels; /* each a life as a u64, the id that clients knew, and a 0 byte */
};
RECORD_TYPE(hold_record, struct hold, struct bytes hold_id);
/* Stands for every channel. It is used in the substitute for a hold that was lost to damage. */
#define HOLD_EVERY_LIFE UINT64_C(0)
/* True if `channels`, the field of a struct hold, has this life. */
bool hold_list_has_life(struct bytes channels, uint64_t wanted);

/* How many holds name the channel, as a byte. */
RECORD_TYPE(hold_channel_record, struct bytes, uint64_t life);
/* The person's `since` of each hold: big-endian, ascending. */
RECORD_TYPE(hold_person_record, struct bytes, const struct reader_key *reader);
/* A trace. The value is the log index that wrote it, as a u64. It is valid unless that is below the
 * person's first `since`. */
RECORD_TYPE(hold_trace_record, struct bytes, uint64_t life, const struct reader_key *reader);

struct hold_backfill {
    struct bytes key; /* of the last join or membership that has its trace; empty: none has */
};
RECORD_TYPE(hold_backfill_record, struct hold_backfill, struct bytes user_id);
/* Exists until the hold's search is complete. The value is the log index that last added people, as
 * a u64. */
RECORD_TYPE(hold_search_record, struct bytes, struct bytes hold_id);
/* The log index that has made a sweep necessary, as a u64. */
RECORD_TYPE(hold_sweep_record, struct bytes, void);

/* The row (store/row.h) that a deleted message, edit or reaction had. */
RECORD_TYPE(preserved_message_record, struct bytes, uint64_t life, uint64_t sequence);
/* The log (streams/stream.h) of a streamed answer that has ended, with the texts it replaced. */
RECORD_TYPE(preserved_stream_record, struct bytes, uint64_t life, uint64_t sequence);
/* A file to discard once no hold covers it. It is FILE_PRESERVED if its message is deleted or
 * trimmed. */
RECORD_TYPE(deferred_file_record, struct bytes, uint64_t life, const uint8_t id[FILE_ID_BYTES]);
/* An erasure that a hold has held up, and that must be repeated: "1", or "2" if it includes the
 * messages. */
RECORD_TYPE(deferred_erasure_record, struct bytes, struct bytes user_id);

/* ---- commands ---- */

/* The numbers are stored. */
enum hold_operation {
    HOLD_SET = 1,       /* hold_id, name, user_ids; items: a list of channels' ids */
    HOLD_RELEASE = 2,   /* hold_id */
    HOLD_BACKFILL = 3,  /* goes on with the first people whose backfill is not complete */
    HOLD_SWEEP = 4,     /* items: keys, as in TRIM_CHANNELS. Each goes if nothing needs it. */
    HOLD_END_SWEEP = 5, /* round: the value of the sweep's record when it began */
};

/* The value of a COMMAND_HOLD. */
struct hold_change {
    uint64_t operation;
    struct bytes hold_id;
    struct bytes name;
    struct bytes user_ids;
    struct bytes items;
    uint64_t round;
};
#define HOLD_CHANGE_BYTES_MAX (HOLD_PEOPLE_BYTES_MAX + HOLD_CHANNELS_BYTES_MAX + 512)
void hold_change_encode(const struct hold_change *change, struct buf *out);
/* Appends the whole command. */
void hold_append_command(const struct hold_change *change, struct buf *out);
/* Also checks the fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int hold_change_decode(struct bytes data, struct hold_change *out);

#define COVERAGE_TRACES_MAX 128 /* of one command */
#define COVERAGE_TRACE_BYTES (sizeof(uint64_t) + sizeof(struct reader_key))
#define COVERAGE_HOLDS_BYTES_MAX (HOLDS_MAX * (ACCOUNT_ID_BYTES_MAX + 1))

/* The value of a COMMAND_COVERAGE: what the leader's search has found. */
struct coverage_change {
    struct bytes traces;   /* each a life as a u64, and a struct reader_key */
    struct bytes hold_ids; /* a list of those whose search ends with this command */
    uint64_t as_of;        /* the log index at which the search read these holds */
};
#define COVERAGE_CHANGE_BYTES_MAX \
    (COVERAGE_TRACES_MAX * COVERAGE_TRACE_BYTES + COVERAGE_HOLDS_BYTES_MAX + 64)
void coverage_change_encode(const struct coverage_change *change, struct buf *out);
/* Appends the whole command. */
void coverage_append_command(const struct coverage_change *change, struct buf *out);
/* Also checks the fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int coverage_change_decode(struct bytes data, struct coverage_change *out);

#endif
