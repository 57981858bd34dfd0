/* Webhooks, as the log and the store hold them. */
#ifndef RAFTOGRAM_CHAT_HOOK_H
#define RAFTOGRAM_CHAT_HOOK_H

#include "chat/accounts/account.h"

#define HOOK_ID_BYTES 16
#define HOOK_SECRET_BYTES 32
#define HOOK_NAME_BYTES_MAX 64
#define HOOK_URL_BYTES_MAX 2048
#define HOOK_ERROR_BYTES_MAX 255
#define HOOK_KEY_BYTES_MAX 64 /* of a post's client message id */
#define HOOK_AUTHOR_PREFIX "hook:"
#define HOOKS_OF_CHANNEL_MAX 1000
#define HOOKS_MAX 100000
#define HOOKS_OUTGOING_MAX 2000 /* each may hold a connection of the leader */
#define HOOK_CHANGE_BYTES_MAX 16384

/* The numbers are stored. */
enum hook_kind { HOOK_INCOMING = 1, HOOK_JSON = 2, HOOK_SLACK = 3 };

struct hook {
    uint64_t kind;
    struct bytes name;
    struct bytes secret; /* incoming: the SHA-256 of its text; outgoing: the key of signatures */
    struct bytes url;
    struct bytes origin;  /* of the URL: all that may be shown */
    struct bytes creator; /* a subject; empty without logins */
    struct bytes roles;   /* the creator's at creation, as a list (account.h) */
    uint64_t has_account; /* 1: the account's current roles count instead */
    /* Set by apply. */
    struct bytes channel_id; /* as it is stored (conversation.h) */
    uint64_t life;           /* of the channel (records.h) */
    /* Only of a global hook (global_hook.h), in log time. */
    uint64_t created_ms;
    uint64_t creator_since_ms; /* its creation, or its last adoption */
};

static inline bool hook_is_global(const struct hook *hook)
{
    return hook->created_ms != 0;
}

RECORD_TYPE(hook_record, struct hook, const uint8_t id[HOOK_ID_BYTES]);
/* The ids of a channel's hooks, ascending. */
RECORD_TYPE(hook_list_record, struct bytes, uint64_t life);
bool hook_list_has(struct bytes list, const uint8_t id[HOOK_ID_BYTES]);
/* The id of an incoming hook: a credential. */
RECORD_TYPE(hook_secret_record, struct bytes, const uint8_t hash[HOOK_SECRET_BYTES]);
/* 1 to HOOK_NAME_BYTES_MAX bytes of UTF-8, without controls of any kind (base/text.h). */
bool hook_is_name(struct bytes name);

struct hook_position {
    uint64_t sequence; /* messages up to it need no delivery any more */
    struct bytes error;
};
/* Of an outgoing hook that no restore has voided. */
RECORD_TYPE(hook_position_record, struct hook_position, const uint8_t id[HOOK_ID_BYTES]);

struct hook_counts {
    uint64_t all;
    uint64_t outgoing;
};
/* Never removed. */
RECORD_TYPE(hook_counts_record, struct hook_counts, void);

/* ---- commands ---- */

/* The numbers are stored. */
enum hook_operation {
    HOOK_CREATE = 1, /* data: a struct hook */
    HOOK_DELETE = 2,
    HOOK_POST = 3,     /* data: the client message id; the payload is the text */
    HOOK_PROGRESS = 4, /* the leader's; no id or channel; the payload is a list of reports */
    /* Needs minds_leavers. data: a struct hook of the same kind, of which the creator and the URL
     * count; the payload is the creator whose hook was found paused */
    HOOK_ADOPT = 5,
};

/* The value of a COMMAND_HOOK. */
struct hook_change {
    uint64_t operation;
    struct bytes id;
    struct bytes data;
};
void hook_change_encode(const struct hook_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int hook_change_decode(struct bytes data, struct hook_change *out);

/* What the leader says of one outgoing hook. A position never goes back. */
struct hook_report {
    const uint8_t *id;
    bool is_ended; /* the hook is removed */
    struct hook_position position;
};
/* A list has at most HOOKS_OUTGOING_MAX. */
void hook_reports_add(struct buf *list, const struct hook_report *report);
/* Takes the next one from the front. Returns false at the end, and at one that is malformed. */
bool hook_reports_next(struct bytes *list, struct hook_report *out);

#endif
