/* files.*. An upload has no channel until files.completeUploadExternal attaches it to a message.
 *
 * Slack's clients learn a file's id before they upload it, so the ticket has the id. It can be
 * posted twice. Each command of such an upload therefore has a random `attempt`, which keeps the
 * chunks of two uploads from mixing. */
#include "services/files/files.h"
#include "base/hex.h"
#include "base/random.h"
#include "raftogram/v1/apps.pb-c.h"
#include "slack/call.h"
#include "slack/objects.h"
#include "slack/place.h"
#include "slack/send.h"
#include "slack/tickets.h"

#include <stdio.h>

#define FILES_MAX 10 /* of a message */

struct files {
    struct slack_call *call;
    struct slack_tickets tickets;
    struct ticket ticket;
    struct slack_place place;
    char *ids[FILES_MAX];
    size_t count;
    json_t *described; /* the result's list */
};

static void finish(void *state)
{
    slack_place_finish(&((struct files *)state)->place);
}

static const struct slack_state_kind files_kind = SLACK_STATE_KIND(struct files, finish);

/* ---- files.getUploadURLExternal ---- */

static void on_signed(struct slack_tickets *tickets)
{
    struct files *files = CONTAINER_OF(tickets, struct files, tickets);
    struct slack_call *call = files->call;
    const struct ticket_upload *upload = &files->ticket.upload;
    call->exchange.status = tickets->status;
    if (tickets->status.code != DISPATCH_OK) {
        slack_fail_status(call);
        return;
    }
    struct buf url = {0};
    char id[2 * sizeof(upload->file_id) + 1];
    hex_write(upload->file_id, sizeof(upload->file_id), id);
    files->ticket.expires_ms = tickets->signer.now_ms + TICKET_UPLOAD_MS;
    slack_ticket_append_url(&tickets->signer, &files->ticket, call->base_url, &url);
    (void)slack_put(call, call->result, "upload_url", slack_take_string(&url));
    slack_put_text(call, call->result, "file_id", slack_id('F', id).text);
    slack_ok(call);
}

static void get_upload_url(struct slack_call *call)
{
    struct files *files = slack_state(call, &files_kind);
    struct ticket_upload *upload = &files->ticket.upload;
    const char *name = slack_text(call, "filename");
    const struct dispatch_upload_head head = {.name = bytes_of_text(name),
                                              .size = slack_number(call, "length", 0, UINT64_MAX),
                                              .unbound_id = upload->file_id};
    if (head.size == 0) {
        slack_fail(call, "invalid_arguments",
                   "length must be the file's size in bytes, at least 1");
        return;
    }
    if (!dispatch_upload_check(call->session->host->dispatch, &head, &call->exchange.status)) {
        slack_fail_status(call);
        return;
    }
    files->ticket.purpose = TICKET_UPLOAD;
    random_bytes(upload->file_id, sizeof(upload->file_id));
    upload->size = head.size;
    (void)snprintf(upload->name, sizeof(upload->name), "%s", name);
    files->call = call;
    files->tickets.done = on_signed;
    slack_tickets_sign(&files->tickets, call->session);
}

/* ---- files.info ---- */

/* Returns our id, or NULL once the call has failed. */
static char *read_file_id(struct slack_call *call, const char *text)
{
    char id[LOOKUP_ID_BYTES_MAX + 1];
    if (!slack_read_id(bytes_of_text(text), "F", id)) {
        slack_fail(call, "file_not_found", NULL);
        return NULL;
    }
    return (char *)slack_copy(call, bytes_of_text(id));
}

/* A download from past the end has only the description. */
static void describe(struct slack_call *call, char *id, slack_step *next)
{
    Raftogram__V1__DownloadFileRequest request = RAFTOGRAM__V1__DOWNLOAD_FILE_REQUEST__INIT;
    request.file_id = id;
    request.offset = UINT64_MAX;
    slack_request(call, DISPATCH_DOWNLOAD_FILE, &request.base, next);
}

static json_t *description(const struct slack_call *call)
{
    const Raftogram__V1__DownloadFileResponse *response = call->exchange.response;
    return slack_file_json(response->file, NULL, call->base_url);
}

static json_t *shares_json(const Raftogram__V1__FindChannelNameResponse *found)
{
    if (found->channel == NULL) {
        return json_object();
    }
    return json_pack("{s:{s:[{s:s, s:s}]}}", found->channel->is_private ? "private" : "public",
                     slack_channel_id(found->channel).text, "ts",
                     slack_ts(found->ts_offset, found->unix_ms, found->sequence).text, "team_id",
                     SLACK_TEAM_ID);
}

