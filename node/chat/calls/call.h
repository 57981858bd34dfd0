/* The records of calls, and their command. The log says who takes part. Signals and signs of life
 * are not in it (services/calls/rooms.h). Lists of ids are as in account.h. */
#ifndef RAFTOGRAM_CHAT_CALLS_CALL_H
#define RAFTOGRAM_CHAT_CALLS_CALL_H

#include "chat/command.h"
#include "chat/hub_topics.h"

#define CALLS_RUNNING_MAX 256
#define CALL_PARTICIPANTS_MAX 8
#define CALL_CAMERAS_MAX 4
#define CALL_ATTENDEES_MAX 100
#define CALL_RELAYS_MAX 5
#define CALL_RING_MS UINT64_C(45000)
#define CALL_RINGS_MAX 3 /* of one person by one caller, within: */
#define CALL_RINGS_WINDOW_MS UINT64_C(600000)
#define CALL_CALLER_RINGS_MAX 200 /* of all people by one caller, within the same time */
#define CALL_REQUEST_BYTES 16
#define CALL_TEXT_BYTES_MAX 4096
#define CALL_MESSAGE_PREFIX "call:" /* of the client id of its message */

/* The numbers of these two enums are stored. */
enum call_media { CALL_CAMERA = 1 << 0, CALL_SCREEN = 1 << 1 };

/* How a participant has logged in, which says where the leader finds their current roles. */
enum call_login {
    CALL_LOGIN_NONE,
    CALL_LOGIN_ACCOUNT,
    CALL_LOGIN_CONFIGURED, /* a name of the users file, or of certificate_roles */
    CALL_LOGIN_SUBJECT,    /* the credential has given the `roles` */
    CALL_LOGIN_PROVIDER,   /* the same, and the subject is an account */
};

struct call_participant {
    struct bytes user_id;
    uint64_t joined_index; /* in the log; with the channel's life, it is the participant's id */
    uint64_t joined_ms;
    struct bytes request; /* a digest by which a repeated join is known */
    uint64_t media;
    uint64_t is_guest; /* when they joined */
    uint64_t login;
    struct bytes token; /* the id of the account's token with which they have joined, if any */
    struct bytes roles;
};

struct call_participants {
    size_t count;
    struct call_participant items[CALL_PARTICIPANTS_MAX]; /* the earliest first */
};

struct running_call {
    struct bytes stored_id;  /* of its channel, when it began */
    struct bytes cluster_id; /* a restored cluster has another, and ends the call */
    uint64_t sequence;       /* of its message; with the channel's life, it is the call's id */
    uint64_t version;        /* the log index of its last change */
    uint64_t started_ms;
    uint64_t changed_ms;
    struct bytes participants; /* read by call_read_participants() */
    struct bytes attendees;    /* the starter first */
    struct bytes ringing;
    struct bytes unrung;
    uint64_t ring_until_ms; /* 0: the ringing is over */
    uint64_t is_unanswered; /* it is in a direct channel, and none of the others has joined */
    struct bytes relays;    /* node ids */
};
RECORD_TYPE(running_call_record, struct running_call, uint64_t life);

/* The call in which a person takes part. */
struct call_place {
    uint64_t life;
};
RECORD_TYPE(call_place_record, struct call_place, const uint8_t *subject);

/* Whom a caller has rung lately: for each ring its time, little-endian, and a subject key. */
#define CALL_RING_BYTES (sizeof(uint64_t) + ACCOUNT_KEY_BYTES)
RECORD_TYPE(call_rings_record, struct bytes, const uint8_t *subject);

/* These two are written when a call ends, unless its message is gone. */
struct ended_call {
    struct bytes starter_id;
    uint64_t started_ms;
    uint64_t ended_ms;
    uint64_t version;
    uint64_t is_missed;
};
RECORD_TYPE(ended_call_record, struct ended_call, uint64_t life, uint64_t sequence);

struct call_attendee {
    struct bytes user_id;
    uint64_t position;
};
RECORD_TYPE(call_attendee_record, struct call_attendee, uint64_t life, uint64_t sequence,
            const uint8_t *subject);

/* Woken by every change of the channel's call. */
static inline uint64_t call_topic(uint64_t life)
{
    return hub_topic_of(RECORD_KEY(running_call_record, life));
}

/* The call must have been decoded from a record. `out` has views of it. */
void call_read_participants(const struct running_call *call, struct call_participants *out);
void call_write_participants(const struct call_participants *participants, struct buf *out);
/* These return NULL if there is no such participant. */
struct call_participant *call_find_participant(struct call_participants *participants,
                                               uint64_t joined_index);
struct call_participant *call_find_user(struct call_participants *participants,
                                        struct bytes user_id);

/* The numbers are stored. Each comment names the fields of the change that it uses. */
enum call_operation {
    /* who (user_id, request, login, token, roles), channel_id, claims, text, relays; life and
     * sequence, if only that call is to be joined */
    CALL_JOIN = 1,
    CALL_LEAVE = 2,     /* life, who (user_id, joined_index) */
    CALL_SET_MEDIA = 3, /* life, who (user_id, joined_index, media) */
    CALL_DECLINE = 4,   /* life, sequence, who (user_id) */
    /* The leader's: life, sequence, removed, ends_ringing. */
    CALL_SWEEP = 5,
};

/* The value of a COMMAND_CALL. */
struct call_change {
    uint64_t operation;
    uint64_t life;
    uint64_t sequence;
    struct call_participant who;
    struct bytes channel_id;
    uint64_t claims;
    struct bytes text; /* of the message, in case the join starts a call */
    struct bytes relays;
    struct bytes removed; /* the joined_index of each, little-endian */
    uint64_t ends_ringing;
};
/* Appends the whole command. `guard` may be NULL. */
void call_append_command(const struct call_change *change, const struct command_guard *guard,
                         struct buf *out);
/* The bytes are views of `value`. Errors: ERR_CORRUPT. */
[[nodiscard]] int call_change_decode(struct bytes value, struct call_change *out);

#endif
