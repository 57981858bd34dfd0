/* raftogram.v1.Messenger: private channels, their members, and topics. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/text.h"
#include "base/unconst.h"
#include "chat/accounts/account_queries.h"
#include "chat/attention/join_change.h"
#include "chat/presence/receipts.h"
#include "dispatch/access/adding.h"
#include "dispatch/handler.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "services/attention/attention.h"
#include "services/guests/guests.h"
#include "services/metadata/metadata.h"

#include <stdlib.h>
#include <string.h>

#define REQUEST_ID_BYTES_MAX 256
#define LISTED_MAX 10000       /* ids in a request, with duplicates */
#define SHOWN_ID_BYTES_MAX 128 /* in a status message, which is shorter than the longest id */

static const char *subject_of(const struct work *work)
{
    const struct principal *caller = work->call->caller.principal;
    return caller != NULL ? caller->subject : "";
}

static uint8_t account_flag(const struct work *work)
{
    return dispatch_has_accounts(work->dispatch) ? CONVERSATION_NEEDS_ACCOUNTS : 0;
}

static bool check_people(struct work *work, const char *field, char *const *ids, size_t count,
                         size_t count_min, size_t count_max)
{
    if (count < count_min || count > count_max) {
        return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                         "%s must have %zu to %zu ids", field, count_min, count_max);
    }
    for (size_t i = 0; i < count; i++) {
        if (!auth_is_subject(bytes_of_text(ids[i]))) {
            return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                             "%s: an id must be 1 to 256 bytes without control characters", field);
        }
    }
    return true;
}

/* Opening a conversation again, or a repeat, costs nothing. Neither does one between two accounts:
 * nobody can open more of those than there are people, or more than one with the same person. */
static bool take_channel(struct work *work, const struct command *command)
{
    struct private_id memory;
    struct channel_info channel;
    if (work->dispatch->options.per_client.channels_per_day == 0 ||
        (command->kind == COMMAND_CREATE_PRIVATE &&
         chat_find_kept_channel(work->dispatch->chat,
                                conversation_mark_id(command->channel_id, &memory),
                                &channel) == 0)) {
        return true;
    }
    if ((command->flags & CONVERSATION_IS_DIRECT) != 0) {
        const size_t count = account_list_count(command->payload);
        if ((count <= 2 && (command->flags & CONVERSATION_NEEDS_ACCOUNTS) != 0) ||
            chat_find_direct(work->dispatch->chat, command->payload) == 0) {
            return true;
        }
    }
    return work_take_channel(work);
}

/* Makes the list the command's payload. */
static bool prepare_with(struct work *work, struct command *command, const struct buf *list)
{
    if (buf_failed(list)) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    command->payload = buf_bytes(list);
    return work_refuse_command(work, command) && work_prepare_command(work, command) &&
           take_channel(work, command);
}

/* ---- ids without an account ---- */

/* Returns the request's first id that has no account, or NULL. The caller needs none. */
static const char *find_unknown_user(const struct work *work)
{
    const ProtobufCMessage *request = work->call->request;
    const Raftogram__V1__CreatePrivateChannelRequest *create = (const void *)request;
    const Raftogram__V1__OpenDirectRequest *direct = (const void *)request;
    const Raftogram__V1__AddChannelMembersRequest *add = (const void *)request;
    bool is_create = work->call->method->id == DISPATCH_CREATE_PRIVATE_CHANNEL;
    bool is_direct = work->call->method->id == DISPATCH_OPEN_DIRECT;
    char *const *ids = is_create   ? create->member_ids
                       : is_direct ? direct->user_ids
                                   : add->user_ids;
    size_t count = is_create   ? create->n_member_ids
                   : is_direct ? direct->n_user_ids
                               : add->n_user_ids;
    SCOPED(buf) memory = {};
    struct account account;
    const char *id = NULL;
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++) {
        id = ids[i];
        if (strcmp(id, subject_of(work)) != 0) {
            buf_reset(&memory);
            rc = chat_find_account(work->dispatch->chat, bytes_of_text(id), &memory, &account);
            if (rc == ERR_NOT_FOUND && !dispatch_has_accounts(work->dispatch)) {
                rc = 0; /* only an erased id is refused */
            } else if (rc == 0 && (account.flags & ACCOUNT_IS_ERASED) != 0) {
                rc = ERR_NOT_FOUND;
            }
        }
    }
    return rc == ERR_NOT_FOUND ? id : NULL;
}

