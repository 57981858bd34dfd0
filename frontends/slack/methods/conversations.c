/* The conversations methods that are about one channel. history.c has those about its messages. */
#include "base/hex.h"
#include "base/random.h"
#include "base/unconst.h"
#include "base/utf8.h"
#include "blocks/content.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/call.h"
#include "slack/channel_names.h"
#include "slack/objects.h"
#include "slack/place.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#define NAME_CHARACTERS_MAX 80 /* these are Slack's */
#define TOPIC_CHARACTERS_MAX 250
#define DIRECT_USERS_MAX 8
#define INVITED_MAX 1000
#define MEMBERS_DEFAULT 100
#define MEMBERS_MAX 1000

struct conversation {
    struct slack_place place;
    struct slack_place namesake;
    struct slack_content topic;
    bool is_member;
    slack_step *then;
    char *user_ids[INVITED_MAX];
    size_t user_count;
    size_t member_count; /* the first of those, which are known to be in the channel */
};

static void finish_conversation(void *state)
{
    slack_place_finish(&((struct conversation *)state)->place);
    slack_place_finish(&((struct conversation *)state)->namesake);
    slack_content_finish(&((struct conversation *)state)->topic);
}

static const struct slack_state_kind kind =
    SLACK_STATE_KIND(struct conversation, finish_conversation);

static const Raftogram__V1__Channel *channel_of(struct slack_call *call)
{
    return ((struct conversation *)slack_state(call, &kind))->place.channel;
}

/* ---- shared steps ---- */

static void find_named(struct slack_call *call, const char *name, slack_step *next)
{
    struct conversation *state = slack_state(call, &kind);
    slack_find_channel(slack_then(call, next), &state->place, name);
}

static void on_joined(struct slack_call *call)
{
    struct conversation *state = slack_state(call, &kind);
    state->is_member =
        slack_is_member(state->place.channel, slack_caller_id(call), call->exchange.response);
    state->then(call);
}

static void read_joined(struct slack_call *call)
{
    Raftogram__V1__ListChannelsRequest list = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    list.prefix = channel_of(call)->channel_id;
    list.joined_only = true;
    list.limit = 1;
    slack_request(call, DISPATCH_LIST_CHANNELS, &list.base, on_joined);
}

/* Finds the argument `channel`, and whether the caller is in it. */
static void find(struct slack_call *call, slack_step *then)
{
    struct conversation *state = slack_state(call, &kind);
    state->then = then;
    find_named(call, slack_text(call, "channel"), read_joined);
}

static json_t *put_channel(struct slack_call *call, const Raftogram__V1__Channel *channel)
{
    const struct conversation *state = slack_state(call, &kind);
    return slack_put(call, call->result, "channel",
                     slack_conversation_json(channel, slack_caller_id(call), state->is_member));
}

static void end_with(struct slack_call *call, const Raftogram__V1__Channel *channel)
{
    slack_end_with_names(call, slack_hold(call, json_pack("[O]", put_channel(call, channel))));
}

static void end_with_found(struct slack_call *call)
{
    end_with(call, channel_of(call));
}

static void end_with_changed(struct slack_call *call)
{
    end_with(call, ((const Raftogram__V1__ChannelResponse *)call->exchange.response)->channel);
}

/* Reads the argument `users`. False: the call has ended. */
static bool read_users(struct slack_call *call, size_t count_max, const char *error_without)
{
    struct conversation *state = slack_state(call, &kind);
    const json_t *list = slack_list(call, "users");
    if (call->lacks_memory) {
        slack_ok(call);
        return false;
    }
    const char *error = json_array_size(list) == 0          ? error_without
                        : json_array_size(list) > count_max ? "too_many_users"
                                                            : NULL;
    for (size_t i = 0; i < json_array_size(list) && error == NULL; i++) {
        char id[LOOKUP_ID_BYTES_MAX + 1];
        if (slack_read_user(bytes_of_text(json_string_value(json_array_get(list, i))), id)) {
            state->user_ids[state->user_count++] = unconst(slack_copy(call, bytes_of_text(id)));
        } else {
            error = "user_not_found";
        }
    }
    if (error != NULL) {
        slack_fail(call, error, NULL);
    }
    return error == NULL;
}

