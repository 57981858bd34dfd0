/* raftogram.v1.Messenger: the life of channels. */
#include "base/check.h"
#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "chat/make_private/move_queries.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/access/trail.h"
#include "dispatch/handler.h"
#include "dispatch/response_memory.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "services/channels/channel_filter.h"
#include "services/channels/channel_query.h"

#include <stdlib.h>
#include <string.h>

/* ---- CreateChannel ---- */

/* Clients create the channels that they need at every start, which must cost nothing. */
static bool take_channel(struct work *work, struct bytes id)
{
    struct channel_info channel;
    return work->dispatch->options.per_client.channels_per_day == 0 ||
           (id.size > 0 && chat_find_kept_channel(work->dispatch->chat, id, &channel) == 0) ||
           work_take_channel(work);
}

/* A node that does not know of the move yet tries again after the refusal. */
static void claim_former_id(struct work *work, struct command *command)
{
    struct chat *chat = work->dispatch->chat;
    struct private_id moved;
    if (!claims_allow_former_id(sender_claims_on(work, command->channel_id))) {
        return;
    }
    if (chat_find_move(chat, command->channel_id, &moved) == 0) {
        claims_write_former_id(command);
    } else {
        work->may_lack_claims = true;
    }
}

static bool create_channel_prepare(struct work *work)
{
    const Raftogram__V1__CreateChannelRequest *request = (const void *)work->call->request;
    const struct principal *caller = work->call->caller.principal;
    struct command command = {
        .kind = COMMAND_CREATE_CHANNEL,
        .sender_id = bytes_of_text(caller != NULL ? caller->subject : ""),
        .channel_id = bytes_of_text(request->channel_id),
        .name = bytes_of_text(request->name),
        .has_retention = request->retention != NULL,
        .retention = channel_retention_of(request->retention),
    };
    claim_former_id(work, &command);
    return work_refuse_command(work, &command) && work_prepare_command(work, &command) &&
           take_channel(work, command.channel_id);
}

static void copy_text(char *out, size_t out_size, struct bytes text)
{
    CHECK(text.size < out_size);
    if (text.size > 0) {
        memcpy(out, text.data, text.size);
    }
    out[text.size] = '\0';
}

static void create_channel_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    Raftogram__V1__CreateChannelResponse response = RAFTOGRAM__V1__CREATE_CHANNEL_RESPONSE__INIT;
    response.channel_id = arena_text(&work->arena, work->request.result.channel_id);
    response.name = arena_text(&work->arena, work->request.result.name);
    response.created = work->request.result.created;
    dispatch_finish_work(work, &response.base);
}

/* ---- UpdateChannel, PurgeChannel, DeleteChannel ---- */

/* None of them is repeated when its outcome is unknown: the second would take messages, limits or a
 * channel that came meanwhile. */
static bool prepare(struct work *work, const struct command *command)
{
    return work_refuse_command(work, command) && work_prepare_command(work, command);
}

static bool update_channel_prepare(struct work *work)
{
    const Raftogram__V1__UpdateChannelRequest *request = (const void *)work->call->request;
    struct command command = {
        .kind = COMMAND_UPDATE_CHANNEL,
        .channel_id = bytes_of_text(request->channel_id),
        .name = bytes_of_text(request->name),
        .has_retention = request->retention != NULL,
        .retention = channel_retention_of(request->retention),
    };
    return prepare(work, &command);
}

static void update_channel_applied(struct work *work)
{
    struct channel_info info;
    SCOPED(channel_row) row = {};
    if (channel_row_of_result(work, &info, &row)) {
        Raftogram__V1__UpdateChannelResponse response =
            RAFTOGRAM__V1__UPDATE_CHANNEL_RESPONSE__INIT;
        response.channel = &row.channel;
        dispatch_finish_work(work, &response.base);
    }
}

static bool purge_channel_prepare(struct work *work)
{
    const Raftogram__V1__PurgeChannelRequest *request = (const void *)work->call->request;
    const struct command command = {
        .kind = COMMAND_PURGE_CHANNEL,
        .channel_id = bytes_of_text(request->channel_id),
        .sequence = request->up_to_sequence,
    };
    return prepare(work, &command);
}

