/* Web Push as the log and the store hold it. */
#ifndef RAFTOGRAM_CHAT_PUSH_H
#define RAFTOGRAM_CHAT_PUSH_H

#include "chat/attention/attention.h"

#define PUSH_SUBSCRIPTIONS_MAX 20 /* of one account; then the oldest ends */
#define PUSH_ENDPOINT_BYTES_MAX 2048
#define PUSH_POINT_BYTES 65
#define PUSH_AUTH_BYTES 16
#define PUSH_KEY_BYTES (PUSH_POINT_BYTES + 32)
#define PUSH_TEST_INTERVAL_MS 10000
#define PUSH_AFTERLIFE_MS (UINT64_C(30) * 24 * 3600 * 1000) /* after the session has expired */
#define PUSH_ENDED_MAX 256                                  /* of one PUSH_PROGRESS */
#define PUSH_CHANGE_BYTES_MAX 16384

/* ---- records (push_records.c) ---- */

struct push_subscription {
    struct bytes endpoint;
    struct bytes point; /* the browser's public key */
    struct bytes auth;
    struct bytes session; /* a token's id */
    uint64_t created_ms;
    uint64_t expires_ms; /* of the session; 0: never */
};

/* Names a subscription: its account, and the start of a SHA-256 of its endpoint. */
struct push_id {
    struct reader_key reader;
    uint8_t endpoint[ACCOUNT_KEY_BYTES];
};

static inline bool push_is_expired(const struct push_subscription *subscription, uint64_t now_ms)
{
    return subscription->expires_ms != 0 && subscription->expires_ms <= now_ms;
}

static inline bool push_is_over(const struct push_subscription *subscription, uint64_t now_ms)
{
    return subscription->expires_ms != 0 && subscription->expires_ms + PUSH_AFTERLIFE_MS <= now_ms;
}

bool push_has_endpoint(const struct push_subscription *subscription,
                       const uint8_t endpoint[ACCOUNT_KEY_BYTES]);

void push_list_add(struct buf *list, const struct push_subscription *subscription);
/* Takes the next one from the front. Returns false at the end. */
bool push_list_next(struct bytes *list, struct push_subscription *out);

struct push_account {
    struct bytes user_id;
    uint64_t tested_ms;
    struct bytes subscriptions; /* a list, oldest first */
};

/* A time in the future is from a clock that was wrong. */
static inline bool push_is_tested_lately(const struct push_account *account, uint64_t now_ms)
{
    return account->tested_ms != 0 && account->tested_ms <= now_ms &&
           now_ms < account->tested_ms + PUSH_TEST_INTERVAL_MS;
}

RECORD_TYPE(push_account_record, struct push_account, const struct reader_key *reader);
/* The cluster's: the public point, then the private scalar. */
RECORD_TYPE(push_key_record, struct bytes, void);
/* A log time, and then the backlog (backlog.h). Messages up to that time are done with, except for
 * those whom the backlog names. */
RECORD_TYPE(push_position_record, struct bytes, void);

/* ---- the value of a COMMAND_PUSH ---- */

/* The numbers never change their meaning. Each names the fields that it uses. */
enum push_operation {
    PUSH_CREATE_KEY = 1, /* user_id, key; the result's items are the cluster's public key */
    PUSH_REGISTER = 2,   /* user_id, endpoint, point, auth, session; key if there may be none */
    PUSH_UNREGISTER = 3, /* user_id, endpoint */
    PUSH_TEST = 4,       /* user_id, endpoint (empty: all) */
    PUSH_PROGRESS = 5,   /* position_ms, backlog, ended; only from the leader */
};

struct push_change {
    uint64_t operation;
    struct bytes user_id;
    struct bytes key; /* becomes the cluster's, unless that has one */
    struct bytes endpoint;
    struct bytes point;
    struct bytes auth;
    struct bytes session;
    uint64_t position_ms;
    struct bytes ended;   /* struct push_id */
    struct bytes backlog; /* struct push_lag */
};
void push_change_encode(const struct push_change *change, struct buf *out);
/* Also checks that the operation is known and has its fields. */
[[nodiscard]] int push_change_decode(struct bytes data, struct push_change *out);
/* "register" and so on, for a decoded change. */
const char *push_change_name(const struct push_change *change);

#endif
