/* A stored message: immutable, shared between threads by reference counting. */
#ifndef RAFTOGRAM_STORE_MESSAGE_H
#define RAFTOGRAM_STORE_MESSAGE_H

#include "base/buf.h"
#include "base/prefetch.h"
#include "store/message_files.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define MESSAGE_MENTIONS_MAX 64
#define MESSAGE_MENTIONS_BYTES_MAX ((size_t)MESSAGE_MENTIONS_MAX * 33)
#define MESSAGE_GROUP_MEMBERS_MAX 1000 /* whom the groups of one message reach */
#define MESSAGE_STORED_MENTIONS_BYTES_MAX \
    (MESSAGE_MENTIONS_BYTES_MAX + (size_t)MESSAGE_GROUP_MEMBERS_MAX * 33 + 4)

enum message_kind {
    MESSAGE_PLAIN = 0,
    MESSAGE_EDIT = 1,     /* of the target's payload */
    MESSAGE_DELETE = 2,   /* of the target */
    MESSAGE_REACTION = 3, /* to the target */
    MESSAGE_JOINED = 4,   /* the payload is the member */
    MESSAGE_LEFT = 5,
};

struct message {
    atomic_uint references;
    uint32_t payload_size;
    uint64_t sequence;
    int64_t timestamp_ms;
    uint64_t target_sequence; /* the message that this one is about; 0: none */
    uint64_t thread_sequence; /* the root of its thread; 0: none */
    uint32_t erased_bytes; /* is_deleted, is_rewritten: what payload, files and extras first had */
    uint32_t extras_size;
    uint16_t author_size;
    uint16_t client_id_size;
    uint16_t files_size;
    /* With files or mentions, also erased ones: for message_first_bytes(); not stored. */
    uint16_t first_blocks;
    uint16_t sender_size;
    uint16_t mentions_size;
    uint8_t kind;             /* enum message_kind */
    bool is_deleted : 1;      /* its payload was erased */
    bool is_rewritten : 1;    /* an edit has replaced its payload and extras */
    bool is_id_of_author : 1; /* the client id counts for this author only */
    bool is_from_hook : 1;
    bool is_thread_only : 1;
    bool has_mentioned : 1; /* whom it mentions was decided when it was sent */
    bool mentions_everyone : 1;
    bool mentions_here : 1; /* with mentions_everyone: that sends no push */
    uint8_t data[]; /* author id, client message id, payload, files, mentions, extras, sender id */
};

/* Fetches the fields before `data`, which may lie in two cache lines. */
static inline void message_prefetch(const struct message *message)
{
    prefetch(message);
    prefetch(message->data);
}

/* Creates a plain message with one reference; its creator may set the other fields before any other
 * thread has it. NULL: out of memory. */
struct message *message_create(uint64_t sequence, int64_t timestamp_ms, struct bytes author_id,
                               struct bytes client_message_id, struct bytes payload);
struct message_parts {
    struct bytes author_id;
    struct bytes client_id;
    struct bytes payload;
    struct bytes files; /* a valid list (message_files.h) */
    struct bytes sender_id;
    struct bytes mentions; /* as message_stored_mentions() */
    struct bytes extras;   /* valid ones (message_extras.h) */
};
/* The same, with files, mentions, extras or a sender. */
struct message *message_create_from(uint64_t sequence, int64_t timestamp_ms,
                                    const struct message_parts *parts);
/* Creates a copy without payload, files, mentions and extras, as it is after its deletion. NULL:
 * out of memory. */
struct message *message_erased(const struct message *message);
struct message *message_ref(struct message *message);
void message_unref(struct message *message); /* accepts NULL */
struct bytes message_author_id(const struct message *message);
/* Returns the client id that readers get: none for an imported message. */
struct bytes message_client_id(const struct message *message);
struct bytes message_stored_client_id(const struct message *message);
/* The client id of an imported message begins with this byte, which is not UTF-8. So no sender can
 * choose such an id. */
#define MESSAGE_IMPORT_MARK 0xff
static inline bool message_id_is_imported(struct bytes client_id)
{
    return client_id.size > 0 && *(const uint8_t *)client_id.data == MESSAGE_IMPORT_MARK;
}
static inline bool message_is_imported(const struct message *message)
{
    return message->client_id_size > 0 &&
           message->data[message->author_size] == MESSAGE_IMPORT_MARK;
}
struct bytes message_payload(const struct message *message);
/* Returns the list for message_files_next(). */
struct bytes message_files(const struct message *message);
/* Returns what message_extras_decode() reads. */
struct bytes message_extras(const struct message *message);
bool message_has_extras_of_aside(const struct message *message);
static inline bool message_is_aside(const struct message *message)
{
    return message->extras_size > 0 && message_has_extras_of_aside(message);
}
/* Returns who wrote it under another person's account; empty if nobody did. */
struct bytes message_sender_id(const struct message *message);
/* Lists of ids, each followed by a 0 byte. */
struct message_mentions {
    struct bytes user_ids; /* the accounts that it names */
    struct bytes group_ids;
    struct bytes member_ids; /* of those groups, when it was sent */
};
struct message_mentions message_mentions(const struct message *message);
/* Returns them as one list. If there are groups, the id "@" precedes them, and their members. */
struct bytes message_stored_mentions(const struct message *message);
struct message_mentions message_split_mentions(struct bytes stored);
/* Appends to the user_ids what makes them such a list. */
void message_add_groups(struct buf *out, struct bytes group_ids, struct bytes member_ids);
bool message_mentions_are_valid(struct bytes list);
/* Its flags of threads and mentions, as one number. */
unsigned message_attention(const struct message *message);
#define MESSAGE_ATTENTION_MAX 15u
void message_set_attention(struct message *message, unsigned flags);
/* Returns the size of `data`. */
size_t message_data_bytes(const struct message *message);
/* Returns about what `data` had before a deletion in this process. */
size_t message_first_bytes(const struct message *message);
/* Returns what the message counts in its channel's total_bytes: payload, files, extras, author and
 * client id as they were sent. It never changes. */
uint64_t message_stored_bytes(const struct message *message);
/* Hashes all fields: for the channel's history_hash. */
uint64_t message_hash(const struct message *message);
/* Returns the bytes that count against a page's 1 MiB: its fields, and a constant for framing. */
size_t message_page_bytes(const struct message *message);

#endif
