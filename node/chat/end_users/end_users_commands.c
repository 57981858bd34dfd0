/* The row of the command that creates and updates end users. */
#include "chat/command_type.h"
#include "chat/end_users/apply_end_users.h"

/* The account, its record, the index and two standings. */
static struct command_footprint footprint(const struct command *command)
{
    (void)command;
    return command_footprint_of(FOOTPRINT_GROWS, 5);
}

/* Leaves out the subject, the name and the metadata. */
static void describe(const struct command *command, struct buf *out)
{
    struct end_user_change change;
    if (end_user_change_decode(command->value, &change) == 0) {
        buf_printf(out,
                   " operation=%s new_id=", change.operation == END_USER_SET ? "set" : "enrol");
        command_describe_text(change.new_id, out);
    }
}

const struct command_type end_users_commands[] = {
    {
        .number = COMMAND_END_USER,
        .name = "end_user",
        .format = COMMAND_END_USERS_FORMAT,
        .fields = {COMMAND_FIELD(value, END_USER_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_end_user,
        .footprint = footprint,
        .describe = describe,
        .result_items_bytes_max = END_USER_RESULT_BYTES_MAX,
    },
    {0},
};
