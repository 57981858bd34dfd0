/* raftogram.v1.Messenger: the life of channels. */
#include "base/check.h"
#include "base/errors.h"
#include "dispatch/dispatch_internal.h"

#include <stdlib.h>
#include <string.h>

static struct store_retention retention_of(const Raftogram__V1__Retention *retention)
{
    if (retention == NULL) {
        return (struct store_retention){0};
    }
    return (struct store_retention){
        .max_messages = retention->max_messages,
        .max_bytes = retention->max_bytes,
        .max_age_ms = retention->max_age_ms,
        .dedupe_window_ms = retention->dedupe_window_ms,
        .expire_newest = retention->expire_newest != 0,
    };
}

static void fill_retention(const struct store_retention *retention, Raftogram__V1__Retention *out)
{
    raftogram__v1__retention__init(out);
    out->max_messages = retention->max_messages;
    out->max_bytes = retention->max_bytes;
    out->max_age_ms = retention->max_age_ms;
    out->dedupe_window_ms = retention->dedupe_window_ms;
    out->expire_newest = retention->expire_newest != 0;
}

/* ---- CreateChannel ---- */

static bool create_channel_prepare(struct work *work)
{
    const Raftogram__V1__CreateChannelRequest *request = (const void *)work->call->request;
    struct command command = {
        .kind = COMMAND_CREATE_CHANNEL,
        .channel_id = bytes_of_text(request->channel_id),
        .name = bytes_of_text(request->name),
        .has_retention = request->retention != NULL,
        .retention = retention_of(request->retention),
    };
    return work_refuse_command(work, &command) && work_prepare_command(work, &command);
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
    char id[COMMAND_ID_BYTES_MAX + 1];
    char name[COMMAND_NAME_BYTES_MAX + 1];
    copy_text(id, sizeof(id), work->request.result.channel_id);
    copy_text(name, sizeof(name), work->request.result.name);
    Raftogram__V1__CreateChannelResponse response = RAFTOGRAM__V1__CREATE_CHANNEL_RESPONSE__INIT;
    response.channel_id = id;
    response.name = name;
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
    const struct command command = {
        .kind = COMMAND_UPDATE_CHANNEL,
        .channel_id = bytes_of_text(request->channel_id),
        .name = bytes_of_text(request->name),
        .has_retention = request->retention != NULL,
        .retention = retention_of(request->retention),
    };
    return prepare(work, &command);
}

static void update_channel_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    const struct command_result *result = &work->request.result;
    char id[COMMAND_ID_BYTES_MAX + 1];
    char name[COMMAND_NAME_BYTES_MAX + 1];
    copy_text(id, sizeof(id), result->channel_id);
    copy_text(name, sizeof(name), result->name);
    Raftogram__V1__Retention retention;
    fill_retention(&result->channel.retention, &retention);
    Raftogram__V1__Channel channel = RAFTOGRAM__V1__CHANNEL__INIT;
    channel.channel_id = id;
    channel.name = name;
    channel.last_sequence = result->channel.last_sequence;
    channel.first_sequence = result->channel.first_sequence;
    channel.stored_bytes = result->channel.stored_bytes;
    channel.retention = &retention;
    Raftogram__V1__UpdateChannelResponse response = RAFTOGRAM__V1__UPDATE_CHANNEL_RESPONSE__INIT;
    response.channel = &channel;
    dispatch_finish_work(work, &response.base);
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
    };
    return prepare(work, &command);
}

static void delete_channel_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    Raftogram__V1__DeleteChannelResponse response = RAFTOGRAM__V1__DELETE_CHANNEL_RESPONSE__INIT;
    dispatch_finish_work(work, &response.base);
}

/* ---- ListChannels ---- */

static bool list_channels_prepare(struct work *work)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    if (strlen(request->after_channel_id) > COMMAND_ID_BYTES_MAX ||
        strlen(request->prefix) > COMMAND_ID_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "after_channel_id and prefix are at most 256 bytes");
    }
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

#define CHANNEL_ROW_BYTES 100 /* of a Channel, besides its texts */

struct channel_rows {
    struct channel_info infos[PAGE_LIMIT_MAX];
    Raftogram__V1__Channel rows[PAGE_LIMIT_MAX];
    Raftogram__V1__Retention retentions[PAGE_LIMIT_MAX];
    Raftogram__V1__Channel *list[PAGE_LIMIT_MAX];
};

static void list_channels_read(struct work *work)
{
    const Raftogram__V1__ListChannelsRequest *request = (const void *)work->call->request;
    struct channel_rows *rows = malloc(sizeof(*rows));
    if (rows == NULL) {
        work_finish_with_error(work, ERR_NOMEM);
        return;
    }
    size_t count = 0;
    size_t bytes = 0;
    bool has_more = false;
    int rc = dispatch_list_channels(
        work, bytes_of_text(request->after_channel_id), bytes_of_text(request->prefix),
        work_clamp_limit(request->limit), rows->infos, &count, &has_more);
    if (rc != 0) {
        free(rows);
        work_finish_with_error(work, rc);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        struct channel_info *info = &rows->infos[i];
        bytes += strlen(info->id) + strlen(info->name) + CHANNEL_ROW_BYTES;
        if (i > 0 && bytes > PAGE_BYTES_MAX) {
            count = i;
            has_more = true;
            break;
        }
        raftogram__v1__channel__init(&rows->rows[i]);
        rows->rows[i].channel_id = info->id;
        rows->rows[i].name = info->name;
        rows->rows[i].last_sequence = info->last_sequence;
        rows->rows[i].first_sequence = info->first_sequence;
        rows->rows[i].stored_bytes = info->stored_bytes;
        fill_retention(&info->retention, &rows->retentions[i]);
        rows->rows[i].retention = &rows->retentions[i];
        rows->list[i] = &rows->rows[i];
    }
    Raftogram__V1__ListChannelsResponse response = RAFTOGRAM__V1__LIST_CHANNELS_RESPONSE__INIT;
    response.n_channels = count;
    response.channels = rows->list;
    response.has_more = has_more;
    dispatch_finish_work(work, &response.base);
    free(rows);
}

const struct method_handler dispatch_handle_create_channel = {create_channel_prepare,
                                                              create_channel_applied, NULL};
const struct method_handler dispatch_handle_list_channels = {
    list_channels_prepare, work_finish_with_outcome, list_channels_read};
const struct method_handler dispatch_handle_update_channel = {update_channel_prepare,
                                                              update_channel_applied, NULL};
const struct method_handler dispatch_handle_purge_channel = {purge_channel_prepare,
                                                             purge_channel_applied, NULL};
const struct method_handler dispatch_handle_delete_channel = {delete_channel_prepare,
                                                              delete_channel_applied, NULL};