/* ---- info, members ---- */

static void start_info(struct slack_call *call)
{
    find(call, end_with_found);
}

static void on_members(struct slack_call *call)
{
    const Raftogram__V1__ListChannelMembersResponse *page = call->exchange.response;
    json_t *list = slack_put(call, call->result, "members", json_array());
    for (size_t i = 0; i < page->n_members; i++) {
        (void)slack_append(call, list, json_string(slack_id('U', page->members[i]->user_id).text));
    }
    slack_put_cursor(call, page->has_more && page->n_members > 0
                               ? page->members[page->n_members - 1]->user_id
                               : "");
    slack_ok(call);
}

static void list_members(struct slack_call *call)
{
    Raftogram__V1__ListChannelMembersRequest list =
        RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_REQUEST__INIT;
    list.channel_id = channel_of(call)->channel_id;
    list.after_user_id = unconst(slack_cursor(call));
    list.limit = (uint32_t)slack_number(call, "limit", MEMBERS_DEFAULT, MEMBERS_MAX);
    if (list.after_user_id == NULL || strlen(list.after_user_id) > LOOKUP_ID_BYTES_MAX) {
        slack_fail(call, "invalid_cursor", NULL);
    } else {
        slack_request(call, DISPATCH_LIST_CHANNEL_MEMBERS, &list.base, on_members);
    }
}

static void start_members(struct slack_call *call)
{
    find_named(call, slack_text(call, "channel"), list_members);
}

/* ---- open ---- */

static void note_open(struct slack_call *call)
{
    (void)slack_put(call, call->result, "no_op", json_true());
    (void)slack_put(call, call->result, "already_open", json_true());
}

static void on_opened(struct slack_call *call)
{
    struct conversation *state = slack_state(call, &kind);
    const Raftogram__V1__OpenDirectResponse *opened = call->exchange.response;
    if (!opened->created) {
        note_open(call);
    }
    state->is_member = true;
    end_with(call, opened->channel);
}

static void resume(struct slack_call *call)
{
    if (channel_of(call)->is_direct) {
        note_open(call);
        end_with_found(call);
    } else {
        slack_fail(call, "method_not_supported_for_channel_type", NULL);
    }
}

static void open_direct(struct slack_call *call)
{
    struct conversation *state = slack_state(call, &kind);
    Raftogram__V1__OpenDirectRequest open = RAFTOGRAM__V1__OPEN_DIRECT_REQUEST__INIT;
    open.user_ids = state->user_ids;
    open.n_user_ids = state->user_count;
    if (slack_may_open_direct(&call->exchange)) {
        slack_request(call, DISPATCH_OPEN_DIRECT, &open.base, on_opened);
    } else {
        slack_fail_status(call);
    }
}

static void start_open(struct slack_call *call)
{
    if (slack_text(call, "channel")[0] != '\0') {
        find(call, resume);
    } else if (read_users(call, DIRECT_USERS_MAX, "users_list_not_supplied")) {
        struct conversation *state = slack_state(call, &kind);
        lookup_users(slack_finally(call, open_direct), state->user_ids, state->user_count);
    }
}

/* ---- create, rename ---- */

static const char *check_name(const char *name)
{
    for (const uint8_t *at = (const uint8_t *)name; *at != '\0'; at++) {
        if (*at < 0x80 && !islower(*at) && !isdigit(*at) && *at != '-' && *at != '_') {
            return "invalid_name_specials";
        }
    }
    if (utf8_count(bytes_of_text(name)) > NAME_CHARACTERS_MAX ||
        strlen(name) > LOOKUP_ID_BYTES_MAX) {
        return "invalid_name_maxlength";
    }
    return name[0] == '\0'                    ? "invalid_name_required"
           : name[strspn(name, "-_")] == '\0' ? "invalid_name_punctuation"
                                              : NULL;
}

/* The bot has given the channel the argument `name`, which is to mean that channel for it. A new id
 * does so by itself. The change has been made, so the call succeeds without the binding too. */
