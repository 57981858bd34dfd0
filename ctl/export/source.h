/* What an export reads from a backup: its people, the selected conversations, and files.
 *
 * The first failure is printed and kept. After it, reads find nothing and writers do nothing, so
 * callers check only where a loop should end. Memory grows with the number of people and
 * conversations, but not with that of messages. */
#ifndef RAFTOGRAM_CTL_EXPORT_SOURCE_H
#define RAFTOGRAM_CTL_EXPORT_SOURCE_H

#include "backup/backup.h"
#include "base/arena.h"
#include "chat/records/checker.h"
#include "cluster/backup_names.h"

#include <stdio.h>

#define EXPORT_KEY_BYTES 12 /* upper-case hex digits, the same in each export of a cluster */

struct export_selection {
    const char *hold_id; /* NULL: none */
    const char *const *user_ids;
    size_t user_count; /* 0: anybody */
    const char *const *channel_ids;
    size_t channel_count; /* 0: all */
    int64_t since_ms;     /* INT64_MIN and INT64_MAX: no limit */
    int64_t before_ms;
    bool has_private;
    bool has_deleted;
};

static inline bool export_is_of_everybody(const struct export_selection *selection)
{
    return selection->hold_id == NULL && selection->user_count + selection->channel_count == 0;
}

/* Texts are UTF-8. */
struct export_person {
    char *id;
    char *name; /* the id if they have no display name */
    char *email;
    char key[EXPORT_KEY_BYTES + 1];
    uint64_t flags; /* enum account_flag */
    uint64_t guest_until_ms;
    bool has_account;
    bool is_named; /* by something that was written */
};

enum export_kind { EXPORT_PUBLIC, EXPORT_PRIVATE, EXPORT_DIRECT };

struct export_conversation {
    char *id;
    char *name; /* may be empty */
    char *topic;
    struct bytes metadata;
    char key[EXPORT_KEY_BYTES + 1];
    enum export_kind kind;
    struct export_person *creator; /* may be NULL */
    uint64_t number;
    uint64_t life;
    uint64_t trimmed_sequence;
    uint64_t
        gone_sequence; /* the export reads the rows after it; with -deleted also trimmed ones */
    uint64_t last_sequence;
    int64_t first_ms; /* of its oldest message; 0: it has none */
    bool is_archived;
    bool is_trashed;
};

struct export_member {
    struct export_person *person;
    bool is_limited; /* they cannot read the oldest messages */
};

struct export_counts {
    uint64_t people;
    uint64_t messages;
    uint64_t deleted_messages; /* of `messages` */
    uint64_t expired_messages; /* of `deleted_messages` */
    uint64_t stand_ins;
    uint64_t files;
    uint64_t file_bytes;
};

/* What an export can leave out. manifest.c has the reasons. */
enum export_omission {
    OMITTED_TRASHED_CHANNELS,
    OMITTED_OLDEST_MESSAGES, /* counts conversations */
    OMITTED_OUTSIDE_RANGE,
    OMITTED_DELETED_MESSAGES,
    OMITTED_REWRITTEN_TEXTS,  /* counts messages */
    OMITTED_EARLIER_VERSIONS, /* counts messages */
    OMITTED_DELETED_FILES,
    OMITTED_FILES_IN_BUCKET,
    OMITTED_LOST_FILES,
    OMITTED_LIMITED_MEMBERS,
    OMISSION_COUNT,
};

#define EXPORT_OMITTED_ITEMS_MAX 10000
struct export_omitted {
    uint64_t count;
    json_t *items; /* texts that name the first of them; may be NULL */
};

/* Starts zeroed, with `selection` set. */
struct export_source {
    struct export_selection selection;
    struct backup_file backup;
    struct store *store;
    struct store_read *read;
    struct chat *chat;  /* on the same store, for the rules that the export shares with the nodes */
    struct arena arena; /* for people, and the texts of export_keep_text() */
    struct export_person **people;
    size_t person_count;
    size_t person_capacity;
    json_t *person_places; /* id -> index */
    struct backup_names digests;
    struct export_conversation *conversations; /* public ones first */
    size_t conversation_count;
    size_t conversation_capacity;
    json_t *conversation_places;   /* id -> index */
    struct export_member *members; /* see export_source_read_members() */
    size_t member_count;
    size_t member_capacity;
    struct export_counts counts;
    struct export_omitted omitted[OMISSION_COUNT];
    struct export_objects *objects; /* NULL: there is no cluster to ask for files in S3 */
    struct export_sums *sums;       /* while the export is written */
    bool is_hold_incomplete;        /* so the export has looked for its conversations itself */
    uint64_t steps;
    bool has_failed;
};

/* Verifies the backup's checksums, and reads its people. Close it also after a failure. */
void export_source_open(struct export_source *source, const char *path);
void export_source_close(struct export_source *source);

void export_source_fail(struct export_source *source, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Fails unless `rc` is 0 or ERR_NOT_FOUND. Returns true if it is 0, and nothing has failed. */
bool export_source_ok(struct export_source *source, int rc);
bool export_source_has_memory(struct export_source *source, bool has_memory);
/* Fails if a signal has asked the program to end. */
void export_source_check_stop(struct export_source *source);

/* Counts something that is left out, and notes its name. */
void export_source_omit(struct export_source *source, enum export_omission kind, const char *format,
                        ...) __attribute__((format(printf, 3, 4)));
static inline uint64_t export_count_missing_files(const struct export_source *source)
{
    return source->omitted[OMITTED_FILES_IN_BUCKET].count +
           source->omitted[OMITTED_LOST_FILES].count;
}

/* Returns a copy that is UTF-8, and lives as long as the source. */
[[nodiscard]] char *export_keep_text(struct export_source *source, struct bytes text);
void export_make_key(const struct export_source *source, struct bytes name,
                     char out[EXPORT_KEY_BYTES + 1]);

/* Returns a view until the next read; empty if there is no such record. */
struct bytes export_source_get(struct export_source *source, struct record_key key);
/* Returns a new reference to a row after gone_sequence; NULL after a failure. */
struct message *export_source_read_row(struct export_source *source,
                                       const struct export_conversation *conversation,
                                       uint64_t sequence);

struct export_walk {
    const struct record_type *type;
    struct record_key prefix;
    struct record_key key; /* empty before the first record */
    struct key_parts parts;
    struct bytes value; /* a view until the next read */
};
/* Advances to the next record of the type with that prefix. */
[[nodiscard]] bool export_source_next(struct export_source *source, struct export_walk *walk);

/* Returns NULL if the id is unknown. */
struct export_person *export_source_find_person(const struct export_source *source,
                                                struct bytes id);
/* Adds an id that has no account. Returns NULL after a failure. */
struct export_person *export_source_person(struct export_source *source, struct bytes id);
/* Replaces source->members. */
void export_source_read_members(struct export_source *source,
                                const struct export_conversation *conversation);

#endif
