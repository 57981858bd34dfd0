/* The row that declares a type of record: the layout of its key and value, and what export,
 * salvage, erasure, restore and the deletion of a channel do with it. Shared code works from these
 * rows alone. Each feature has its rows in NAME_records.c, and record_types.c lists the
 * features. */
#ifndef RAFTOGRAM_CHAT_RECORD_TYPE_H
#define RAFTOGRAM_CHAT_RECORD_TYPE_H

#include "chat/record_codec.h"
#include "chat/records/record.h"

#include <stddef.h>

#define KEY_PARTS_MAX 7
#define RECORD_STRUCT_BYTES_MAX 512 /* of a decoded value */

/* ---- keys: a 0 byte, then the parts ---- */

enum key_encoding {
    KEY_IS_END,
    KEY_IS_TAG,        /* the letters of `name` */
    KEY_IS_INTEGER,    /* `size` bytes, big-endian */
    KEY_IS_INVERTED,   /* the same with all bits flipped, so that the highest comes first */
    KEY_IS_FIXED,      /* `size` bytes */
    KEY_IS_REST,       /* 1 to `size` bytes, up to the end of the key */
    KEY_IS_SIZED,      /* a byte with its size, which is at most `size`, then the bytes */
    KEY_IS_TERMINATED, /* no more than the first `size` bytes, then a 0 byte */
};

struct key_part {
    enum key_encoding encoding;
    enum record_meaning meaning;
    const char *name;
    size_t size;
    size_t offset; /* in struct key_parts */
};

/* clang-format off */
#define KEY_PART(encoding, meaning, name, size, member) \
    {(encoding), (meaning), (name), (size), offsetof(struct key_parts, member)}
#define KEY_TAG(letters) {KEY_IS_TAG, MEANS_TEXT, (letters), sizeof(letters) - 1, 0}
#define KEY_LIFE KEY_PART(KEY_IS_INTEGER, MEANS_LIFE, "life", 8, life)
#define KEY_ROOT KEY_PART(KEY_IS_INTEGER, MEANS_NUMBER, "root", 8, root)
#define KEY_SEQUENCE KEY_PART(KEY_IS_INTEGER, MEANS_NUMBER, "sequence", 8, sequence)
#define KEY_NEWEST_LIFE KEY_PART(KEY_IS_INVERTED, MEANS_LIFE, "life", 8, life)
#define KEY_NEWEST_SEQUENCE KEY_PART(KEY_IS_INVERTED, MEANS_NUMBER, "sequence", 8, sequence)
#define KEY_NEWEST_TIME KEY_PART(KEY_IS_INVERTED, MEANS_NUMBER, "time_ms", 8, time_ms)
#define KEY_NUMBER(name, size) KEY_PART(KEY_IS_INTEGER, MEANS_NUMBER, name, size, number)
#define KEY_USER_ID KEY_PART(KEY_IS_REST, MEANS_USER_ID, "user_id", ACCOUNT_ID_BYTES_MAX, person)
#define KEY_SUBJECT KEY_PART(KEY_IS_FIXED, MEANS_SUBJECT_KEY, "subject", ACCOUNT_KEY_BYTES, person)
#define KEY_READER KEY_PART(KEY_IS_FIXED, MEANS_READER, "reader", CLIENT_ID_DIGEST_BYTES, person)
#define KEY_ID(name, size) KEY_PART(KEY_IS_FIXED, MEANS_BYTES, name, size, id)
#define KEY_SECRET(name, size) KEY_PART(KEY_IS_FIXED, MEANS_SECRET, name, size, id)
#define KEY_TEXT(encoding, name, size) KEY_PART(encoding, MEANS_TEXT, name, size, text)
/* clang-format on */

/* ---- values. None is empty: writing an empty one removes the record ---- */

struct record_value {
    /* A struct, which record_codec.h encodes by its fields. */
    const struct record_field *fields;
    size_t field_count;
    size_t struct_size;
    size_t optional_count;   /* this many last fields are omitted while all of them are zero */
    size_t later_count;      /* the same within those, for fields that a later format has added */
    size_t latest_counts[2]; /* and within those, for each still later format */
    bool (*is_valid)(const void *value); /* beyond the sizes of the fields; may be NULL */
    /* Or bytes as they are, whose size is a multiple of `unit`. */
    const char *name;
    enum record_meaning meaning;
    size_t unit;
    size_t size_max;
};

/* clang-format off */
/* These give the members of a struct record_value. */
#define VALUE_STRUCT(type, table) \
    .fields = (table), .field_count = RECORD_COUNT(table), .struct_size = sizeof(struct type)
#define VALUE_LIST(label, means, item_size, count_max) \
    .name = (label), .meaning = (means), .unit = (item_size), .size_max = (size_t)(item_size) * (count_max)
