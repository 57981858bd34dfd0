/* The command that binds a name to a channel, for one bot. */
#include "chat/channel_names/apply_names.h"
#include "chat/channel_names/names.h"
#include "chat/channels/apply_access.h"
#include "chat/command_type.h"
#include "chat/make_private/apply_former_ids.h"

#define CHANGE_BYTES_MAX 1024

static bool is_replaceable(struct record_access *records, const struct name_binding *binding,
                           struct bytes digest)
{
    struct name_approval approval = {0};
    struct overlay_channel *channel = NULL;
    (void)RECORDS_FIND(records, &approval, name_approval_record, binding->life);
    const int rc = apply_find_recorded_channel(records->chat, binding->stored_id, &channel);
    records_fail(records, rc == ERR_NOT_FOUND ? 0 : rc);
    const bool is_gone =
        rc != 0 || apply_life_of(channel) != binding->life || channel->state.is_trashed;
    return is_gone || name_binding_is_released(binding, digest, &approval);
}

static bool has_capacity(struct record_access *records, const uint8_t bot[ACCOUNT_KEY_BYTES],
                         struct bytes digest)
{
    struct record_key prefix = RECORD_PREFIX(name_binding_record, bot);
    struct record_key key = {0};
    size_t count = 0;
    record_key_extend(&prefix, digest.data, 1);
    while (count < NAME_BINDINGS_MAX && records_next(records, prefix, &key, NULL)) {
        count++;
    }
    return count < NAME_BINDINGS_MAX;
}

static enum command_outcome put_binding(struct record_access *records,
                                        const struct name_change *change, struct bytes digest,
                                        const struct channel_access *access)
{
    const uint8_t *bot = access->sender;
    const uint64_t life = apply_life_of(access->channel);
    const struct name_binding binding = {
        .stored_id = channel_id(access->channel),
        .life = life,
        .index = apply_index(records->chat),
        .spelling = name_spelling_of(change->name),
        .is_own =
            change->is_admin == 0 && bytes_equal(records_get_conversation(records, life).owner,
                                                 (struct bytes){bot, ACCOUNT_KEY_BYTES}),
    };
    struct name_binding before;
    if (!RECORDS_FIND(records, &before, name_binding_record, bot, digest)) {
        if (change->is_admin == 0 && !has_capacity(records, bot, digest)) {
            return COMMAND_TOO_MANY_CHANNEL_NAMES;
        }
    } else if (change->is_admin == 0) {
        if (before.life == life) {
            return COMMAND_OK;
        }
        if ((before.is_own & binding.is_own) == 0 && !is_replaceable(records, &before, digest)) {
            return COMMAND_FORBIDDEN;
        }
    }
    names_put_binding(records, &binding, bot, digest);
    return COMMAND_OK;
}

static enum command_outcome decide(struct record_access *records, const struct name_change *change)
{
    struct account account;
    if (!records_get_account(records, change->bot_id, &account) ||
        (account.flags & (ACCOUNT_IS_BOT | ACCOUNT_IS_ERASED)) != ACCOUNT_IS_BOT) {
        return change->is_admin != 0 ? COMMAND_USER_NOT_FOUND : COMMAND_FORBIDDEN;
    }
    uint8_t bot[ACCOUNT_KEY_BYTES];
    const struct name_digest memory = name_digest_of(change->name);
    const struct bytes digest = name_digest_bytes(&memory);
    account_subject_key(change->bot_id, bot);
    if (change->channel_id.size == 0) {
        names_put_binding(records, NULL, bot, digest);
        return change->is_admin != 0 ? COMMAND_OK : COMMAND_FORBIDDEN;
    }
    struct channel_access access;
    const struct claims claims = {.may_be_private = true,
                                  .is_not_public = change->is_not_public != 0};
    enum command_outcome outcome =
        records_find_access(records, bot, change->channel_id, claims, CHANNEL_SEE, &access);
    if (outcome == COMMAND_OK) {
        access.channel->pins++;
        outcome = put_binding(records, change, digest, &access);
        access.channel->pins--;
    }
    return outcome;
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat};
    struct name_change change;
    out->outcome =
        name_change_decode(command->value, &change) ? decide(&records, &change) : COMMAND_REFUSED;
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    return command_footprint_of(FOOTPRINT_GROWS, 2);
}

static void describe(const struct command *command, struct buf *out)
{
    struct name_change change;
    if (name_change_decode(command->value, &change)) {
        buf_append_text(out, " bot_id=");
        command_describe_text(change.bot_id, out);
        buf_append_text(out, " channel_id=");
        command_describe_text(change.channel_id, out);
    }
}

const struct command_type channel_names_commands[] = {
    {
        .number = COMMAND_CHANNEL_NAME,
        .name = "channel_name",
        .format = NAMES_FORMAT,
        .fields = {COMMAND_FIELD(value, CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
    },
    {0},
};