/* Returns how much of an id a message can show: whole characters, up to the first unsafe one. */
static size_t shown_size(const char *id)
{
    size_t at = 0;
    while (id[at] != '\0') {
        size_t size = bytes_utf8_character(bytes_of_text(id + at));
        if (size == 0 || at + size > SHOWN_ID_BYTES_MAX ||
            text_is_control(text_code_point((struct bytes){id + at, size}))) {
            break;
        }
        at += size;
    }
    return at;
}

static void name_unknown_user(struct catch_up *catch_up, const struct dispatch_status *caught_up)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    struct dispatch_status *status = &work->call->status;
    const char *id = caught_up->code == DISPATCH_OK ? find_unknown_user(work) : NULL;
    dispatch_status_of_refusal(COMMAND_USER_NOT_FOUND, status);
    if (id != NULL) {
        size_t size = shown_size(id);
        dispatch_status_set(status, status->code, status->reason,
                            "no account has the id \"%.*s%s\"", (int)size, id,
                            id[size] == '\0' ? "" : "...");
    }
    dispatch_finish_work(work, NULL);
}

/* Apply does not say which id it missed. The search waits until this node has caught up, so that it
 * does not blame a new account. True: a reader thread will end the call. */
static bool refuse_unknown_user(struct work *work)
{
    if (work->request.outcome != NODE_OK ||
        work->request.result.outcome != COMMAND_USER_NOT_FOUND) {
        return false;
    }
    work->catch_up.done = name_unknown_user;
    return catch_up_await(work->dispatch, &work->catch_up);
}

/* ---- responses ---- */

static void respond_channel(struct work *work)
{
    if (!refuse_unknown_user(work)) {
        channel_row_respond(work);
    }
}

/* ---- CreatePrivateChannel and OpenDirect ---- */

static bool check_logins(struct work *work)
{
    if (work->call->caller.principal != NULL) {
        return true;
    }
    return work_fail(work, DISPATCH_FAILED_PRECONDITION, "AUTH_REQUIRED",
                     "private channels need logins: set auth.mode to required");
}

/* Without the cluster's secret, anybody could take the id first, or ask whether it exists.
 * False: the call has ended. */
static bool derive_id(struct work *work, struct bytes request_id,
                      uint8_t out[PRIVATE_ID_RANDOM_BYTES])
{
    struct store_meta meta;
    struct client_id_digest keyed;
    chat_get_meta(work->dispatch->chat, &meta);
    if (meta.applied_index == 0) { /* the first entry brings the secret */
        return work_fail(work, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                         "this node has not caught up yet: use another, or try again");
    }
    client_id_digest(&meta.secret, request_id, (struct bytes){0}, &keyed);
    conversation_hash_request(bytes_of_text(subject_of(work)),
                              (struct bytes){&keyed, sizeof(keyed)}, out);
    return true;
}

/* By the channel's id, apply recognizes a command that is proposed or sent again. */
static bool prepare_creation(struct work *work, struct command *command, const struct buf *members,
                             struct bytes request_id)
{
    uint8_t random[PRIVATE_ID_RANDOM_BYTES];
    char id[PRIVATE_ID_BYTES + 1] = PRIVATE_ID_PREFIX;
    if (request_id.size == 0) {
        random_bytes(random, sizeof(random));
    } else if (!derive_id(work, request_id, random)) {
        return false;
    }
    hex_write(random, sizeof(random), id + strlen(PRIVATE_ID_PREFIX));
    struct command creation = *command;
    creation.kind = COMMAND_CREATE_PRIVATE;
    creation.channel_id = bytes_of_text(id);
    creation.flags |= account_flag(work);
    work_name_sender(work, &creation);
    work->request.may_repeat = true;
    return prepare_with(work, &creation, members);
}

static bool create_private_prepare(struct work *work)
{
    const Raftogram__V1__CreatePrivateChannelRequest *request = (const void *)work->call->request;
    if (!check_logins(work) || !check_people(work, "member_ids", request->member_ids,
                                             request->n_member_ids, 0, CONVERSATION_ADDED_MAX)) {
        return false;
    }
    if ((unsigned)request->history > RAFTOGRAM__V1__HISTORY__SINCE_JOIN) {
        return work_refuse_field(work, "INVALID_FIELD", "history must be ALL or SINCE_JOIN");
    }
    if (strlen(request->request_id) > REQUEST_ID_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "request_id must have at most 256 bytes");
    }
    SCOPED(buf) given = {};
    SCOPED(buf) metadata = {};
    if (!metadata_prepare(work, &request->base, &given)) {
        return false;
    }
    (void)metadata_merge((struct bytes){0}, buf_bytes(&given), &metadata); /* drops empty values */
    work->command.failed |= buf_failed(&metadata);
    struct command command = {
        .name = bytes_of_text(request->name),
        .metadata = buf_bytes(&metadata),
        .shares_reads = request->shares_reads != 0,
        .value = bytes_of_text(request->topic),
        .flags = request->history == RAFTOGRAM__V1__HISTORY__ALL ? 0 : CONVERSATION_SINCE_JOIN,
        .has_retention = request->retention != NULL,
        .retention = channel_retention_of(request->retention),
    };
    SCOPED(buf) members = {};
    account_list_add(&members, bytes_of_text(subject_of(work)));
    for (size_t i = 0; i < request->n_member_ids; i++) {
        account_list_add(&members, bytes_of_text(request->member_ids[i]));
    }
    return prepare_creation(work, &command, &members, bytes_of_text(request->request_id));
}

