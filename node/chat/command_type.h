/* The row that declares a kind of command: how it is encoded, checked, applied and printed. Each
 * kind has one, in its feature's NAME_commands.c. The codec, apply, the driver and `-dump-log` know
 * a kind only by its row.
 *
 * Every member is required unless its comment says what NULL or 0 means. Once released, a row's
 * number, name, format and fields never change. */
#ifndef RAFTOGRAM_CHAT_COMMAND_TYPE_H
#define RAFTOGRAM_CHAT_COMMAND_TYPE_H

#include "chat/command.h"

#include <stddef.h>

struct chat;

#define COMMAND_FIELDS_MAX 4

struct command_field {
    const char *name;
    size_t offset; /* of a struct bytes in struct command */
    size_t size_max;
};

/* clang-format off */
#define COMMAND_FIELD(member, max) {#member, offsetof(struct command, member), (max)}
/* clang-format on */

/* What may come between the header and the fields. */
enum command_head {
    COMMAND_HEAD_NONE,
    COMMAND_HEAD_SENDER,   /* a sender_id from format 9 on, and mentions from format 10 on */
    COMMAND_HEAD_CREATOR,  /* a sender_id from format 10 on */
    COMMAND_HEAD_MENTIONS, /* an empty sender_id and mentions, if there are mentions */
};

enum command_creation { COMMAND_CREATES_NOTHING, COMMAND_CREATES_PUBLIC, COMMAND_CREATES_PRIVATE };

/* Decides whether a node whose disk is nearly full admits a command (driver/space/space.h). */
enum footprint_effect {
    FOOTPRINT_GROWS,
    FOOTPRINT_URGENT, /* it writes little and cannot wait, so it may use part of the reserve */
    FOOTPRINT_FREES,
    /* As FOOTPRINT_FREES, and frees so much that other writes wait for it instead of failing. */
    FOOTPRINT_PURGES,
};

/* An estimate of what a command does to the store. */
struct command_footprint {
    enum footprint_effect effect;
    int64_t rows;
    int64_t scattered_rows; /* those that land among old rows */
};

static inline struct command_footprint command_footprint_of(enum footprint_effect effect,
                                                            size_t scattered_rows)
{
    return (struct command_footprint){effect, (int64_t)scattered_rows, (int64_t)scattered_rows};
}

struct command_type {
    unsigned number; /* enum command_kind */
    const char *name;
    uint8_t format; /* that introduced the kind; also that of its result */
    /* In the order of their encoding. A kind after format 10 has only `value`. */
    struct command_field fields[COMMAND_FIELDS_MAX];
    enum command_head head; /* 0: none */

    /* Runs before the command is proposed, and again in apply with the largest limit. */
    enum command_fault (*check)(const struct command *command, uint32_t payload_bytes_max);
    /* Runs with the chat's lock held, once the check has passed and the guard holds. A refusal goes
     * into out->outcome. After a refusal or an error, nothing has changed. */
    int (*apply)(struct chat *chat, const struct command *command, struct command_result *out);
    /* Estimates its effect on the store. The command has been decoded, but not checked. */
    struct command_footprint (*footprint)(const struct command *command);
    /* Appends " name=value" pairs for `-dump-log`, without secrets. NULL: the fields and options.
     */
    void (*describe)(const struct command *command, struct buf *out);

    /* If the command may make later sends to a channel fail, returns that channel's id; otherwise
     * an empty one. The command has been decoded, but not checked. NULL: it never does. */
    struct bytes (*closes_channel)(const struct command *command);
    /* The kind of channel that it creates, if that gets the cluster's default retention and counts
     * toward the caller's allowance. 0: none. */
    enum command_creation creates;
    bool is_of_files;     /* it counts as file data in flight, and the leader writes its quota */
    bool is_bulk;         /* many follow it, so the flush waits for them */
    bool may_post;        /* a result with a sequence is that of a message, as for a send */
    bool widens_mentions; /* later sends may reach too many people because of it */
    bool destroys_below_floor; /* before COMMAND_FORMAT_FLOOR, it may delete a channel for good */
    /* The result has only `items`, of at most this size. 0: it has a channel. */
    size_t result_items_bytes_max;
};

/* ---- all rows ---- */

/* NULL for an unknown number. */
const struct command_type *command_type_find(unsigned number);
/* Iterates over all rows from position 0, in no particular order. NULL after the last one. */
const struct command_type *command_type_at(size_t position);
/* Of an encoded command. NULL if it is too short or its kind is unknown. */
const struct command_type *command_type_of(struct bytes data);

/* ---- for the rows ---- */

/* The check of a kind whose apply decodes its value, and refuses an invalid one. */
enum command_fault command_check_in_apply(const struct command *command,
                                          uint32_t payload_bytes_max);
/* Checks a channel_id that may be empty, and the sender_id, author_id and name. */
enum command_fault command_check_names(const struct command *command, uint32_t payload_bytes_max);
/* The same, with a channel_id that is required. */
enum command_fault command_check_channel(const struct command *command, uint32_t payload_bytes_max);
/* The footprint of one new row. */
struct command_footprint command_adds_row(const struct command *command);
/* Appends the text quoted, on one line and safe for a terminal. A long one is truncated. */
void command_describe_text(struct bytes text, struct buf *out);

#endif
