/* Rows of channels and of unread messages. */
#include "dispatch/subscriptions/channel_rows.h"

#include "auth/guest.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/calls/call_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/messages/records.h"
#include "chat/metadata/metadata_map.h"
#include "chat/policy/policy.h"
#include "dispatch/access/adding.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/retention_echo.h"

#include <stdlib.h>
#include <string.h>

#define CHANNEL_ROW_BYTES 120 /* of a Channel, besides its texts */
#define PERMISSION_BYTES 16
#define METADATA_ENTRY_BYTES 8

struct store_retention channel_retention_of(const Raftogram__V1__Retention *retention)
{
    if (retention == NULL) {
        return (struct store_retention){0};
    }
    const bool is_given = retention->newest_case == RAFTOGRAM__V1__RETENTION__NEWEST_EXPIRE_NEWEST;
    return (struct store_retention){
        .max_messages = retention->max_messages,
        .max_bytes = retention->max_bytes,
        .max_age_ms = retention->max_age_ms,
        .dedupe_window_ms = retention->dedupe_window_ms,
        .expire_newest = is_given ? retention->expire_newest != 0 : retention->max_age_ms != 0,
    };
}

static void fill_retention(const struct store_retention *retention, Raftogram__V1__Retention *out)
{
    raftogram__v1__retention__init(out);
    out->max_messages = retention->max_messages;
    out->max_bytes = retention->max_bytes;
    out->max_age_ms = retention->max_age_ms;
    out->dedupe_window_ms = retention->dedupe_window_ms;
    out->newest_case = RAFTOGRAM__V1__RETENTION__NEWEST_EXPIRE_NEWEST;
    out->expire_newest = retention->expire_newest != 0;
    retention_echo_add(out);
}

/* Returns the end of the copy. */
static char *copy_text(char *out, struct bytes text)
{
    if (text.size > 0) {
        memcpy(out, text.data, text.size);
    }
    out[text.size] = '\0';
    return out + text.size + 1;
}

static int fill_texts(const struct conversation *conversation, struct channel_row *row)
{
    size_t size =
        conversation->topic.size + 1 + conversation->former_id.size + 1 + conversation->people.size;
    char **people = row->texts = malloc(CONVERSATION_DIRECT_MAX * sizeof(char *) + size);
    if (people == NULL) {
        return ERR_NOMEM;
    }
    Raftogram__V1__Channel *channel = &row->channel;
    channel->topic = (char *)&people[CONVERSATION_DIRECT_MAX];
    channel->member_ids = people;
    char *text = copy_text(channel->topic, conversation->topic);
    if (conversation->former_id.size > 0) {
        channel->former_case = RAFTOGRAM__V1__CHANNEL__FORMER_FORMER_ID;
        channel->former_id = text;
        text = copy_text(text, conversation->former_id);
    }
    struct bytes list = conversation->people;
    struct bytes person;
    if (!channel->is_private && account_list_next(&list, &person)) {
        channel->creator_id = text;
        (void)copy_text(text, person);
    }
    while (channel->is_private && channel->n_member_ids < CONVERSATION_DIRECT_MAX &&
           account_list_next(&list, &person)) {
        people[channel->n_member_ids++] = text;
        text = copy_text(text, person);
    }
    row->bytes += size;
    return 0;
}

static Raftogram__V1__ChannelPolicy__Rule rule_of(uint64_t rules, enum policy_rule rule)
{
    return (rules & rule) != 0 ? RAFTOGRAM__V1__CHANNEL_POLICY__RULE__RESTRICTED
                               : RAFTOGRAM__V1__CHANNEL_POLICY__RULE__ANYONE;
}

static int fill_policy(const struct conversation *conversation, struct channel_row *row)
{
    row->posters =
        (char **)malloc(CONVERSATION_POSTERS_MAX * sizeof(char *) + conversation->posters.size);
    if (row->posters == NULL) {
        return ERR_NOMEM;
    }
    Raftogram__V1__ChannelPolicy *policy = row->channel.policy = &row->policy;
    row->channel.rules_case = RAFTOGRAM__V1__CHANNEL__RULES_POLICY;
    raftogram__v1__channel_policy__init(policy);
    policy->posting = rule_of(conversation->rules, RULE_POSTING);
    policy->replying = rule_of(conversation->rules, RULE_REPLYING);
    policy->mentioning_everyone = rule_of(conversation->rules, RULE_EVERYONE);
    policy->curating = rule_of(conversation->rules, RULE_CURATING);
    policy->poster_ids = row->posters;
    char *text = (char *)&row->posters[CONVERSATION_POSTERS_MAX];
    struct bytes list = conversation->posters;
    for (struct bytes id;
         policy->n_poster_ids < CONVERSATION_POSTERS_MAX && account_list_next(&list, &id);) {
        row->posters[policy->n_poster_ids++] = text;
        text = copy_text(text, id);
    }
    row->bytes += CHANNEL_ROW_BYTES + conversation->posters.size + 2 * policy->n_poster_ids;
    return 0;
}

