/* ListHandovers: a person's private channels, then the tokens of all bots, a slice at a time. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/memory.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/origins.h"
#include "chat/channels/conversation_queries.h"
#include "chat/records/record_queries.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SLICE_IDS 128

struct channel_item {
    Raftogram__V1__OwnedChannel message;
    char id[PRIVATE_ID_BYTES + 1];
    char name[COMMAND_NAME_BYTES_MAX + 1];
    char successor[ACCOUNT_SUBJECT_BYTES_MAX + 1];
};

struct token_item {
    Raftogram__V1__BotToken message;
    Raftogram__V1__Token token;
    char bot_id[ACCOUNT_ID_BYTES_MAX + 1];
    char id[2 * ACCOUNT_KEY_BYTES + 1];
    char name[ACCOUNT_NAME_BYTES_MAX + 1];
};

/* work->kept */
struct handovers {
    struct chat *chat;
    struct bytes user_id;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct channel_lister lister;
    bool is_at_bots;
    char after[PRIVATE_ID_BYTES + 1]; /* a channel's id, or an account's */
    struct buf memory[2];
    Raftogram__V1__ListHandoversResponse response;
    Raftogram__V1__OwnedChannel *channels[PAGE_LIMIT_MAX];
    Raftogram__V1__BotToken *tokens[PAGE_LIMIT_MAX];
};

#define COPY_TEXT(array, bytes) copy_text(array, sizeof(array), bytes)
static char *copy_text(char *out, size_t size, struct bytes text)
{
    (void)snprintf(out, size, "%.*s", (int)text.size, text.size > 0 ? (const char *)text.data : "");
    return out;
}

static void destroy(void *kept)
{
    struct handovers *list = kept;
    for (size_t i = 0; i < list->response.n_channels; i++) {
        free(list->channels[i]);
    }
    for (size_t i = 0; i < list->response.n_bot_tokens; i++) {
        free(list->tokens[i]);
    }
    channel_lister_close(&list->lister);
    buf_finish(&list->memory[0]);
    buf_finish(&list->memory[1]);
    free(list);
}

/* ---- channels ---- */

static int find_successor(struct handovers *list, const struct channel_info *channel,
                          struct bytes next, struct channel_item *item)
{
    for (size_t i = 0; i < CONVERSATION_MEMBERS_MAX; i++) {
        struct channel_member member;
        struct account_standing standing;
        int rc =
            next.size == 0 ? ERR_NOT_FOUND : chat_find_standing(list->chat, next.data, &standing);
        rc = rc == 0 ? chat_find_member(list->chat, channel, next, &list->memory[1], &member) : rc;
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        struct account account = {0};
        rc = account_is_id(member.subject)
                 ? CHAT_READ(list->chat, NULL, &account, account_record, member.subject)
                 : 0;
        if (rc != 0) {
            return rc;
        }
        if (standing.is_disabled == 0 && !account_is_guest(&account) &&
            !bytes_equal(member.subject, list->user_id)) {
            item->message.successor_id = COPY_TEXT(item->successor, member.subject);
            break;
        }
        next = member.newer;
    }
    return 0;
}

static int add_channel(struct handovers *list, struct bytes id)
{
    Raftogram__V1__ListHandoversResponse *response = &list->response;
    struct channel_info channel;
    struct channel_info as_caller;
    struct conversation conversation;
    int rc = chat_find_private(list->chat, id, NULL, &channel);
    rc = rc == 0 ? chat_find_conversation(list->chat, &channel, &list->memory[0]) : rc;
    rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&list->memory[0]), &conversation)
                 : rc;
    if (rc != 0 ||
        !bytes_equal(conversation.owner, (struct bytes){list->subject, ACCOUNT_KEY_BYTES})) {
        return rc;
    }
    rc = channel_lister_find(list->chat, &list->lister, bytes_of_text(channel.id), &as_caller);
    if (rc != 0 || response->n_channels == PAGE_LIMIT_MAX) {
        response->hidden_channel_count += rc == ERR_NOT_FOUND;
        response->has_more |= rc == 0;
        return rc;
    }
    struct channel_item *item = NEW(struct channel_item);
    raftogram__v1__owned_channel__init(&item->message);
    list->channels[response->n_channels++] = &item->message;
    item->message.channel_id = COPY_TEXT(item->id, id);
    item->message.name = COPY_TEXT(item->name, bytes_of_text(channel.name));
    item->message.member_count = (uint32_t)conversation.member_count;
    return find_successor(list, &channel, conversation.oldest, item);
}

