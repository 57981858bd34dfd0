/* Encodes structs of integers and bytes by a table of their fields: in order, integers as in
 * store/fields.h, and bytes after their size. */
#ifndef RAFTOGRAM_CHAT_RECORD_CODEC_H
#define RAFTOGRAM_CHAT_RECORD_CODEC_H

#include "base/buf.h"

/* What a field or a part of a key stands for, for code that shows records of any type. */
enum record_meaning {
    MEANS_NUMBER,
    MEANS_BYTES,
    MEANS_SECRET,   /* never shown, like anything that helps to guess one */
    MEANS_INTERNAL, /* bookkeeping, or derived from the rest: not exported */
    MEANS_TEXT,
    MEANS_NAMES,          /* a list of texts, each followed by a 0 byte */
    MEANS_USER_ID,        /* or another subject, as text */
    MEANS_SUBJECT_KEY,    /* account_subject_key() of one */
    MEANS_READER,         /* reader_key_of() of one */
    MEANS_CHANNEL_ID,     /* as it is stored (channels/conversation.h) */
    MEANS_LIFE,           /* of a channel (messages/records.h) */
    MEANS_NUMBERS,        /* 8 bytes each, little-endian */
    MEANS_NUMBERED_NAMES, /* a list: such a number, then a text and a 0 byte */
    MEANS_MARK,           /* "1": the key says it all */
    MEANS_METADATA,       /* a map (metadata/metadata.h) */
};

struct record_field {
    size_t offset;
    size_t size_max; /* of a struct bytes; 0: a uint64_t */
    const char *name;
    enum record_meaning meaning;
};

#define RECORD_FIELD(type, member, max, meaning) \
    {offsetof(struct type, member), (max), #member, (meaning)}
#define RECORD_NUMBER(type, member) RECORD_FIELD(type, member, 0, MEANS_NUMBER)
#define RECORD_BYTES(type, member, max) RECORD_FIELD(type, member, max, MEANS_BYTES)
#define RECORD_INTERNAL(type, member, max) RECORD_FIELD(type, member, max, MEANS_INTERNAL)
#define RECORD_COUNT(array) (sizeof(array) / sizeof((array)[0]))

void record_encode(const struct record_field *fields, size_t count, const void *object,
                   struct buf *out);
/* The bytes are views into `data`. Errors: ERR_CORRUPT. */
[[nodiscard]] int record_decode(const struct record_field *fields, size_t count, struct bytes data,
                                void *object);

#endif
