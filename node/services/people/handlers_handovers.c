/* ListHandovers: a person's private channels, then the tokens of all bots, a slice at a time. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "chat/accounts/account_queries.h"
#include "chat/accounts/origins.h"
#include "chat/channels/conversation_queries.h"
#include "chat/records/record_queries.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"

#include <stdio.h>

#define SLICE_IDS 128

/* work->kept */
struct handovers {
    struct arena *arena;
    struct chat *chat;
    struct bytes user_id;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct channel_lister lister;
    bool is_at_bots;
    char after[PRIVATE_ID_BYTES + 1]; /* a channel's id, or an account's */
    struct buf memory[2];
    Raftogram__V1__ListHandoversResponse response;
};

static void finish_list(void *kept)
{
    struct handovers *list = kept;
    channel_lister_close(&list->lister);
    buf_finish(&list->memory[0]);
    buf_finish(&list->memory[1]);
}

/* ---- channels ---- */

static int find_successor(struct handovers *list, const struct channel_info *channel,
                          struct bytes next, Raftogram__V1__OwnedChannel *out)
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
            out->successor_id = arena_text(list->arena, member.subject);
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
    Raftogram__V1__OwnedChannel *item = PROTO_ADD(list->arena, response, channels);
    item->channel_id = arena_text(list->arena, id);
    item->name = arena_text(list->arena, bytes_of_text(channel.name));
    item->member_count = (uint32_t)conversation.member_count;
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
    Raftogram__V1__BotToken *item = PROTO_ADD(list->arena, &list->response, bot_tokens);
    item->bot_id = arena_text(list->arena, bot_id);
    item->is_creator_known = token.creator.size > 0;
    Raftogram__V1__Token *row = PROTO_SET(list->arena, item, token);
    row->token_id = arena_new(list->arena, 2 * ACCOUNT_KEY_BYTES + 1);
    hex_write(id, ACCOUNT_KEY_BYTES, row->token_id);
    row->name = arena_text(list->arena, token.name);
    row->kind = RAFTOGRAM__V1__TOKEN_KIND__API;
    row->created_unix_ms = (int64_t)token.created_ms;
    row->expires_unix_ms = (int64_t)token.expires_ms;
    bool is_paused = false;
    rc = chat_find_token_pause(list->chat, &token, &is_paused);
    item->is_paused = is_paused;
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
    buf_reset(&work->command);
    int rc =
        list->is_at_bots
            ? chat_list_accounts(list->chat, none, after, SLICE_IDS, &work->command)
            : chat_list_private(list->chat, list->subject, after, none, SLICE_IDS, &work->command);
    for (struct bytes ids = buf_bytes(&work->command); rc == 0 && account_list_next(&ids, &id);) {
        rc = list->is_at_bots ? add_tokens(list, id) : add_channel(list, id);
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
        (void)snprintf(list->after, sizeof(list->after), "%s", (const char *)id.data);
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
    struct handovers *list = ARENA_NEW(&work->arena, struct handovers);
    work_keep(work, list, finish_list);
    list->arena = &work->arena;
    list->chat = work->dispatch->chat;
    list->user_id = bytes_of_text(request->user_id);
    account_subject_key(list->user_id, list->subject);
    raftogram__v1__list_handovers_response__init(&list->response);
    channel_lister_open(work->dispatch, &work->call->caller, NULL, &list->lister);
    run_slice(&work->job, NULL);
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListHandoversRequest *request = (const void *)work->call->request;
    return accounts_prepare_read(work) &&
           (auth_is_subject(bytes_of_text(request->user_id)) ||
            work_refuse_field(work, "INVALID_FIELD",
                              "user_id must be 1 to 256 bytes without control characters"));
}

const struct method_row handover_methods[] = {
    METHOD(LIST_HANDOVERS, "ListHandovers", AUTH_USERS, METHOD_AUDITED, list_prepare,
           work_finish_with_outcome, list_read),
    {0},
};
