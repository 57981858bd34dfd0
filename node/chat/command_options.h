/* The options of commands: numbered integers after the fields, each with one row. For node/chat/
 * only. */
#ifndef RAFTOGRAM_CHAT_COMMAND_OPTIONS_H
#define RAFTOGRAM_CHAT_COMMAND_OPTIONS_H

#include "chat/command.h"
#include "store/fields.h"

#define COMMAND_OPTIONS_FORMAT 3                /* the first with options */
#define COMMAND_HAS_OPTIONS (UINT32_C(1) << 31) /* in the size of the first field */
#define COMMAND_OPTIONS_MAX 41
#define COMMAND_OPTIONS_BYTES_MAX ((size_t)COMMAND_OPTIONS_MAX * FIELDS_FIELD_BYTES_MAX)

struct command_option {
    uint8_t number;
    const char *name; /* in `-dump-log` */
    size_t offset;    /* of an unsigned integer or a bool in struct command */
    size_t size;
    uint64_t max;
    uint8_t format; /* the least of a command that has it */
    uint64_t kinds; /* a bit for each kind that may have it; 0: all may */

    size_t unit;                      /* the member holds the value times this; 0: the value */
    bool (*is_valid)(uint64_t value); /* NULL: all values up to `max` are */
    bool raises_batch; /* a message of a batch may have it, though it needs a later format than 3 */
};

/* In the order of their numbers. */
extern const struct command_option command_options[COMMAND_OPTIONS_MAX];

/* 0: the command does not have it. */
uint64_t command_option_get(const struct command *command, const struct command_option *option);
/* Encodes the command's options, and raises `*format` to what they need. Returns their size. */
size_t command_options_put(const struct command *command, uint8_t out[COMMAND_OPTIONS_BYTES_MAX],
                           uint8_t *format);
/* Takes the options, then the parts whose sizes they give, and raises `*format` to what they
 * need. `is_in_batch`: the command is a message of a SEND_MESSAGES. Errors: ERR_CORRUPT. */
[[nodiscard]] int command_options_take(struct bytes_reader *reader, bool is_in_batch,
                                       struct command *command, uint8_t *format);

#endif
