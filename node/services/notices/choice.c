/* The person's inbox says what concerns them, so its rules are not repeated here. */
#include "base/errors.h"
#include "chat/messages/records.h"
#include "chat/push/push_queries.h"
#include "chat/streams/stream_queries.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "services/notices/notices.h"
#include "json/json.h"

static int find_principal(struct dispatch *dispatch, const char *user_id, struct principal **out)
{
    if (!access_is_on(dispatch)) {
        return ERR_NOT_FOUND;
    }
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    enum auth_result result = account_status_find_subject(dispatch, rules, bytes_of_text(user_id),
                                                          true, (struct bytes){0}, out);
    auth_release(rules);
    return result == AUTH_OK ? 0 : result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_NOT_FOUND;
}

int notice_reader_open(struct dispatch *dispatch, const char *user_id, struct notice_reader *out)
{
    *out = (struct notice_reader){.chat = dispatch->chat};
    int rc = chat_find_reader(out->chat, bytes_of_text(user_id), true, &out->reader);
    rc = rc == 0 ? find_principal(dispatch, user_id, &out->principal) : rc;
    if (rc == 0) {
        channel_lister_open(dispatch, &(struct dispatch_caller){.principal = out->principal},
                            user_id, &out->lister);
    }
    return rc;
}

void notice_reader_close(struct notice_reader *reader)
{
    json_decref(reader->opened);
    channel_lister_close(&reader->lister);
    principal_drop(reader->principal);
}

/* Errors: ERR_NOT_FOUND (the message is deleted), those of the store. */
static int find_here(struct chat *chat, const struct inbox_item *item, bool *out)
{
    const struct channel_key key = channel_key_of(item->channel);
    struct content content;
    int rc = content_read(chat, &key, item->position.sequence, &content);
    if (rc == 0) {
        *out = (content.edit != NULL ? content.edit : content.original)->mentions_here;
        content_finish(&content);
    }
    return rc;
}

/* Errors: ERR_NOT_FOUND (it is no reply to the person, nor in a thread that they follow). */
static int check_reply(const struct notice_reader *person, const struct inbox_position *at)
{
    const struct reader_key *reader = &person->reader.key;
    SCOPED(buf) memory = {};
    struct recipients recipients = {0};
    struct follower follower = {0};
    int rc =
        CHAT_READ(person->chat, &memory, &recipients, recipients_record, at->life, at->sequence);
    if (rc == 0 && recipients.root != 0) {
        rc = chat_find_follower(person->chat, at->life, recipients.root, reader, &follower);
    }
    if (rc != 0) {
        return rc;
    }
    const bool is_reply = (recipient_causes(&recipients, reader) & RECIPIENT_REPLIED_TO) != 0 ||
                          (follower.state == FOLLOWER_FOLLOWING && at->sequence > follower.floor);
    return is_reply ? 0 : ERR_NOT_FOUND;
}

/* The inbox lists "@here" like any mention of everyone, but it notifies only as a reply. */
int notice_choose_item(struct notice_reader *reader, const struct reader_state *state,
                       const struct inbox_item *item, enum inbox_reason *out)
{
    if ((state->notify == ATTENTION_NONE && item->reason != INBOX_MENTION) ||
        (reader->here_count == NOTICE_HERE_MAX && item->reason == INBOX_EVERYONE)) {
        return ERR_NOT_FOUND;
    }
    if (notice_is_opened(reader, item->channel, item->position.sequence)) {
        return ERR_NOT_FOUND;
    }
    bool is_here = false;
    int rc = item->reason == INBOX_EVERYONE ? find_here(reader->chat, item, &is_here) : 0;
    reader->here_count += is_here;
    rc = is_here ? check_reply(reader, &item->position) : rc;
    if (rc == 0) {
        *out = is_here ? INBOX_REPLY : item->reason;
    }
    return rc;
}

bool notice_wants_all(const struct channel_info *channel, const struct reader_state *state)
{
    return state->is_joined && state->notify != ATTENTION_NONE &&
           (channel->is_direct || state->notify == ATTENTION_ALL);
}

int notice_find_message(struct notice_reader *reader, const struct channel_info *channel,
                        const struct reader_state *state, uint64_t after, uint64_t *end,
                        uint64_t *out)
{
    *out = 0;
    for (size_t i = 0; *out == 0 && *end > after && i < PUSH_SCANNED_MAX; i++) {
        uint64_t found = 0;
        int rc = chat_find_push_message(reader->chat, channel, after, *end, reader->reader.id,
                                        PUSH_SCANNED_MAX, &found);
        *end = found != 0 ? found - 1 : 0;
        rc = rc == 0 && found != 0 ? chat_find_ended_answer(reader->chat, channel, found, &found)
                                   : rc;
        if (rc != 0) {
            return rc;
        }
        *out = found > state->mark && found >= channel->first_sequence &&
                       !notice_is_opened(reader, channel, found)
                   ? found
                   : 0;
    }
    return 0;
}

bool notice_is_quiet(const struct account *account, uint64_t now_ms)
{
    return (account->flags & ACCOUNT_IS_QUIET) != 0 && account_is_status_current(account, now_ms);
}