/* Inserts into a sorted set. False: it is full. */
static bool add_person(const char *people[CONVERSATION_DIRECT_MAX], size_t *count, const char *id)
{
    size_t at = 0;
    while (at < *count && strcmp(people[at], id) < 0) {
        at++;
    }
    if (at < *count && strcmp(people[at], id) == 0) {
        return true;
    }
    if (*count == CONVERSATION_DIRECT_MAX) {
        return false;
    }
    memmove((void *)&people[at + 1], (const void *)&people[at], (*count - at) * sizeof(*people));
    people[at] = id;
    ++*count;
    return true;
}

/* The request's ids may repeat. */
static void open_direct_start(struct work *work)
{
    const Raftogram__V1__OpenDirectRequest *request = (const void *)work->call->request;
    const char *people[CONVERSATION_DIRECT_MAX];
    size_t count = 0;
    for (size_t i = 0; i < request->n_user_ids; i++) {
        (void)add_person(people, &count, request->user_ids[i]);
    }
    contacts_submit_for(work, unconst((const void *)people), count);
}

static bool open_direct_prepare(struct work *work)
{
    const Raftogram__V1__OpenDirectRequest *request = (const void *)work->call->request;
    work->start = principal_is_guest(work->call->caller.principal) ? open_direct_start : NULL;
    if (!check_logins(work) ||
        !check_people(work, "user_ids", request->user_ids, request->n_user_ids, 0, LISTED_MAX)) {
        return false;
    }
    const char *people[CONVERSATION_DIRECT_MAX] = {subject_of(work)};
    size_t count = 1;
    for (size_t i = 0; i < request->n_user_ids; i++) {
        if (!add_person(people, &count, request->user_ids[i])) {
            return work_refuse_field(work, "INVALID_FIELD",
                                     "user_ids: a direct channel has at most 8 other people; "
                                     "create a private channel for more");
        }
    }
    struct command command = {.flags = CONVERSATION_IS_DIRECT};
    SCOPED(buf) members = {};
    for (size_t i = 0; i < count; i++) {
        account_list_add(&members, bytes_of_text(people[i]));
    }
    return prepare_creation(work, &command, &members, (struct bytes){0});
}

static void open_direct_applied(struct work *work)
{
    struct channel_info info;
    SCOPED(channel_row) row = {};
    if (!refuse_unknown_user(work) && channel_row_of_result(work, &info, &row)) {
        Raftogram__V1__OpenDirectResponse response = RAFTOGRAM__V1__OPEN_DIRECT_RESPONSE__INIT;
        response.channel = &row.channel;
        response.created = work->request.result.created;
        dispatch_finish_work(work, &response.base);
    }
}

/* ---- changes. None is repeated: a second one could undo what came in between ---- */

/* Dispatch has not checked the roles for an id of the private form. Such a channel counts as
 * private if the caller lacks the method's permission on it, or this node does not know it yet. */
static bool is_public(const struct work *work, const char *channel_id)
{
    const struct bytes id = bytes_of_text(channel_id);
    struct channel_info channel;
    if (dispatch_channel_id_fault(channel_id) != NULL) {
        return false;
    }
    return !conversation_may_be_private(id) ||
           ((!access_is_on(work->dispatch) || access_is_granted(work->dispatch, &work->call->caller,
                                                                work->call->method->right, id)) &&
            chat_find_channel(work->dispatch->chat, id, &channel) == 0);
}