static bool sees_metadata(const struct channel_viewer *viewer)
{
    return viewer != NULL && viewer->view->principal != NULL &&
           !principal_is_guest(viewer->view->principal);
}

static int fill_metadata(struct bytes metadata, struct channel_row *row)
{
    const size_t map_bytes = metadata_map_size(metadata);
    char *space = row->metadata = malloc(map_bytes + metadata.size);
    if (space == NULL) {
        return ERR_NOMEM;
    }
    metadata.data = memcpy(space + map_bytes, metadata.data, metadata.size);
    metadata_map_fill(metadata, space, &row->channel.base);
    row->bytes += metadata.size + row->channel.n_metadata * METADATA_ENTRY_BYTES;
    return 0;
}

static void fill_flags(uint64_t flags, Raftogram__V1__Channel *channel)
{
    channel->is_private = (flags & CONVERSATION_IS_PRIVATE) != 0;
    channel->is_direct = (flags & CONVERSATION_IS_DIRECT) != 0;
    channel->is_default = (flags & CONVERSATION_IS_DEFAULT) != 0;
    channel->is_archived = (flags & CONVERSATION_IS_ARCHIVED) != 0;
    if ((flags & CONVERSATION_HAS_GUESTS) != 0) {
        channel->guests_case = RAFTOGRAM__V1__CHANNEL__GUESTS_HAS_GUESTS;
        channel->has_guests = true;
    }
    if ((flags & CONVERSATION_SHARES_READS) != 0) {
        channel->receipts_case = RAFTOGRAM__V1__CHANNEL__RECEIPTS_SHARES_READS;
        channel->shares_reads = true;
    }
    if ((flags & CONVERSATION_HAS_END_USERS) != 0) {
        channel->end_users_case = RAFTOGRAM__V1__CHANNEL__END_USERS_HAS_END_USERS;
        channel->has_end_users = true;
    }
}

static void fill_caller(const struct channel_info *info, const struct conversation *conversation,
                        const struct channel_viewer *viewer, struct channel_row *row)
{
    Raftogram__V1__Channel *channel = &row->channel;
    struct channel_facts facts = {0};
    struct caller_facts caller =
        channel_access_describe_in(viewer->view, info, conversation, &facts);
    if (channel->policy != NULL && channel_allows(&facts, &caller, CHANNEL_MANAGE)) {
        channel->manager_case = RAFTOGRAM__V1__CHANNEL__MANAGER_IS_MANAGER;
        channel->is_manager = true;
    }
    if (viewer->wants_permissions) {
        if (facts.is_private && !caller.is_owner) {
            adding_describe(viewer->view, &caller);
        }
        channel->n_permissions = channel_list_permissions(&facts, &caller, row->permissions);
        channel->permissions = (char **)unconst((const void *)row->permissions);
        row->bytes += channel->n_permissions * PERMISSION_BYTES;
    }
}