static void on_shares(struct slack_call *call)
{
    (void)slack_put(call, json_object_get(call->result, "file"), "shares",
                    shares_json(call->exchange.response));
    slack_ok(call);
}

static void on_info(struct slack_call *call)
{
    const Raftogram__V1__DownloadFileResponse *response = call->exchange.response;
    Raftogram__V1__FindChannelNameRequest find = RAFTOGRAM__V1__FIND_CHANNEL_NAME_REQUEST__INIT;
    find.file_id = response->file->file_id;
    (void)slack_put(call, call->result, "file", description(call));
    (void)slack_put(call, call->result, "comments", json_array());
    slack_put_cursor(call, "");
    slack_request(call, DISPATCH_FIND_CHANNEL_NAME, &find.base, on_shares);
}

static void info(struct slack_call *call)
{
    char *id = read_file_id(call, slack_text(call, "file"));
    if (id != NULL) {
        describe(call, id, on_info);
    }
}

/* ---- files.completeUploadExternal ---- */

static void share(struct slack_call *call)
{
    struct files *files = slack_state(call, &files_kind);
    const Raftogram__V1__StoredMessage *target = files->place.message;
    const char *comment = slack_text(call, "initial_comment");
    if (comment[0] != '\0') { /* Slack then ignores the blocks */
        slack_put_text(call, call->arguments, "text", comment);
        (void)json_object_del(call->arguments, "blocks");
    }
    /* The id makes a repeated call harmless. */
    const struct slack_send send = {.kind = RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE,
                                    .channel_id = files->place.channel->channel_id,
                                    .target_sequence = target != NULL ? target->sequence : 0,
                                    .client_message_id = files->ids[0],
                                    .file_ids = files->ids,
                                    .file_count = files->count};
    slack_send(call, &send, slack_ok);
}

static void find_thread(struct slack_call *call)
{
    struct files *files = slack_state(call, &files_kind);
    if (slack_text(call, "thread_ts")[0] == '\0') {
        share(call);
    } else {
        slack_find_root(slack_then(call, share), &files->place, slack_text(call, "thread_ts"));
    }
}

static void find_channel(struct slack_call *call)
{
    struct files *files = slack_state(call, &files_kind);
    const json_t *channels = slack_list(call, "channels");
    const char *channel = slack_text(call, "channel_id");
    const char *listed = json_string_value(json_array_get(channels, 0));
    channel = channel[0] == '\0' && listed != NULL ? listed : channel;
    if (json_array_size(channels) > 1 || (listed != NULL && strcmp(listed, channel) != 0)) {
        slack_fail(call, "invalid_arguments",
                   "a file is shared in one channel: upload it for each");
    } else if (channel[0] == '\0') {
        slack_ok(call);
    } else {
        slack_find_destination(slack_then(call, find_thread), &files->place, channel);
    }
}

static void on_described(struct slack_call *call)
{
    struct files *files = slack_state(call, &files_kind);
    const size_t position = json_array_size(files->described);
    json_t *title = json_object_get(json_array_get(slack_json(call, "files"), position), "title");
    json_t *file = slack_append(call, files->described, description(call));
    if (json_string_length(title) > 0 && !json_equal(title, json_object_get(file, "title"))) {
        slack_warn(call, "ignored_title");
        (void)slack_put(call, file, "title", json_incref(title));
    }
    if (position + 1 < files->count) {
        describe(call, files->ids[position + 1], on_described);
    } else {
        find_channel(call);
    }
}

static void complete_upload(struct slack_call *call)
{
    struct files *files = slack_state(call, &files_kind);
    const json_t *list = slack_json(call, "files");
    files->count = json_array_size(list);
    for (size_t i = 0; i < files->count && i < FILES_MAX; i++) {
        const char *id = json_string_value(json_object_get(json_array_get(list, i), "id"));
        if (id == NULL) {
            files->count = 0;
            break;
        }
        files->ids[i] = read_file_id(call, id);
        if (files->ids[i] == NULL) {
            return;
        }
    }
    if (files->count == 0 || files->count > FILES_MAX) {
        slack_fail(call, "invalid_arguments", "files must be a list of 1 to 10 objects with an id");
        return;
    }
    files->described = slack_put(call, call->result, "files", json_array());
    describe(call, files->ids[0], on_described);
}

static const struct slack_error complete_errors[] = {{"TARGET_NOT_FOUND", "thread_not_found"}, {0}};

const struct slack_method slack_files_methods[] = {
    {.name = "files.completeUploadExternal",
     .start = complete_upload,
     .required = {"files"},
     .errors = complete_errors},
    {.name = "files.getUploadURLExternal",
     .start = get_upload_url,
     .required = {"filename", "length"}},
    {.name = "files.info", .start = info, .required = {"file"}},
    {0},
};