static void end_with_own(struct slack_call *call, const Raftogram__V1__Channel *channel)
{
    const struct conversation *state = slack_state(call, &kind);
    Raftogram__V1__BindChannelNameRequest bind = RAFTOGRAM__V1__BIND_CHANNEL_NAME_REQUEST__INIT;
    bind.name = unconst(slack_text(call, "name"));
    bind.channel_id = channel->channel_id;
    json_t *conversation = put_channel(call, channel);
    slack_put_text(call, conversation, "name", bind.name);
    slack_put_text(call, conversation, "name_normalized", bind.name);
    if (strcmp(bind.name, bind.channel_id) == 0 && !state->namesake.is_reserved) {
        slack_ok(call);
    } else {
        slack_try(call, DISPATCH_BIND_CHANNEL_NAME, &bind.base, slack_ok);
    }
}

static void on_private_created(struct slack_call *call)
{
    end_with_own(call, ((const Raftogram__V1__ChannelResponse *)call->exchange.response)->channel);
}

/* The caller may be allowed to create a channel that it cannot read. */
static void on_created(struct slack_call *call)
{
    const Raftogram__V1__CreateChannelResponse *created = call->exchange.response;
    Raftogram__V1__Channel channel = RAFTOGRAM__V1__CHANNEL__INIT;
    channel.channel_id = created->channel_id;
    channel.name = created->name;
    channel.creator_id = unconst(slack_caller_id(call));
    channel.joined_count = 1;
    if (created->created) {
        end_with_own(call, &channel);
    } else {
        slack_fail(call, "name_taken", NULL);
    }
}

/* Programs count on name_taken, also for a private channel, whose name may repeat here. */
static void create(struct slack_call *call)
{
    struct conversation *state = slack_state(call, &kind);
    char *name = unconst(slack_text(call, "name"));
    state->is_member = true;
    if (call->exchange.status.code == DISPATCH_OK) {
        slack_fail(call, "name_taken", NULL);
    } else if (call->exchange.status.code != DISPATCH_NOT_FOUND) {
        slack_fail_status(call);
    } else if (slack_flag(call, "is_private", false)) {
        Raftogram__V1__CreatePrivateChannelRequest request =
            RAFTOGRAM__V1__CREATE_PRIVATE_CHANNEL_REQUEST__INIT;
        uint8_t random[16];
        char request_id[2 * sizeof(random) + 1];
        random_bytes(random, sizeof(random));
        hex_write(random, sizeof(random), request_id);
        request.name = name;
        request.request_id = request_id;
        slack_request(call, DISPATCH_CREATE_PRIVATE_CHANNEL, &request.base, on_private_created);
    } else {
        Raftogram__V1__CreateChannelRequest request = RAFTOGRAM__V1__CREATE_CHANNEL_REQUEST__INIT;
        request.channel_id = request.name = name;
        slack_request(call, DISPATCH_CREATE_CHANNEL, &request.base, on_created);
    }
}

static void find_namesake(struct slack_call *call, slack_step *next)
{
    const char *error = check_name(slack_text(call, "name"));
    if (error != NULL) {
        slack_fail(call, error, NULL);
        return;
    }
    struct conversation *state = slack_state(call, &kind);
    slack_find_namesake(slack_finally(call, next), &state->namesake, slack_text(call, "name"));
}

static void start_create(struct slack_call *call)
{
    find_namesake(call, create);
}

static void on_renamed(struct slack_call *call)
{
    const Raftogram__V1__UpdateChannelResponse *updated = call->exchange.response;
    end_with_own(call, updated->channel);
}

static void rename_channel(struct slack_call *call)
{
    const struct conversation *state = slack_state(call, &kind);
    const Raftogram__V1__Channel *namesake = state->namesake.channel;
    Raftogram__V1__UpdateChannelRequest request = RAFTOGRAM__V1__UPDATE_CHANNEL_REQUEST__INIT;
    request.channel_id = state->place.channel->channel_id;
    request.name = unconst(slack_text(call, "name"));
    if (namesake == NULL && call->exchange.status.code != DISPATCH_NOT_FOUND) {
        slack_fail_status(call);
    } else if (namesake != NULL && strcmp(namesake->channel_id, request.channel_id) != 0) {
        slack_fail(call, "name_taken", NULL);
    } else {
        slack_request(call, DISPATCH_UPDATE_CHANNEL, &request.base, on_renamed);
    }
}

