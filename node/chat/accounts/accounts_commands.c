/* The commands of accounts, and of the shares that limit what each may hold. */
#include "chat/accounts/account_command.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/accounts/apply_origins.h"
#include "chat/accounts/apply_shares.h"
#include "chat/accounts/origins.h"
#include "chat/accounts/shares.h"
#include "chat/command_type.h"

static int change_account(struct chat *chat, const struct command *command,
                          struct command_result *out)
{
    return apply_account(chat, apply_index(chat), command, out);
}

/* An operator has to log in to free space, and a leaked token cannot wait. */
static struct command_footprint account_footprint(const struct command *command)
{
    struct account_change change;
    bool is_urgent =
        command_read_account(command, &change) == 0 && !account_change_can_wait(&change);
    return command_footprint_of(is_urgent ? FOOTPRINT_URGENT : FOOTPRINT_GROWS,
                                ACCOUNT_FOLDED_BYTES_MAX + command->value.size / 4);
}

/* Leaves out the hashes. */
static void describe_account(const struct command *command, struct buf *out)
{
    struct account_change change;
    if (command_read_account(command, &change) == 0) {
        buf_printf(out, " operation=%s user_id=", account_change_name(&change));
        command_describe_text(change.user_id, out);
    }
}

/* It goes with disabling, which cannot wait either. */
static struct command_footprint adoption_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_URGENT, 8);
}

static void describe_adoption(const struct command *command, struct buf *out)
{
    struct token_adoption adoption;
    if (token_adoption_decode(command->value, &adoption) == 0) {
        buf_append_text(out, " user_id=");
        command_describe_text(adoption.user_id, out);
    }
}

/* An admin needs a recount to find and delete the files that fill the disk. */
static struct command_footprint shares_footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_URGENT, 1 + command->value.size / 8);
}

static void describe_shares(const struct command *command, struct buf *out)
{
    struct share_change change;
    if (share_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s ids=%zu", share_change_name(&change),
                   change.ids.size / SHARE_ID_BYTES);
    }
}

const struct command_type accounts_commands[] = {
    {
        .number = COMMAND_ACCOUNT,
        .name = "account",
        .format = 5,
        .fields = {COMMAND_FIELD(payload, ACCOUNT_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = change_account,
        .footprint = account_footprint,
        .describe = describe_account,
        .result_items_bytes_max = ACCOUNT_RESULT_BYTES_MAX,
    },
    {
        .number = COMMAND_ACCOUNT_EXTENDED,
        .name = "account_extended",
        .format = 10,
        .fields = {COMMAND_FIELD(payload, ACCOUNT_EXTENDED_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = change_account,
        .footprint = account_footprint,
        .describe = describe_account,
        .result_items_bytes_max = ACCOUNT_RESULT_BYTES_MAX,
    },
    {
        .number = COMMAND_GUEST,
        .name = "guest",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, ACCOUNT_CHANGE_BYTES_MAX + ACCOUNT_CHANNELS_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = change_account,
        .footprint = account_footprint,
        .describe = describe_account,
        .result_items_bytes_max = ACCOUNT_RESULT_BYTES_MAX,
    },
    {
        .number = COMMAND_SHARES,
        .name = "shares",
        .format = 9,
        .fields = {COMMAND_FIELD(value, SHARE_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_shares,
        .footprint = shares_footprint,
        .describe = describe_shares,
    },
    {
        .number = COMMAND_ADOPT_TOKEN,
        .name = "adopt_token",
        .format = COMMAND_SAFE_FORMAT,
        .fields = {COMMAND_FIELD(value, TOKEN_ADOPTION_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_adopt_token,
        .footprint = adoption_footprint,
        .describe = describe_adoption,
    },
    {0},
};
