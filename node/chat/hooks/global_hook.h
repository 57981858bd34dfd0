/* A *global hook* delivers all conversations. It is a struct hook (hook.h) with a `created_ms` and
 * no channel, listed under GLOBAL_HOOKS_LIFE. Its hook_position has only the error, and it has a
 * global_position for each channel in which it has delivered or a message was backdated. */
#ifndef RAFTOGRAM_CHAT_GLOBAL_HOOK_H
#define RAFTOGRAM_CHAT_GLOBAL_HOOK_H

#include "chat/command.h"
#include "chat/hooks/hook.h"

#define GLOBAL_HOOKS_LIFE UINT64_C(0) /* no channel has it */
#define GLOBAL_HOOKS_MAX 16
#define GLOBAL_POSITIONS_MAX 4096 /* of one command */
#define GLOBAL_SWEEP_LOOKS_MAX 512
#define PAST_PERIODS_MAX 64

struct global_position {
    uint64_t sequence; /* messages up to it need no delivery any more */
    /* A clock that steps back gives new messages a time before the hook's. These are the first such
     * message after its creation, and the first after the creator took it over; 0: none. */
    uint64_t backdated_sequence;
    uint64_t creator_backdated_sequence;
    uint64_t creator_since_ms; /* of the creator to whom the previous field belongs */
};
RECORD_TYPE(global_position_record, struct global_position, uint64_t life,
            const uint8_t id[HOOK_ID_BYTES]);

/* Exists while a removed hook may still have positions. */
struct global_sweep {
    struct bytes after; /* the key of the last position that was checked */
};
RECORD_TYPE(global_sweep_record, struct global_sweep, void);

/* ---- periods ---- */

/* A run of a channel's messages during which neither its owner changed, nor whether it had an end
 * user. Those two decide which global hooks get the messages, however late they deliver them. */
struct period {
    uint64_t last_sequence;
    uint8_t owner[ACCOUNT_KEY_BYTES]; /* all zero: nobody */
    bool has_end_users;
};
#define PERIOD_BYTES (sizeof(uint64_t) + ACCOUNT_KEY_BYTES + 1)
/* A list of the periods that have ended while there was a global hook, oldest first. */
RECORD_TYPE(past_periods_record, struct bytes, uint64_t life);
void periods_add(struct buf *list, const struct period *period);
/* Takes the next one from the front. Returns false at the end. */
bool periods_next(struct bytes *list, struct period *out);
/* `owner` is a subject key, or empty. */
struct period period_of(uint64_t last_sequence, struct bytes owner, bool has_end_users);

/* ---- commands ---- */

/* The numbers are stored. */
enum global_hook_operation {
    GLOBAL_HOOK_CREATE = 1,   /* hook_id, hook */
    GLOBAL_HOOK_DELETE = 2,   /* hook_id, former_creator */
    GLOBAL_HOOK_ADOPT = 3,    /* hook_id, former_creator, hook: its creator and URL count */
    GLOBAL_HOOK_PROGRESS = 4, /* the leader's: reports, positions */
    GLOBAL_HOOK_SWEEP = 5,    /* the leader's: removes some positions of removed hooks */
};

/* The value of a COMMAND_GLOBAL_HOOK. */
struct global_hook_change {
    uint64_t operation;
    struct bytes hook_id; /* in hex, because it is also the target of the admin event */
    struct bytes hook;    /* an encoded struct hook */
    struct bytes former_creator;
    uint64_t share;         /* of outgoing hooks, for the creator; 0: no limit */
    struct bytes reports;   /* as in a HOOK_PROGRESS, about any outgoing hooks */
    struct bytes positions; /* a list of struct global_report */
};
/* Appends the encoded command, which takes the rest from `command`. */
void global_hook_append_command(const struct global_hook_change *change, struct command command,
                                struct buf *out);
/* `id` is zeroed for the leader's operations. Errors: ERR_CORRUPT. */
[[nodiscard]] int global_hook_change_decode(struct bytes data, struct global_hook_change *out,
                                            uint8_t id[HOOK_ID_BYTES]);

struct global_report {
    const uint8_t *id;
    uint64_t life;
    uint64_t sequence; /* a position never goes back */
};
void global_reports_add(struct buf *list, const struct global_report *report);
/* Takes the next one from the front. Returns false at the end. */
bool global_reports_next(struct bytes *list, struct global_report *out);

#endif
