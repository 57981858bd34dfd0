/* Scheduled messages and reminders, which the leader sends when they are due. The id of each is the
 * index of the log entry that scheduled it.
 *
 * To schedule a message, apply tries the send and rolls it back. That shows whether it would be
 * refused, and gives its cost and weight. The entry that later sends the message also removes it
 * from the list, so a repeated command finds nothing to do, and a new leader needs no state. Each
 * message records the cluster's id. A restore changes that id, and so holds the messages back
 * without rewriting them.
 *
 * A repeating message, or *series*, keeps its id and moves to its next time instead. The leader
 * computes that time, because it needs the time zones, and apply checks that it is plausible. */
#ifndef RAFTOGRAM_CHAT_SCHEDULED_H
#define RAFTOGRAM_CHAT_SCHEDULED_H

#include "chat/accounts/account.h"
#include "chat/command.h"
#include "chat/records/record.h"

#define SCHEDULED_MAX 100 /* of one account, with those that have failed */
#define SCHEDULED_DAY_MS UINT64_C(86400000)
#define SCHEDULED_AHEAD_MS_MAX (366 * SCHEDULED_DAY_MS)
#define SCHEDULED_LATE_MS_MAX UINT64_C(3600000)
#define SCHEDULED_HEAD_BYTES_MAX 4096
/* Of a payload, extras and metadata. A command must have space for the rest. */
#define SCHEDULED_CONTENT_BYTES_MAX (COMMAND_PAYLOAD_BYTES_MAX - 2 * SCHEDULED_HEAD_BYTES_MAX)
#define SCHEDULED_FAILURE_BYTES_MAX 32
#define SCHEDULED_SEED_BYTES 16
#define SCHEDULED_NO_TOKEN UINT64_MAX /* a password or a JWT */
#define SCHEDULED_ZONE_BYTES_MAX 64
/* Of a series. Its id needs space for a suffix, and the author's allowance pays for it only once.
 */
#define SERIES_CLIENT_ID_BYTES_MAX 200
#define SERIES_PAYLOAD_BYTES_MAX (64u << 10)

/* ---- records ---- */

struct scheduled {
    struct bytes user_id;
    uint64_t send_ms;
    struct bytes channel_id; /* as its author gave it; empty: a reminder */
    struct bytes client_message_id;
    uint64_t target_sequence;
    uint64_t thread; /* enum command_thread */
    struct bytes file_ids;
    struct bytes mentions;         /* one entry (attention/mention_list.h), not yet resolved */
    uint64_t has_given_mentions;   /* they were not read from the text */
    uint64_t given_user_count;     /* how many of the given ids are users; the rest are groups */
    struct bytes about_channel_id; /* as in the extras */
    struct bytes seed;             /* random, for the id of a new direct channel */
    /* Apply sets the rest. */
    uint64_t life;           /* of the channel */
    struct bytes cluster_id; /* differs from the cluster's id after a restore */
    uint64_t weight;         /* the cost of sending it, in short messages; 0: it has failed */
    struct bytes failure;    /* an error's reason */
    /* Since command format 13: the created_index of the token that scheduled it, which a renewal
     * keeps, or SCHEDULED_NO_TOKEN. 0: unknown, and the record ends before. */
    uint64_t credential;
    /* Since command format 14, only of a series. It has either weekdays or a day of the month. */
    uint64_t weekdays; /* bit 0 is Monday */
    uint64_t day_of_month;
    struct bytes time_zone;
    uint64_t time_of_day_ms; /* local; a change of the clocks may move one send_ms away from it */
};
RECORD_TYPE(scheduled_record, struct scheduled, const uint8_t subject[ACCOUNT_KEY_BYTES],
            uint64_t id);

/* The content has its own record because it can be large. Only sending and listing read it. */
struct scheduled_content {
    struct bytes payload;
    struct bytes extras;
    struct bytes metadata;      /* a command has it as an option, not in its value */
    struct bytes link_previews; /* the same */
};
RECORD_TYPE(scheduled_content_record, struct scheduled_content,
            const uint8_t subject[ACCOUNT_KEY_BYTES], uint64_t id);

struct scheduled_number {
    uint64_t value;
};
/* An index of the messages that are still to be sent, by time. The value is the weight. */
RECORD_TYPE(scheduled_time_record, struct scheduled_number, uint64_t send_ms,
            const uint8_t subject[ACCOUNT_KEY_BYTES], uint64_t id);
RECORD_TYPE(scheduled_count_record, struct scheduled_number,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);

/* The result of a request with a client_message_id. It outlives the scheduled message. */
struct scheduled_receipt {
    uint64_t id;
    uint64_t send_ms;
};
RECORD_TYPE(scheduled_receipt_record, struct scheduled_receipt,
            const uint8_t subject[ACCOUNT_KEY_BYTES], const uint8_t digest[CLIENT_ID_DIGEST_BYTES]);

static inline bool scheduled_is_reminder(const struct scheduled *scheduled)
{
    return scheduled->channel_id.size == 0;
}

static inline bool scheduled_repeats(const struct scheduled *scheduled)
{
    return scheduled->time_zone.size > 0;
}

/* Returns the earliest time to which a series may move once it is due. */
uint64_t scheduled_next_ms_min(const struct scheduled *scheduled, uint64_t now_ms);

/* True if this token may have scheduled the message. If the credential is unknown, that is any
 * token that is older than the message. */
static inline bool scheduled_may_be_of(const struct scheduled *scheduled, uint64_t id,
                                       const struct account_token *token)
{
    return scheduled->credential != 0 ? scheduled->credential == token->created_index
                                      : token->created_index < id;
}

/* Returns why this cluster will not send it; empty if nothing is known. */
struct bytes scheduled_failure(const struct scheduled *scheduled,
                               const uint8_t cluster_id[CLUSTER_ID_BYTES]);
/* Returns its SEND_MESSAGE, without a time and claims. */
struct command scheduled_message(const struct scheduled *scheduled,
                                 const struct scheduled_content *content);

/* What the author's roles grant, as claims_pack() gives it. */
struct scheduled_claims {
    uint64_t on_channel;
    uint64_t on_about_channel;
    uint64_t is_forbidden; /* they show the public channel, but do not allow sending there */
};

/* ---- the value of a COMMAND_SCHEDULED ---- */

/* Removes one of the sender's scheduled messages, adds one, or does both. The result's sequence is
 * the new id, and its items are the send_ms (u64). */
struct scheduled_change {
    uint64_t removed_id;    /* 0: none */
    struct scheduled added; /* without a user_id: none */
    struct scheduled_content content;
    struct scheduled_claims claims;
};
void scheduled_change_encode(const struct scheduled_change *change, struct buf *out);
/* Also checks the fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int scheduled_change_decode(struct bytes value, struct scheduled_change *out);

/* ---- the value of a COMMAND_SEND_DUE: a list of these ---- */

#define DUE_ITEMS_MAX 64
#define DUE_ITEM_BYTES_MAX 80

struct due_item {
    struct bytes subject;
    uint64_t id;
    uint64_t as_of; /* as in a guard: the claims were valid at this index */
    uint64_t weight;
    struct scheduled_claims claims;
    uint64_t next_ms; /* of a series; 0: none, or the leader does not know its time zone */
};
void due_list_add(struct buf *list, const struct due_item *item);
/* Returns the number of items; 0 if the list is malformed. */
size_t due_list_decode(struct bytes list, struct due_item out[DUE_ITEMS_MAX]);

#endif