/* ---- tokens ---- */

static int add_token(struct handovers *list, struct bytes bot_id, const uint8_t *id)
{
    struct account_token token;
    buf_reset(&list->memory[1]);
    int rc = chat_find_token(list->chat, id, &list->memory[1], &token);
    if (rc != 0 || token.kind != ACCOUNT_API ||
        (token.expires_ms != 0 && (int64_t)token.expires_ms <= cluster_time_ms()) ||
        (token.creator.size > 0 && !origin_has_person(&token, list->user_id))) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (list->response.n_bot_tokens == PAGE_LIMIT_MAX) {
        list->response.has_more = true;
        return 0;
    }
    struct token_item *item = NEW(struct token_item);
    raftogram__v1__bot_token__init(&item->message);
    raftogram__v1__token__init(&item->token);
    list->tokens[list->response.n_bot_tokens++] = &item->message;
    hex_write(id, ACCOUNT_KEY_BYTES, item->id);
    item->message.bot_id = COPY_TEXT(item->bot_id, bot_id);
    item->message.token = &item->token;
    item->message.is_creator_known = token.creator.size > 0;
    item->token.token_id = item->id;
    item->token.name = COPY_TEXT(item->name, token.name);
    item->token.kind = RAFTOGRAM__V1__TOKEN_KIND__API;
    item->token.created_unix_ms = (int64_t)token.created_ms;
    item->token.expires_unix_ms = (int64_t)token.expires_ms;
    bool is_paused = false;
    rc = chat_find_token_pause(list->chat, &token, &is_paused);
    item->message.is_paused = is_paused;
    return rc;
}

static int add_tokens(struct handovers *list, struct bytes id)
{
    struct buf *memory = &list->memory[0];
    struct account account;
    buf_reset(memory);
    int rc = chat_find_account(list->chat, id, memory, &account);
    if (rc != 0 || (account.flags & ACCOUNT_IS_BOT) == 0) {
        return rc;
    }
    buf_reset(memory);
    rc = chat_list_tokens(list->chat, id, memory);
    const struct account_owned *items = (const void *)memory->data;
    for (size_t i = 0; rc == 0 && i < memory->size / sizeof(*items); i++) {
        rc = add_token(list, id, items[i].id);
    }
    return rc;
}

/* ---- the call ---- */

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct handovers *list = work->kept;
    const struct bytes none = {0};
    const struct bytes after = bytes_of_text(list->after);
    struct bytes id;
    (void)reader;
    buf_reset(&work->command);
    int rc =
        list->is_at_bots
            ? chat_list_accounts(list->chat, none, after, SLICE_IDS, &work->command)
            : chat_list_private(list->chat, list->subject, after, none, SLICE_IDS, &work->command);
    for (struct bytes ids = buf_bytes(&work->command); rc == 0 && account_list_next(&ids, &id);) {
        rc = list->is_at_bots ? add_tokens(list, id) : add_channel(list, id);
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
        (void)COPY_TEXT(list->after, id);
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (work->command.size == 0 && list->is_at_bots) {
        dispatch_finish_work(work, &list->response.base);
    } else {
        if (work->command.size == 0) {
            list->is_at_bots = true;
            list->after[0] = '\0';
        }
        work_post(work, run_slice);
    }
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListHandoversRequest *request = (const void *)work->call->request;
    struct handovers *list = NEW(struct handovers);
    work_keep(work, list, destroy);
    list->chat = work->dispatch->chat;
    list->user_id = bytes_of_text(request->user_id);
    account_subject_key(list->user_id, list->subject);
    raftogram__v1__list_handovers_response__init(&list->response);
    list->response.channels = list->channels;
    list->response.bot_tokens = list->tokens;
    channel_lister_open(work->dispatch, &work->call->caller, NULL, &list->lister);
    run_slice(&work->job, NULL);
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListHandoversRequest *request = (const void *)work->call->request;
    work->request.kind = NODE_REQUEST_READ;
    return accounts_check_enabled(work) &&
           (auth_is_subject(bytes_of_text(request->user_id)) ||
            work_refuse_field(work, "INVALID_FIELD",
                              "user_id must be 1 to 256 bytes without control characters"));
}

const struct method_row handover_methods[] = {
    METHOD(LIST_HANDOVERS, "ListHandovers", AUTH_USERS, METHOD_AUDITED, list_prepare,
           work_finish_with_outcome, list_read),
    {0},
};
