/* Admin events are the replicated record of who has changed roles, accounts, groups and channels.
 *
 * A command carries its event as an option, and apply stores the event if the command succeeds.
 * They share a log entry, so neither exists without the other. A method's row names the event with
 * its `event` function, and only the leader adds the option (dispatch/access/events.h). A job's
 * command with an event must be refused if it finds nothing to do, or it would record a change that
 * did not happen. Where only apply can tell whether anything changes, it adds the event itself.
 *
 * Events are kept in several lists. An event's `order` is the sum of all lists' sequences. Unlike a
 * log index, that keeps rising after a restore. */
#ifndef RAFTOGRAM_CHAT_ADMIN_EVENT_H
#define RAFTOGRAM_CHAT_ADMIN_EVENT_H

#include "chat/command.h"
#include "chat/records/record.h"

#define ADMIN_EVENTS_MAX 10000  /* of each list but EVENTS_OF_PEOPLE */
#define ADMIN_EVENTS_SHARE 1000 /* of a full EVENTS_OF_MEMBERS; any excess is evicted first */
#define ADMIN_EVENT_METHOD_BYTES_MAX 64

#define ADMIN_EVENT_DETAIL_BYTES_MAX 4096
/* Limits for each person and method in EVENTS_OF_PEOPLE. The first events are listed one by one for
 * at least a year, and so are the latest. Among the others, identical events merge. */
#define ADMIN_EVENTS_FIRST_MAX 1000
#define ADMIN_EVENTS_FIRST_MS (365ull * 24 * 60 * 60 * 1000)
#define ADMIN_EVENTS_LATEST_MAX 200

/* A new event evicts only from its own list, so a flood of one sort cannot push out the others. A
 * command names one of the first two lists, depending on its caller. From format 12 on, apply moves
 * some events to the other two. */
enum admin_event_list {
    EVENTS_OF_MEMBERS,
    EVENTS_OF_ADMINS,
    /* New accounts and guests' channels, whoever acts, and what members and the server do to
     * accounts. It never evicts. */
    EVENTS_OF_PEOPLE,
    EVENTS_OF_ADMINS_IN_CHANNELS,
    EVENT_LISTS
};

struct admin_event {
    struct bytes actor_id; /* empty: the server */
    struct bytes method;
    struct bytes target;
    uint64_t is_of_channel; /* the target is a channel's id, as clients know it */
    /* Only in a command: */
    uint64_t list; /* enum admin_event_list */
    /* The command may be applied twice. It then has no event if the list's newest is the same. */
    uint64_t may_repeat;
    /* The server acts for actor_id. The event counts toward their share, but names no actor. */
    uint64_t is_indirect;
    /* From format 12 on: the option only names the call. Apply decides whether there is an event,
     * and what its target is. */
    uint64_t is_conditional;
    /* Only in apply: */
    uint64_t position; /* among the events of one command, which all go to one list */
    /* Only in a record: */
    struct bytes detail;     /* fixed words, numbers, roles and ids; never a person's text */
    struct bytes channel_id; /* that the target has gained or lost */
    uint64_t is_permanent;   /* it is in no share, and is never evicted */
    struct bytes holder;     /* the key of the share that it is in, if any */
    uint64_t merged_count;   /* later, identical events that this one stands for */
    uint64_t last_unix_ms;   /* of those */
    uint64_t unix_ms;
    uint64_t order; /* among the events of all lists */
};
/* Each list numbers its events from 1. */
RECORD_TYPE(admin_event_record, struct admin_event, uint64_t list, uint64_t sequence);

/* The value of the option `event`. */
void admin_event_encode(const struct admin_event *event, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int admin_event_decode(struct bytes data, struct admin_event *out);
/* Adds the event to the encoded command that `command` holds, for a job. It then has format 11. */
void admin_event_attach(const struct admin_event *event, struct buf *command);

/* Names a channel as the target. Returns true, for a method's `event` function to return. */
static inline bool admin_event_of_channel(struct admin_event *event, struct bytes channel_id)
{
    event->target = channel_id;
    event->is_of_channel = 1;
    return true;
}

/* Leaves the event to apply (apply_events.h). Returns true, as above. */
static inline bool admin_event_defer(struct admin_event *event)
{
    event->is_conditional = 1;
    return true;
}

struct record_access;
/* For apply: stores the event, and makes room in a full list. */
void records_add_admin_event(struct record_access *records, const struct admin_event *event);

struct chat;
/* For a command that succeeds but changes nothing: takes back its event. Call it before the command
 * writes a record. */
void apply_withdraw_admin_event(struct chat *chat, const struct command *command);

/* The position of a walk: in each list it continues before this sequence; 0: at the newest. */
struct admin_event_cursor {
    uint64_t before[EVENT_LISTS];
};
/* Calls `each` for up to `limit` events of all lists, newest first, and advances the cursor. The
 * views are valid during the call. A result other than 0 ends the walk before that event, and is
 * returned. Any thread. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
typedef int (*chat_admin_event_fn)(void *context, const struct admin_event *event);
[[nodiscard]] int chat_walk_admin_events(struct chat *chat, struct admin_event_cursor *cursor,
                                         size_t limit, chat_admin_event_fn each, void *context,
                                         bool *has_more);

#endif