static bool purge_channel_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_PURGE_CHANNEL &&
           admin_event_of_channel(out, command->channel_id);
}

static void purge_channel_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    Raftogram__V1__PurgeChannelResponse response = RAFTOGRAM__V1__PURGE_CHANNEL_RESPONSE__INIT;
    response.first_sequence = work->request.result.channel.first_sequence;
    dispatch_finish_work(work, &response.base);
}

static bool delete_channel_prepare(struct work *work)
{
    const Raftogram__V1__DeleteChannelRequest *request = (const void *)work->call->request;
    const struct command command = {
        .kind = COMMAND_DELETE_CHANNEL,
        .channel_id = bytes_of_text(request->channel_id),
        .is_from_trash = request->only_from_trash != 0,
    };
    return prepare(work, &command);
}

static bool delete_channel_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_DELETE_CHANNEL &&
           admin_event_of_channel(out, command->channel_id);
}

/* ---- ListChannels ---- */

static bool list_channels_prepare(struct work *work)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    if (strlen(request->after_channel_id) > COMMAND_ID_BYTES_MAX ||
        strlen(request->prefix) > COMMAND_ID_BYTES_MAX ||
        strlen(request->query) > CHANNEL_QUERY_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "after_channel_id, prefix and query are at most 256 bytes");
    }
    if (request->joined_only &&
        (request->reader_id[0] == '\0' || strlen(request->reader_id) > COMMAND_ID_BYTES_MAX)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "joined_only needs a reader_id of at most 256 bytes");
    }
    work->request.kind = NODE_REQUEST_READ;
    return channel_filter_check(work);
}

/* What a query folds before other callers get their turn. */
#define SLICE_BYTES_MAX (16u << 10)

struct channel_rows {
    size_t count; /* of `infos` */
    bool has_more;
    struct channel_query query;
    struct channel_filter filter;
    char after[COMMAND_ID_BYTES_MAX + 1]; /* the last channel that a slice has looked at */
    struct budget *memory;
    struct budget_claim claim; /* of this struct, from the second slice on */
    struct channel_candidates candidates;
    struct channel_info infos[]; /* as many as the request's limit */
};

static size_t rows_bytes(const Raftogram__V1__ListChannelsRequest *request)
{
    return sizeof(struct channel_rows) +
           work_clamp_limit(request->limit) * sizeof(struct channel_info);
}

/* Adds as many rows as fit into a response. */
static int add_rows(struct work *work, const struct channel_viewer *viewer,
                    const struct channel_rows *rows, struct channel_row *loaded,
                    Raftogram__V1__ListChannelsResponse *response)
{
    size_t bytes = 0;
    for (size_t i = 0; i < rows->count; i++) {
        struct channel_row *row = &loaded[response->n_channels];
        int rc = channel_row_load(work->dispatch->chat, &rows->infos[i], viewer, row);
        if (rc == ERR_NOT_FOUND) {
            continue;
        }
        if (rc != 0) {
            return rc;
        }
        bytes += row->bytes;
        if (i > 0 && bytes > PAGE_BYTES_MAX) {
            channel_row_finish(row);
            response->has_more = true;
            break;
        }
        PROTO_ADD_VALUE(&work->arena, response, channels, &row->channel);
    }
    return 0;
}

/* What the caller may know of, before the filter and the query. Close it in every case. */
static int open_visible(struct work *work, struct channel_lister *lister,
                        struct chat_reader *reader)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    channel_lister_open(work->dispatch, &work->call->caller,
                        request->joined_only ? request->reader_id : NULL, lister);
    work->is_privileged = lister->is_privileged && (!request->joined_only || lister->is_for_other);
    if (!request->joined_only) {
        return 0;
    }
    lister->joined_reader = reader;
    return chat_find_reader(work->dispatch->chat, bytes_of_text(request->reader_id),
                            lister->is_limited, reader);
}