static void check_renamed(struct slack_call *call)
{
    if (channel_of(call)->is_direct) {
        slack_fail(call, "method_not_supported_for_channel_type", NULL);
    } else if (channel_of(call)->is_archived) {
        slack_fail(call, "is_archived", NULL);
    } else {
        find_namesake(call, rename_channel);
    }
}

static void start_rename(struct slack_call *call)
{
    find(call, check_renamed);
}

/* ---- join, leave, invite ---- */

static void join(struct slack_call *call)
{
    struct conversation *state = slack_state(call, &kind);
    Raftogram__V1__JoinChannelRequest request = RAFTOGRAM__V1__JOIN_CHANNEL_REQUEST__INIT;
    request.channel_id = state->place.channel->channel_id;
    if (state->is_member && !state->place.channel->is_private) {
        slack_warn(call, "already_in_channel");
        end_with_found(call);
    } else {
        state->is_member = true;
        slack_request(call, DISPATCH_JOIN_CHANNEL, &request.base, end_with_changed);
    }
}

static void start_join(struct slack_call *call)
{
    find(call, join);
}

static void leave(struct slack_call *call)
{
    const struct conversation *state = slack_state(call, &kind);
    const Raftogram__V1__Channel *channel = state->place.channel;
    Raftogram__V1__RemoveChannelMemberRequest request =
        RAFTOGRAM__V1__REMOVE_CHANNEL_MEMBER_REQUEST__INIT;
    request.channel_id = channel->channel_id;
    if (!state->is_member && !channel->is_archived) {
        (void)slack_put(call, call->result, "not_in_channel", json_true());
        slack_ok(call);
    } else {
        slack_request(call, DISPATCH_REMOVE_CHANNEL_MEMBER, &request.base, slack_ok);
    }
}

static void start_leave(struct slack_call *call)
{
    find(call, leave);
}

static void on_invited(struct slack_call *call)
{
    const struct conversation *state = slack_state(call, &kind);
    if (state->member_count == state->user_count) {
        slack_fail(call, "already_in_channel", NULL);
    } else {
        end_with_changed(call);
    }
}

static slack_step check_invited;

/* The check ends at the first user who is no member. */
static void on_checked(struct slack_call *call)
{
    struct conversation *state = slack_state(call, &kind);
    const Raftogram__V1__ListChannelMembersResponse *page = call->exchange.response;
    const size_t before = state->member_count;
    for (size_t i = 0; page != NULL && i < page->n_members; i++) {
        while (state->member_count < state->user_count &&
               strcmp(state->user_ids[state->member_count], page->members[i]->user_id) == 0) {
            state->member_count++;
        }
    }
    if (state->member_count > before && state->member_count < state->user_count) {
        check_invited(call);
        return;
    }
    Raftogram__V1__AddChannelMembersRequest add = RAFTOGRAM__V1__ADD_CHANNEL_MEMBERS_REQUEST__INIT;
    add.channel_id = state->place.channel->channel_id;
    add.user_ids = state->user_ids;
    add.n_user_ids = state->user_count;
    slack_request(call, DISPATCH_ADD_CHANNEL_MEMBERS, &add.base, on_invited);
}