static int fill_row(const struct channel_info *info, struct bytes record,
                    const struct channel_viewer *viewer, struct channel_row *row)
{
    struct conversation conversation;
    int rc = RECORD_DECODE(conversation_record, record, &conversation);
    if (rc != 0) {
        return rc;
    }
    Raftogram__V1__Channel *channel = &row->channel;
    raftogram__v1__channel__init(channel);
    fill_retention(&info->retention, &row->retention);
    channel->channel_id = unconst(channel_plain_id(info));
    channel->name = unconst(info->name);
    channel->last_sequence = info->last_sequence;
    channel->first_sequence = info->first_sequence;
    channel->stored_bytes = info->stored_bytes;
    channel->retention = &row->retention;
    fill_flags(conversation.flags, channel);
    channel->joined_count = (uint32_t)conversation.member_count;
    channel->member_count = channel->is_private ? channel->joined_count : 0;
    row->texts = NULL;
    row->posters = NULL;
    row->metadata = NULL;
    row->bytes = strlen(info->id) + strlen(info->name) + CHANNEL_ROW_BYTES;
    rc = conversation.topic.size + conversation.former_id.size + conversation.people.size > 0
             ? fill_texts(&conversation, row)
             : 0;
    if (viewer != NULL && principal_is_end_user(viewer->view->principal)) {
        conversation.posters = (struct bytes){0}; /* they may be outside the channel */
    }
    rc = rc == 0 && conversation.rules != 0 ? fill_policy(&conversation, row) : rc;
    if (rc == 0 && conversation.metadata.size > 0 && sees_metadata(viewer)) {
        rc = fill_metadata(conversation.metadata, row);
    }
    if (rc != 0) {
        channel_row_finish(row);
    } else if (viewer != NULL && (conversation.rules != 0 || viewer->wants_permissions)) {
        fill_caller(info, &conversation, viewer, row);
    }
    return rc;
}

int channel_row_load(struct chat *chat, const struct channel_info *info,
                     const struct channel_viewer *viewer, struct channel_row *out)
{
    SCOPED(buf) record = {};
    const int rc = chat_find_conversation(chat, info, &record);
    return rc == 0 ? channel_row_load_from(chat, info, buf_bytes(&record), viewer, out) : rc;
}