static bool add_members_prepare(struct work *work)
{
    const Raftogram__V1__AddChannelMembersRequest *request = (const void *)work->call->request;
    if (!check_people(work, "user_ids", request->user_ids, request->n_user_ids, 1,
                      CONVERSATION_ADDED_MAX)) {
        return false;
    }
    if (is_public(work, request->channel_id)) {
        return attention_prepare_addition(work);
    }
    adding_prepare(work);
    struct command command = {.kind = COMMAND_ADD_MEMBERS,
                              .channel_id = bytes_of_text(request->channel_id),
                              .author_id = bytes_of_text(subject_of(work)),
                              .flags = account_flag(work)};
    SCOPED(buf) members = {};
    for (size_t i = 0; i < request->n_user_ids; i++) {
        account_list_add(&members, bytes_of_text(request->user_ids[i]));
    }
    return prepare_with(work, &command, &members);
}

static bool prepare_change(struct work *work, enum command_kind kind, const char *channel_id,
                           const char *payload)
{
    struct command command = {
        .kind = kind,
        .channel_id = bytes_of_text(channel_id),
        .author_id = bytes_of_text(kind == COMMAND_REMOVE_MEMBER ? subject_of(work) : ""),
        .payload = bytes_of_text(payload),
    };
    return work_refuse_command(work, &command) && work_prepare_command(work, &command);
}

static bool remove_member_prepare(struct work *work)
{
    const Raftogram__V1__RemoveChannelMemberRequest *request = (const void *)work->call->request;
    const char *user_id = request->user_id[0] != '\0' ? request->user_id : subject_of(work);
    if (!is_public(work, request->channel_id)) {
        return prepare_change(work, COMMAND_REMOVE_MEMBER, request->channel_id, user_id);
    }
    return !auth_is_subject(bytes_of_text(user_id))
               ? work_refuse_field(work, "INVALID_FIELD",
                                   "user_id must be 1 to 256 bytes without control characters")
               : attention_prepare_removal(work);
}

static bool set_owner_prepare(struct work *work)
{
    const Raftogram__V1__SetChannelOwnerRequest *request = (const void *)work->call->request;
    return prepare_change(work, COMMAND_SET_OWNER, request->channel_id, request->user_id);
}

static bool set_topic_prepare(struct work *work)
{
    const Raftogram__V1__SetTopicRequest *request = (const void *)work->call->request;
    return prepare_change(work, COMMAND_SET_TOPIC, request->channel_id, request->topic);
}

/* ---- ListChannelMembers ---- */

struct member_list {
    struct arena *arena;
    struct bytes after;
    struct bytes owner;
    Raftogram__V1__ListChannelMembersResponse *response;
};

static int add_member(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                      const struct channel_member *member)
{
    struct member_list *list = context;
    if (bytes_compare(member->subject, list->after) <= 0) {
        return 0;
    }
    Raftogram__V1__ChannelMember *row = PROTO_ADD(list->arena, list->response, members);
    row->user_id = arena_text(list->arena, member->subject);
    row->is_owner = bytes_equal(list->owner, (struct bytes){key, ACCOUNT_KEY_BYTES});
    row->first_sequence = member->floor > 0 ? member->floor : 1;
    return list->arena->has_failed ? ERR_NOMEM : 0;
}

static int compare_members(const void *a, const void *b)
{
    return strcmp((*(Raftogram__V1__ChannelMember *const *)a)->user_id,
                  (*(Raftogram__V1__ChannelMember *const *)b)->user_id);
}

static bool list_members_prepare(struct work *work)
{
    const Raftogram__V1__ListChannelMembersRequest *request = (const void *)work->call->request;
    const char *fault = strlen(request->after_user_id) > AUTH_SUBJECT_BYTES_MAX
                            ? "after_user_id must be at most 256 bytes"
                            : dispatch_channel_id_fault(request->channel_id);
    work->request.kind = NODE_REQUEST_READ;
    return fault == NULL || work_refuse_field(work, "INVALID_FIELD", fault);
}

/* A private channel's members are stored by the hashes of their ids, so all are read and sorted. */
static void list_members_read(struct work *work)
{
    const Raftogram__V1__ListChannelMembersRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    if (!channel_is_private(&channel)) {
        attention_list_members(work, &channel);
        return;
    }
    /* In the call's arena, all those members could get even a small page refused. */
    SCOPED(arena) arena = {};
    Raftogram__V1__ListChannelMembersResponse response =
        RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_RESPONSE__INIT;
    struct conversation conversation = {0};
    int rc = chat_find_conversation(chat, &channel, &work->command);
    if (rc == 0) {
        rc = RECORD_DECODE(conversation_record, buf_bytes(&work->command), &conversation);
    }
    if (rc == 0) {
        struct member_list list = {&arena, bytes_of_text(request->after_user_id),
                                   conversation.owner, &response};
        rc = chat_walk_members(chat, &channel, add_member, &list);
    }
    if (response.n_members > 0) {
        qsort((void *)response.members, response.n_members, sizeof(void *), compare_members);
    }
    const size_t limit = work_clamp_limit(request->limit);
    response.has_more = response.n_members > limit;
    response.n_members = response.has_more ? limit : response.n_members;
    const bool shares_reads = (conversation.flags & CONVERSATION_SHARES_READS) != 0;
    for (size_t i = 0; shares_reads && rc == 0 && i < response.n_members; i++) {
        Raftogram__V1__ChannelMember *row = response.members[i];
        row->receipt_case = RAFTOGRAM__V1__CHANNEL_MEMBER__RECEIPT_READ_SEQUENCE;
        rc = chat_read_mark(chat, &channel, bytes_of_text(row->user_id), &row->read_sequence);
    }
    work_respond(work, rc, &response.base);
}

