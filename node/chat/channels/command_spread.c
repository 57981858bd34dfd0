/* The spread of each kind of command. A kind that is not listed costs clients a whole list, but can
 * never leave them with a stale one. */
#include "chat/channels/command_spread.h"

#include "chat/attention/attention.h"
#include "chat/command.h"

static enum command_spread spread_of(const struct command *command)
{
    switch ((unsigned)command->kind) {
    case COMMAND_SEND_MESSAGE:
    case COMMAND_SEND_MESSAGES:
    case COMMAND_MARK_READ:
    case COMMAND_CREATE_CHANNEL:
    case COMMAND_CREATE_PRIVATE:
    case COMMAND_UPDATE_CHANNEL:
    case COMMAND_PURGE_CHANNEL:
    case COMMAND_TRIM_CHANNELS:
    case COMMAND_DELETE_CHANNEL:
    case COMMAND_TRASH:
    case COMMAND_ADD_MEMBERS:
    case COMMAND_REMOVE_MEMBER:
    case COMMAND_CHANGE_JOINS:
    case COMMAND_SET_OWNER:
    case COMMAND_SET_TOPIC:
    case COMMAND_SET_POLICY:
    case COMMAND_METADATA:
    case COMMAND_STREAM:
    case COMMAND_CALL:
    case COMMAND_KV_SET:
    case COMMAND_KV_DELETE:
    case COMMAND_FILE:
    case COMMAND_HOOK:
    case COMMAND_GLOBAL_HOOK:
    case COMMAND_APP_EVENT:
    case COMMAND_INTERACTION:
    case COMMAND_PUSH:
    case COMMAND_RENEWAL:
    case COMMAND_ACTIVITY:
        return SPREAD_NEWS;
    case COMMAND_SET_PREFERENCE:
        return SPREAD_OWN_REST;
    case COMMAND_ATTEND:
        return command->operation == ATTENTION_PIN ? SPREAD_REST : SPREAD_OWN_REST;
    case COMMAND_ACCOUNT: /* a cursor is bound to the permissions, which these two can change */
    case COMMAND_ACCOUNT_EXTENDED:
    case COMMAND_PROFILE:
    case COMMAND_NOTIFICATIONS:
    case COMMAND_KEYWORDS:
    case COMMAND_LANGUAGE:
    case COMMAND_MAIL:
    case COMMAND_SCHEDULED:
    case COMMAND_SEND_DUE:
    case COMMAND_EMOJI:
    case COMMAND_VIEW:
    case COMMAND_LINK_PREVIEWS:
        return SPREAD_REST;
    default:
        return SPREAD_UNKNOWN;
    }
}

void command_note_spread(struct channel_news *news, const struct command *command, uint64_t index)
{
    const enum command_spread spread =
        channel_news_is_wanted(news) ? spread_of(command) : SPREAD_UNKNOWN;
    switch (spread) {
    case SPREAD_NEWS:
        break;
    case SPREAD_OWN_REST: {
        uint8_t author[ACCOUNT_KEY_BYTES];
        account_subject_key(command->author_id, author);
        channel_news_add(news, (struct channel_news_item){.subject = author, .is_own_rest = true});
        break;
    }
    case SPREAD_UNKNOWN:
        news->marks.unknown = index;
        [[fallthrough]];
    case SPREAD_REST:
        news->marks.rest = index;
        break;
    }
}