static int list_visible(struct work *work)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    struct channel_rows *rows = work->progress;
    struct channel_lister lister;
    struct chat_reader reader;
    int rc = open_visible(work, &lister, &reader);
    if (rc == 0) {
        rc = channel_lister_list(work->dispatch->chat, &lister, bytes_of_text(rows->after),
                                 bytes_of_text(request->prefix), work_clamp_limit(request->limit),
                                 rows->infos, &rows->count, &rows->has_more);
    }
    channel_lister_close(&lister);
    return rc;
}

static int list_candidates(struct work *work)
{
    struct channel_rows *rows = work->progress;
    struct channel_lister lister;
    struct chat_reader reader;
    int rc = open_visible(work, &lister, &reader);
    if (rc == 0) {
        rc = channel_filter_list(&rows->filter, &lister, bytes_of_text(rows->after),
                                 &rows->candidates);
    }
    channel_lister_close(&lister);
    return rc;
}

static void destroy_rows(void *kept)
{
    struct channel_rows *rows = kept;
    if (rows->claim.bytes > 0) {
        budget_release(rows->memory, &rows->claim);
    }
    channel_query_finish(&rows->query);
    free(rows);
}

/* Ends the call. */
static void respond_rows(struct work *work, int rc)
{
    const struct channel_rows *rows = work->progress;
    struct channel_row *loaded = malloc((rows->count + 1) * sizeof(*loaded));
    rc = rc == 0 && loaded == NULL ? ERR_NOMEM : rc;
    Raftogram__V1__ListChannelsResponse response = RAFTOGRAM__V1__LIST_CHANNELS_RESPONSE__INIT;
    response.has_more = rows->has_more;
    struct access_view view;
    (void)access_open_view(work->dispatch, &work->call->caller, AUTH_READ, &view);
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    const struct channel_viewer viewer = {&view, request->with_permissions != 0};
    rc = rc == 0 ? add_rows(work, &viewer, rows, loaded, &response) : rc;
    access_close_view(&view);
    work_respond(work, rc, &response.base);
    for (size_t i = 0; i < response.n_channels; i++) {
        channel_row_finish(&loaded[i]);
    }
    free(loaded);
}

/* Keeps the matches among the next channels. ERR_BUSY: another slice must follow. A response has no
 * cursor but its last channel, so the search goes on until it has one match more than the limit. */
static int search_slice(struct work *work)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    struct channel_rows *rows = work->progress;
    const struct channel_candidates *candidates = &rows->candidates;
    int rc = list_candidates(work);
    size_t folded_bytes = 0;
    for (size_t at = 0; rc == 0 && at < candidates->count; at++) {
        if (folded_bytes >= SLICE_BYTES_MAX) {
            return ERR_BUSY;
        }
        const struct channel_info *info = &candidates->infos[at];
        bool is_match = false;
        rc = channel_filter_match(&rows->filter, info, &is_match);
        if (is_match && !rows->query.is_blank) {
            rc = channel_query_match(&rows->query, work->dispatch->chat, info, &is_match,
                                     &folded_bytes);
        }
        if (is_match && rows->count == work_clamp_limit(request->limit)) {
            rows->has_more = true;
            return 0;
        }
        if (is_match) {
            rows->infos[rows->count++] = *info;
        }
        copy_text(rows->after, sizeof(rows->after), bytes_of_text(channel_plain_id(info)));
    }
    if (rc != 0 || !candidates->has_more) {
        return rc;
    }
    copy_text(rows->after, sizeof(rows->after), bytes_of_text(candidates->last_id));
    return ERR_BUSY;
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct channel_rows *rows = work->progress;
    const size_t bytes = rows_bytes((const void *)work->call->request);
    int rc = search_slice(work);
    if (rc != ERR_BUSY) {
        respond_rows(work, rc);
    } else if (rows->claim.bytes > 0 || response_memory_hold(work->call, bytes, &rows->claim)) {
        work_post(work, run_slice);
    } else {
        dispatch_finish_work(work, NULL);
    }
}