static bool changes_joins(const struct command *command, bool is_adding)
{
    struct join_change change;
    return command->kind == COMMAND_CHANGE_JOINS &&
           join_change_decode(command->value, &change) == 0 &&
           (change.operation == JOINS_ADD) == is_adding;
}

static bool create_private_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_CREATE_PRIVATE &&
           (command->flags & CONVERSATION_IS_DIRECT) == 0 && admin_event_defer(out);
}

static bool add_members_event(const struct command *command, struct admin_event *out)
{
    return (command->kind == COMMAND_ADD_MEMBERS || changes_joins(command, true)) &&
           admin_event_defer(out);
}

static bool remove_member_event(const struct command *command, struct admin_event *out)
{
    return (command->kind == COMMAND_REMOVE_MEMBER || changes_joins(command, false)) &&
           admin_event_defer(out);
}

const struct method_row private_methods[] = {
    METHOD(CREATE_PRIVATE_CHANNEL, "CreatePrivateChannel", AUTH_PRIVATE_CREATE,
           METHOD_NO_GUESTS | METHOD_WRITES | METHOD_AUDITED, create_private_prepare,
           respond_channel, .request_size = DISPATCH_REQUEST_LARGE, .event = create_private_event,
           .activity = "Creating a channel"),
    METHOD(OPEN_DIRECT, "OpenDirect", AUTH_PRIVATE_CREATE, METHOD_WRITES | METHOD_FOR_APPS,
           open_direct_prepare, open_direct_applied),
    METHOD(ADD_CHANNEL_MEMBERS, "AddChannelMembers", AUTH_READ | AUTH_SEND,
           METHOD_WRITES | METHOD_AUDITED | METHOD_CHANGES_MEMBERS, add_members_prepare,
           respond_channel,
           .forbidden =
               "the permission conversations: [manage] does not allow joining a private channel: "
               "ask a member to add you",
           .request_size = DISPATCH_REQUEST_LARGE, .action = CHANNEL_ADD_MEMBERS,
           .event = add_members_event, .activity = "Changing an account"),
    METHOD(REMOVE_CHANNEL_MEMBER, "RemoveChannelMember", AUTH_READ | AUTH_MANAGE | AUTH_CREATE,
           METHOD_WRITES | METHOD_NAMES_OTHERS | METHOD_AUDITED | METHOD_NO_ALLOWANCE |
               METHOD_CHANGES_MEMBERS | METHOD_FOR_END_USERS,
           remove_member_prepare, work_respond_empty,
           .forbidden =
               "only the owner, or a holder of conversations: [manage] or [access], may remove "
               "another member; in a public channel, a holder of manage may, or its creator "
               "unless it is a default",
           .action = CHANNEL_REMOVE_SELF, .event = remove_member_event,
           .activity = "Changing an account"),
    METHOD(SET_CHANNEL_OWNER, "SetChannelOwner", AUTH_READ,
           METHOD_WRITES | METHOD_NAMES_OTHERS | METHOD_AUDITED | METHOD_NO_ALLOWANCE,
           set_owner_prepare, respond_channel,
           .forbidden =
               "only the owner, or a holder of conversations: [manage] or [access], may change "
               "the owner; while the owner is disabled, so may the enabled member of longest "
               "standing",
           .action = CHANNEL_SET_OWNER, .activity = "Changing a channel"),
    METHOD(SET_TOPIC, "SetTopic", AUTH_SEND, METHOD_WRITES, set_topic_prepare, respond_channel,
           .action = CHANNEL_CURATE),
    METHOD(LIST_CHANNEL_MEMBERS, "ListChannelMembers", AUTH_READ,
           METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS, list_members_prepare,
           .applied = work_finish_with_outcome, list_members_read, .action = CHANNEL_SEE),
    {0},
};