#define VALUE_BYTES(label, means, max) VALUE_LIST(label, means, 1, max)
#define VALUE_FIXED(label, means, size) VALUE_LIST(label, means, size, 1)
#define VALUE_NUMBER(label, size) VALUE_FIXED(label, MEANS_NUMBER, size) /* little-endian */
#define VALUE_MARK VALUE_FIXED("mark", MEANS_MARK, 1)
/* clang-format on */

/* ---- types ---- */

/* Whether `raftogramctl backup export -all` has a line for each record. Indexes have none. */
enum record_export { EXPORT_UNSTATED, EXPORTED, NOT_EXPORTED };

enum record_fate {
    FATE_UNSTATED,
    FATE_UNRELATED, /* it belongs to no person, or to no channel */
    FATE_REMOVED,
    FATE_CHANGED, /* some are removed, or a part of the value is */
    FATE_KEPT,
};

struct record_policy {
    enum record_fate fate;
    const char *text; /* for the manual */
};

/* clang-format off */
#define POLICY_UNRELATED {FATE_UNRELATED, NULL}
#define POLICY_REMOVED {FATE_REMOVED, NULL}
#define POLICY_CHANGED(how) {FATE_CHANGED, (how)}
#define POLICY_KEPT(why) {FATE_KEPT, (why)}
/* clang-format on */

enum record_restore {
    RESTORE_UNSTATED,
    RESTORE_KEEPS,
    RESTORE_VOIDS, /* unless it has -keep-credentials */
};

struct checker;
struct record;

/* A row must state each of the on_* policies: none has a default. */
struct record_type {
    const char *name;
    unsigned format; /* the command format that first wrote one */
    struct key_part key[KEY_PARTS_MAX + 1];
    struct record_value value;
    enum record_export on_export;

    /* ---- Repair. A type is either derived from other data, or says what its loss means. See
     * checking.h ---- */

    /* Reads the sources, and calls checker_expect() for every record of this type. A source that
     * is derived too must be earlier in the list of types. */
    void (*derive)(struct checker *checker);
    /* Adds a value to those that were expected under the same key, in the order of their bytes.
     * NULL: the first one counts. */
    void (*merge)(const struct record_type *type, struct buf *total, struct bytes value);
    /* For the operator: what salvage does without the record, and what to do then. */
    const char *if_lost;
    /* Optional: tells the checker what must replace a lost record, of which only the key is
     * left. */
    void (*replace_lost)(struct checker *checker, const struct record *lost);
    /* Optional: tells the checker what else must hold, such as a count within the value. A repair
     * runs these in the order of the types, then removes orphans, then derives. */
    void (*reconcile)(struct checker *checker);

    /* ---- A *gap* is a range of keys that a damaged backup lacks. Which of them existed is
     * unknown. ---- */

    /* A series of backups stores these records twice, because losing one would grant access or lose
     * much else. The key must begin with a tag of two letters. */
    bool has_spare;
    /* Optional: tells the checker what must change so that a gap among these records widens
     * nobody's access. It runs before every `reconcile`. A type with a single key gets
     * `replace_lost` instead. */
    void (*close_gap)(struct checker *checker);
    const char *if_gap; /* for the operator; NULL: as `if_lost`; empty: nothing to add */

    /* ---- Removal. For POLICY_REMOVED, the checker reports a record that outlives its person or
     * channel once the jobs are idle. It finds them in the key, or else in the value's first field
     * with that meaning. ---- */

    struct record_policy on_erasure;
    struct record_policy on_channel_deletion;
    enum record_restore on_restore;
    /* Optional: true if the record's owner is gone, although one command should have removed both.
     * A repair removes such a record. */
    bool (*is_orphan)(struct checker *checker, const struct record *record);
    /* Optional: true if a job is to remove it for another reason, such as a trimmed message. */
    bool (*is_stale)(struct checker *checker, const struct record *record);
};

/* Returns the first part of the type's key that has this meaning; NULL if none has. */
const struct key_part *record_find_part(const struct record_type *type,
                                        enum record_meaning meaning);
/* Returns whether a stored value is one of this type. */
bool record_value_is_valid(const struct record_type *type, struct bytes data);
/* Finds the field number `index` among those with this meaning. `out` is a uint64_t for MEANS_LIFE,
 * else a struct bytes, and is untouched if there is none. */
bool record_value_find(const struct record_type *type, struct bytes data,
                       enum record_meaning meaning, size_t index, void *out);

static inline bool key_part_is_number(const struct key_part *part)
{
    return part->encoding == KEY_IS_INTEGER || part->encoding == KEY_IS_INVERTED;
}

static inline uint64_t key_part_number(const struct key_part *part, const struct key_parts *parts)
{
    const void *member = (const char *)parts + part->offset;
    return *(const uint64_t *)member;
}

static inline struct bytes key_part_bytes(const struct key_part *part,
                                          const struct key_parts *parts)
{
    const void *member = (const char *)parts + part->offset;
    return *(const struct bytes *)member;
}

#endif