/* Leaves `out` as it is if there is no call. End users take no part in calls. */
static int find_call_version(struct chat *chat, const struct channel_info *info,
                             const struct channel_viewer *viewer, uint64_t *out)
{
    if (!chat_may_have_calls(chat) ||
        (viewer != NULL && principal_is_end_user(viewer->view->principal))) {
        return 0;
    }
    SCOPED(buf) memory = {};
    struct running_call call;
    const int rc = chat_find_running_call(chat, channel_info_life(info), &memory, &call);
    if (rc == 0) {
        *out = call.version;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int channel_row_load_from(struct chat *chat, const struct channel_info *info, struct bytes record,
                          const struct channel_viewer *viewer, struct channel_row *out)
{
    int64_t last_unix_ms = 0;
    uint64_t call_version = 0;
    int rc = find_call_version(chat, info, viewer, &call_version);
    if (rc == 0 && info->is_direct && info->last_sequence > 0) {
        rc = chat_find_channel_time(chat, bytes_of_text(info->id), &last_unix_ms);
    }
    if (rc == 0) {
        rc = fill_row(info, record, viewer, out);
    }
    if (rc != 0) {
        return rc;
    }
    /* It was made private after `info` was read, so the record may be newer than the caller's
     * access. */
    if (out->channel.is_private && !channel_is_private(info)) {
        channel_row_finish(out);
        return ERR_NOT_FOUND;
    }
    if (last_unix_ms != 0) {
        out->channel.activity_case = RAFTOGRAM__V1__CHANNEL__ACTIVITY_LAST_UNIX_MS;
        out->channel.last_unix_ms = last_unix_ms;
    }
    if (call_version != 0) {
        out->channel.call_case = RAFTOGRAM__V1__CHANNEL__CALL_CALL_VERSION;
        out->channel.call_version = call_version;
    }
    return 0;
}

void channel_row_finish(struct channel_row *row)
{
    free((void *)row->posters);
    free(row->texts);
    free(row->metadata);
    row->metadata = NULL;
    row->posters = NULL;
    row->texts = NULL;
}

bool channel_row_of_result(struct work *work, struct channel_info *info, struct channel_row *out)
{
    if (work_refuse_result(work)) {
        return false;
    }
    const struct command_result *result = &work->request.result;
    CHECK(result->channel_id.size < sizeof(info->id));
    CHECK(result->name.size < sizeof(info->name));
    copy_text(info->id, result->channel_id);
    copy_text(info->name, result->name);
    info->last_sequence = result->channel.last_sequence;
    info->first_sequence = result->channel.first_sequence;
    info->stored_bytes = result->channel.stored_bytes;
    info->retention = result->channel.retention;
    info->is_member = false;
    info->created_index = UINT64_MAX; /* a result has no life: no account is newer than this */
    struct access_view view;
    (void)access_open_view(work->dispatch, &work->call->caller, AUTH_READ, &view);
    const int rc = fill_row(info, result->items, &(struct channel_viewer){.view = &view}, out);
    access_close_view(&view);
    if (rc != 0) {
        work->request.outcome = NODE_COMMIT_UNKNOWN;
        work_finish_with_outcome(work);
        return false;
    }
    return true;
}

void channel_row_respond(struct work *work)
{
    struct channel_info info;
    SCOPED(channel_row) row = {};
    if (channel_row_of_result(work, &info, &row)) {
        Raftogram__V1__ChannelResponse response = RAFTOGRAM__V1__CHANNEL_RESPONSE__INIT;
        response.channel = &row.channel;
        dispatch_finish_work(work, &response.base);
    }
}

/* ---- unread messages ---- */

/* Only the start moves: the end is as far as a member is known to have been one. */
static int follow_trim(struct chat *chat, struct channel_info *info)
{
    struct channel_info now;
    int rc = chat_find_channel(chat, bytes_of_text(info->id), &now);
    if (rc == 0 && now.created_index != info->created_index) {
        rc = ERR_NOT_FOUND;
    }
    if (rc == 0) {
        info->first_sequence = now.first_sequence <= info->last_sequence ? now.first_sequence
                                                                         : info->last_sequence + 1;
    }
    return rc;
}

/* Counts only what has come since the tally, unless that changes what the tally covers. */
static int count(struct dispatch *dispatch, const struct channel_info *info, uint64_t mark,
                 struct unread_reader reader, struct unread_tally *tally,
                 struct unread_progress *progress, size_t *budget, struct unread_counts *out)
{
    struct unread *unread = dispatch->core->unread;
    const uint64_t first = mark < info->first_sequence ? info->first_sequence : mark + 1;
    const struct unread_tally now = {
        channel_info_life(info), first, chat_applied(dispatch->chat), reader.has_account, {0}};
    bool goes_on = tally->life == now.life && !unread_is_outdated(unread, tally->index) &&
                   tally->first_sequence == first && tally->has_account == reader.has_account &&
                   tally->counts.last_sequence >= first &&
                   tally->counts.last_sequence <= info->last_sequence;
    int rc = goes_on ? unread_count(unread, info, tally->counts.last_sequence, reader, progress,
                                    budget, out)
                     : 0;
    if (rc == 0 && goes_on && out->changed_sequence < first) {
        out->messages += tally->counts.messages;
        out->mentions += tally->counts.mentions;
    } else if (rc == 0) {
        *tally = (struct unread_tally){0};
        rc = unread_count(unread, info, mark, reader, progress, budget, out);
    }
    if (rc == 0) {
        *tally = now;
        tally->counts = *out;
    }
    return rc;
}

int unread_row_load(struct dispatch *dispatch, struct channel_info *info,
                    const struct chat_reader *reader, const struct reader_state *known,
                    struct unread_tally *tally, struct unread_progress *progress, size_t *budget,
                    Raftogram__V1__UnreadRow *out)
{
    struct reader_state state = known != NULL ? *known : (struct reader_state){0};
    struct unread_tally none = {0};
    struct unread_counts unread = {.last_sequence = info->last_sequence};
    int rc = known != NULL ? 0 : chat_find_reader_state(dispatch->chat, info, reader, &state);
    while (rc == 0 && budget != NULL) {
        rc = count(dispatch, info, state.mark,
                   (struct unread_reader){reader->id, reader->has_account},
                   tally != NULL ? tally : &none, progress, budget, &unread);
        if (rc != ERR_TRIMMED) {
            break;
        }
        rc = follow_trim(dispatch->chat, info);
    }
    /* A holder of `access` sees a private channel as nobody in particular. */
    if (rc == 0 && channel_is_private(info) && !info->is_member) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(reader->id, subject);
        state.is_joined = chat_find_membership(dispatch->chat, subject,
                                               bytes_of_text(channel_plain_id(info))) == 0;
    }
    if (rc != 0) {
        return rc;
    }
    raftogram__v1__unread_row__init(out);
    out->channel_id = unconst(channel_plain_id(info));
    out->read_sequence = state.mark;
    out->is_joined = state.is_joined;
    out->notify = (Raftogram__V1__SetChannelSettingsRequest__Notify)state.notify;
    out->last_sequence = unread.last_sequence;
    out->unread = unread.messages;
    out->mentions = info->is_direct ? unread.messages : unread.mentions;
    if (out->mentions > 0) {
        out->mentioned_case = RAFTOGRAM__V1__UNREAD_ROW__MENTIONED_MENTIONS;
    }
    return 0;
}