/* False: the call has been ended. */
static bool may_name_member(struct work *work)
{
    struct dispatch_call *call = work->call;
    if (!access_is_on(work->dispatch) || work_is_granted(work, AUTH_USERS)) {
        return true;
    }
    dispatch_status_set(
        &call->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
        "member_id needs the permission users; joined_only lists your own channels");
    trail_note_refusal(work->dispatch, &call->caller, NULL, call->method->name, bytes_of_text(""),
                       call->status.reason);
    work_finish_denied(work);
    return false;
}

static void list_channels_read(struct work *work)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    if (request->member_id[0] != '\0' && !may_name_member(work)) {
        return;
    }
    struct channel_rows *rows = work->progress = malloc(rows_bytes(request));
    if (rows == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    rows->count = 0;
    rows->has_more = false;
    rows->memory = work->call->memory;
    rows->claim = (struct budget_claim){0};
    work_keep(work, rows, destroy_rows);
    copy_text(rows->after, sizeof(rows->after), bytes_of_text(request->after_channel_id));
    int rc = channel_query_init(&rows->query, bytes_of_text(request->query));
    rc = rc == 0 ? channel_filter_init(&rows->filter, work, !rows->query.is_blank) : rc;
    if (rc != 0) {
        respond_rows(work, rc);
    } else if (rows->query.is_blank && channel_filter_is_empty(request)) {
        respond_rows(work, list_visible(work));
    } else {
        run_slice(&work->job, NULL);
    }
}

static const char owner_only[] =
    "only the owner, or a holder of conversations: [access], may purge a "
    "private channel; a direct channel has no owner";

static bool update_channel_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_UPDATE_CHANNEL && command->has_retention &&
           admin_event_of_channel(out, command->channel_id) && admin_event_defer(out);
}

const struct method_row channel_methods[] = {
    METHOD(CREATE_CHANNEL, "CreateChannel", AUTH_CREATE, METHOD_WRITES | METHOD_AUDITED,
           create_channel_prepare, create_channel_applied, .activity = "Creating a channel",
           .forbidden =
               "this channel id is not available: choose another"), /* said to outsiders too */
    METHOD(LIST_CHANNELS, "ListChannels", AUTH_READ,
           METHOD_LISTS | METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS, list_channels_prepare,
           work_finish_with_outcome, list_channels_read, .action = CHANNEL_SEE),
    METHOD(WATCH_CHANNELS, "WatchChannels", AUTH_READ,
           METHOD_STREAMS | METHOD_LISTS | METHOD_SUBSCRIBES | METHOD_COMPRESSIBLE |
               METHOD_FOR_END_USERS,
           work_refuse_unary, work_finish_with_outcome, .action = CHANNEL_READ),
    METHOD(
        UPDATE_CHANNEL, "UpdateChannel", AUTH_MANAGE | AUTH_CREATE,
        METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE, update_channel_prepare,
        update_channel_applied,
        .forbidden = "only the owner, or a holder of conversations: [access], may update a private "
                     "channel; a public one needs manage, but its creator may rename it",
        .action = CHANNEL_RENAME, .event = update_channel_event, .activity = "Changing a channel"),
    METHOD(PURGE_CHANNEL, "PurgeChannel", AUTH_MODERATE,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE | METHOD_IRREVERSIBLE,
           purge_channel_prepare, purge_channel_applied, .event = purge_channel_event,
           .forbidden = owner_only, .action = CHANNEL_PURGE, .activity = "Removing messages"),
    METHOD(DELETE_CHANNEL, "DeleteChannel", AUTH_MANAGE,
           METHOD_WRITES | METHOD_AUDITED | METHOD_NO_ALLOWANCE | METHOD_IRREVERSIBLE,
           delete_channel_prepare, work_respond_empty, .event = delete_channel_event,
           .forbidden =
               "only the owner, or a holder of conversations: [manage] or [access], may delete a "
               "private channel; a direct channel has no owner",
           .action = CHANNEL_DELETE, .activity = "Deleting a channel"),
    {0},
};