/* Reads the members from the next user on. No account's id has a "~". */
static void check_invited(struct slack_call *call)
{
    const struct conversation *state = slack_state(call, &kind);
    const char *id = state->user_ids[state->member_count];
    const int last = (int)strlen(id) - 1;
    char after[LOOKUP_ID_BYTES_MAX + 2] = "";
    if (last >= 0 && isgraph((unsigned char)id[last])) {
        (void)snprintf(after, sizeof(after), "%.*s%c~", last, id, id[last] - 1);
    }
    Raftogram__V1__ListChannelMembersRequest list =
        RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_REQUEST__INIT;
    list.channel_id = state->place.channel->channel_id;
    list.after_user_id = after;
    list.limit = state->member_count == 0 ? 1 : MEMBERS_MAX;
    slack_try(call, DISPATCH_LIST_CHANNEL_MEMBERS, &list.base, on_checked);
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void invite(struct slack_call *call)
{
    if (!read_users(call, INVITED_MAX, "no_user")) {
        return;
    }
    struct conversation *state = slack_state(call, &kind);
    for (size_t i = 0; i < state->user_count; i++) {
        if (strcmp(state->user_ids[i], slack_caller_id(call)) == 0) {
            slack_fail(call, "cant_invite_self", NULL);
            return;
        }
    }
    qsort((void *)state->user_ids, state->user_count, sizeof(state->user_ids[0]), compare_ids);
    check_invited(call);
}

static void start_invite(struct slack_call *call)
{
    find(call, invite);
}

/* ---- setTopic, archive, unarchive ---- */

static void read_topic(struct slack_call *call)
{
    struct slack_content *topic = &((struct conversation *)slack_state(call, &kind))->topic;
    json_auto_t *message = json_pack("{sO}", "text", json_object_get(call->arguments, "topic"));
    (void)slack_content_read(topic, message);
    topic->lacks_memory |= message == NULL;
}

static void on_topic(struct slack_call *call)
{
    struct slack_content *topic = &((struct conversation *)slack_state(call, &kind))->topic;
    Raftogram__V1__SetTopicRequest request = RAFTOGRAM__V1__SET_TOPIC_REQUEST__INIT;
    request.channel_id = channel_of(call)->channel_id;
    request.topic = unconst(buf_text(&topic->text));
    call->lacks_memory |= topic->lacks_memory || buf_failed(&topic->text);
    if (utf8_count(bytes_of_text(request.topic)) > TOPIC_CHARACTERS_MAX) {
        slack_fail(call, "too_long", NULL);
    } else {
        slack_request(call, DISPATCH_SET_TOPIC, &request.base, end_with_changed);
    }
}

static void set_topic(struct slack_call *call)
{
    slack_work(call, read_topic, on_topic);
}

static void start_set_topic(struct slack_call *call)
{
    if (slack_has(call, "topic")) { /* an empty one removes it */
        find(call, set_topic);
    } else {
        slack_fail(call, "invalid_arguments", "missing required field: topic");
    }
}

static void archive(struct slack_call *call)
{
    Raftogram__V1__ArchiveChannelRequest request = RAFTOGRAM__V1__ARCHIVE_CHANNEL_REQUEST__INIT;
    request.channel_id = channel_of(call)->channel_id;
    request.is_archived = strcmp(call->method->name, "conversations.archive") == 0;
    if (channel_of(call)->is_archived == request.is_archived) {
        slack_fail(call, request.is_archived ? "already_archived" : "not_archived", NULL);
    } else {
        slack_request(call, DISPATCH_ARCHIVE_CHANNEL, &request.base, slack_ok);
    }
}

static void start_archive(struct slack_call *call)
{
    find_named(call, slack_text(call, "channel"), archive);
}

static const struct slack_error rename_errors[] = {{"FORBIDDEN", "not_authorized"}, {0}};

const struct slack_method slack_conversations_methods[] = {
    {.name = "conversations.info", .start = start_info, .required = {"channel"}},
    {.name = "conversations.members", .start = start_members, .required = {"channel"}},
    {.name = "conversations.open", .start = start_open},
    {.name = "conversations.create", .start = start_create},
    {.name = "conversations.join", .start = start_join, .required = {"channel"}},
    {.name = "conversations.leave", .start = start_leave, .required = {"channel"}},
    {.name = "conversations.invite", .start = start_invite, .required = {"channel"}},
    {.name = "conversations.setTopic", .start = start_set_topic, .required = {"channel"}},
    {.name = "conversations.archive", .start = start_archive, .required = {"channel"}},
    {.name = "conversations.unarchive", .start = start_archive, .required = {"channel"}},
    {.name = "conversations.rename",
     .start = start_rename,
     .required = {"channel"},
     .errors = rename_errors},
    {0},
};
