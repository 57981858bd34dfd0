/* The records of private channels and their members, and of any channel's topic, flags and policy.
 *
 * A private channel is stored under its id with PRIVATE_MARK in front: its *stored id*. That is not
 * UTF-8, so no request can name it, and code that does not check membership cannot find the channel
 * by accident. Subject keys and lists are as in account.h. */
#ifndef RAFTOGRAM_CHAT_CONVERSATION_H
#define RAFTOGRAM_CHAT_CONVERSATION_H

#include "chat/accounts/account.h"

#define PRIVATE_MARK "\xff"
#define PRIVATE_ID_PREFIX "pv"
#define PRIVATE_ID_RANDOM_BYTES 16
#define PRIVATE_ID_BYTES (sizeof(PRIVATE_ID_PREFIX) - 1 + 2 * (size_t)PRIVATE_ID_RANDOM_BYTES)

#define CONVERSATION_TOPIC_BYTES_MAX 1024
#define CONVERSATION_MEMBERS_MAX 10000
#define CONVERSATION_ADDED_MAX 1000 /* by one command, beside a creator */
#define CONVERSATION_DIRECT_MAX 9   /* members of a direct channel */
#define CONVERSATION_LIST_BYTES(count) ((size_t)(count) * (ACCOUNT_SUBJECT_BYTES_MAX + 1))
#define CONVERSATION_POSTERS_MAX 100
#define CONVERSATION_BYTES_MAX 32768 /* of an encoded struct conversation */

/* True for the form that the ids of private channels have. A public channel may have it too. */
bool conversation_may_be_private(struct bytes id);

struct private_id {
    char text[1 + PRIVATE_ID_BYTES];
};
/* Returns the stored form of an id that may be private, as a view of `memory`. */
struct bytes conversation_mark_id(struct bytes id, struct private_id *memory);

static inline bool conversation_is_marked(struct bytes stored_id)
{
    return stored_id.size > 0 && *(const char *)stored_id.data == PRIVATE_MARK[0];
}

/* Returns the id as clients know it. */
static inline struct bytes conversation_plain_id(struct bytes stored_id)
{
    return conversation_is_marked(stored_id)
               ? (struct bytes){(const char *)stored_id.data + 1, stored_id.size - 1}
               : stored_id;
}

/* The numbers are stored. */
enum conversation_flag {
    CONVERSATION_IS_PRIVATE = 1 << 0,
    CONVERSATION_IS_DIRECT = 1 << 1,
    CONVERSATION_SINCE_JOIN = 1 << 2,
    CONVERSATION_NEEDS_ACCOUNTS = 1 << 3, /* in commands only: new members must be accounts */
    CONVERSATION_IS_ARCHIVED = 1 << 4,
    CONVERSATION_IS_DEFAULT = 1 << 5,
    CONVERSATION_IS_ARCHIVED_BY_MANAGE = 1 << 6, /* its creator cannot undo that */
    CONVERSATION_HAS_GUESTS = 1 << 7,            /* see guests/guest.h */
    CONVERSATION_SHARES_READS = 1 << 8,          /* its members see each other's read marks */
    CONVERSATION_HAS_END_USERS = 1 << 9,         /* it stays set after the last one has left */
};

static inline bool conversation_is_key_or_none(struct bytes key)
{
    return key.size == 0 || key.size == ACCOUNT_KEY_BYTES;
}

/* What a channel has besides its messages. The members of a private channel form a linked list in
 * the order in which they joined, from `oldest` to `newest`. The links are subject keys, and an
 * empty one means nobody. A public channel has no such list: member_count is how many have joined,
 * and `owner` and `people` are its creator. */
struct conversation {
    uint64_t flags;
    struct bytes topic;
    uint64_t member_count;
    struct bytes owner;
    struct bytes oldest;
    struct bytes newest;
    struct bytes people;    /* of a direct channel: a list of its members, sorted */
    uint64_t rules;         /* enum policy_rule (policy/policy.h); 0: it has no policy */
    struct bytes posters;   /* a list */
    struct bytes former_id; /* of a channel that was made private */
    struct bytes metadata;  /* metadata/metadata.h; only of a private one that is not direct */
};
/* Without one, a channel is public and has no topic. */
RECORD_TYPE(conversation_record, struct conversation, uint64_t life);

struct channel_member {
    struct bytes subject;
    struct bytes older;
    struct bytes newer;
    uint64_t floor;        /* the first sequence that it may see; 0: all */
    uint64_t bytes_before; /* the channel's total_bytes before that message */
    uint64_t is_direct;    /* as the channel */
};
RECORD_TYPE(member_record, struct channel_member, uint64_t life,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* The subject is a member of this channel. */
RECORD_TYPE(membership_record, struct bytes, const uint8_t subject[ACCOUNT_KEY_BYTES],
            struct bytes channel_id);
/* The id of the direct channel of these people. */
RECORD_TYPE(direct_channel_record, struct bytes, const uint8_t hash[ACCOUNT_HASH_BYTES]);
/* The subject has been a member, so no account may take its id. */
RECORD_TYPE(past_member_record, struct bytes, const uint8_t subject[ACCOUNT_KEY_BYTES]);
/* Exists once a command that writes these records has been applied. */
RECORD_TYPE(conversations_marker_record, struct bytes, void);

/* Derives the random part of a new channel's id from the creator's request id, so that a retry
 * names the same channel. */
void conversation_hash_request(struct bytes subject, struct bytes request_id,
                               uint8_t out[PRIVATE_ID_RANDOM_BYTES]);
/* `id` may be a prefix of an id. It is cut off after PRIVATE_ID_BYTES + 1 bytes. */
struct record_key conversation_key_of_membership(const uint8_t subject[ACCOUNT_KEY_BYTES],
                                                 struct bytes id);
struct record_key conversation_key_of_direct(struct bytes people);

#endif
