#include "slack/send.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/proto_builder.h"
#include "base/random.h"
#include "base/unconst.h"
#include "services/blocks/blocks.h"
#include "slack/images.h"
#include "slack/layouts.h"

struct sending {
    struct slack_send send;
    slack_step *next;
    const char *channel_id; /* of the latest attempt */
    bool is_read;
    const char *error; /* of the content */
    bool keeps_layout;
    uint64_t replaced_sequence; /* the version from which an edit retains parts; 0: none */
    struct slack_layout layout;
    struct slack_images images;
    char *uploads[SLACK_IMAGES_MAX]; /* those images that the message attaches */
    size_t upload_count;
};

static void finish_sending(void *state)
{
    slack_layout_finish(&((struct sending *)state)->layout);
}

static const struct slack_state_kind sending_kind =
    SLACK_STATE_KIND(struct sending, finish_sending);

void slack_new_message_id(char out[SLACK_MESSAGE_ID_BYTES])
{
    uint8_t unique[(SLACK_MESSAGE_ID_BYTES - sizeof("slack-")) / 2];
    random_bytes(unique, sizeof(unique));
    memcpy(out, "slack-", sizeof("slack-"));
    (void)hex_write(unique, sizeof(unique), out + strlen(out));
    out[SLACK_MESSAGE_ID_BYTES - 1] = '\0';
}

bool slack_lacks_attachments(const Raftogram__V1__StoredMessage *message)
{
    return bytes_has_prefix(bytes_of_text(message->client_message_id), bytes_of_text("slack-"));
}

bool slack_has_flat_attachments(const Raftogram__V1__StoredMessage *message)
{
    return bytes_has_prefix(bytes_of_text(message->client_message_id), bytes_of_text("slack+"));
}

bool slack_is_private_answer(const Raftogram__V1__StoredMessage *message)
{
    const struct bytes id = bytes_of_text(message->client_message_id);
    const bool is_random =
        id.size == SLACK_MESSAGE_ID_BYTES - 1 &&
        (slack_lacks_attachments(message) || slack_has_flat_attachments(message));
    const bool is_ours = is_random || bytes_has_prefix(id, bytes_of_text(SLACK_ACK_ID_PREFIX "pv"));
    return message->subject_case == RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_ABOUT_CHANNEL_ID ||
           (is_ours && message->client_message_id[id.size - 1] == SLACK_PRIVATE_MARK);
}

const char *slack_sent_channel_id(struct slack_call *call)
{
    const struct sending *sending = slack_state(call, &sending_kind);
    return sending->channel_id;
}

json_t *slack_sent_members(struct slack_call *call)
{
    const struct sending *sending = slack_state(call, &sending_kind);
    return sending->layout.members;
}

static void submit(struct slack_call *call, const char *channel_id, const char *about_channel_id)
{
    struct sending *sending = slack_state(call, &sending_kind);
    const struct slack_send *send = &sending->send;
    char id[SLACK_MESSAGE_ID_BYTES];
    slack_new_message_id(id);
    if (json_array_size(slack_json(call, "attachments")) > 0 && sending->layout.members == NULL) {
        id[strlen("slack")] = '+'; /* see slack_lacks_attachments() */
    }
    sending->channel_id = channel_id;
    if (send->only_for != NULL || send->is_private) {
        id[strlen(id) - 1] = SLACK_PRIVATE_MARK;
    }

    Raftogram__V1__SendMessageRequest request = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    if (send->kind != RAFTOGRAM__V1__MESSAGE_KIND__DELETE) {
        slack_layout_fill(&sending->layout, &request);
    }
    request.channel_id = unconst(channel_id);
    request.about_channel_id = unconst(about_channel_id);
    request.client_message_id =
        send->client_message_id != NULL ? unconst(send->client_message_id) : id;
    request.kind = send->kind;
    request.replaced_sequence = sending->replaced_sequence;
    request.file_ids = send->file_count > 0 ? send->file_ids : sending->uploads;
    request.n_file_ids = send->file_count > 0 ? send->file_count : sending->upload_count;
    if (about_channel_id[0] != '\0') {
        request.about_thread_sequence = send->target_sequence;
    } else {
        request.target_sequence = send->target_sequence;
        request.in_thread =
            send->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE && send->target_sequence != 0;
        request.also_in_channel = request.in_thread && send->is_broadcast;
    }
    call->may_fail = send->may_fail;
    if (send->send_unix_ms != 0) {
        Raftogram__V1__ScheduleMessageRequest later = RAFTOGRAM__V1__SCHEDULE_MESSAGE_REQUEST__INIT;
        later.message = &request;
        later.send_unix_ms = send->send_unix_ms;
        slack_request(call, DISPATCH_SCHEDULE_MESSAGE, &later.base, sending->next);
        return;
    }
    slack_request(call, DISPATCH_SEND_MESSAGE, &request.base, sending->next);
}

/* In the direct channel itself, an ordinary message is as private. */
static void on_direct(struct slack_call *call)
{
    const struct sending *sending = slack_state(call, &sending_kind);
    const Raftogram__V1__OpenDirectResponse *opened = call->exchange.response;
    if (opened == NULL) {
        sending->next(call);
        return;
    }
    const char *direct_id = slack_copy(call, bytes_of_text(opened->channel->channel_id));
    const char *about_id = sending->send.channel_id;
    submit(call, direct_id, strcmp(direct_id, about_id) != 0 ? about_id : "");
}

static void address(struct slack_call *call)
{
    const struct sending *sending = slack_state(call, &sending_kind);
    if (sending->send.only_for == NULL) {
        submit(call, sending->send.channel_id, "");
        return;
    }
    Raftogram__V1__OpenDirectRequest request = RAFTOGRAM__V1__OPEN_DIRECT_REQUEST__INIT;
    char *user_id = unconst(sending->send.only_for);
    request.user_ids = &user_id;
    request.n_user_ids = 1;
    call->may_fail = sending->send.may_fail;
    slack_request(call, DISPATCH_OPEN_DIRECT, &request.base, on_direct);
}

static void read_content(struct slack_call *call)
{
    struct sending *sending = slack_state(call, &sending_kind);
    const struct slack_send *send = &sending->send;
    SCOPED_PROTO ProtobufCMessage *found = NULL;
    int rc = 0;
    if (sending->keeps_layout && send->retains) {
        rc = blocks_read_own(call->session->host->dispatch, &call->session->caller,
                             send->channel_id, send->target_sequence, &found);
    }
    const Raftogram__V1__StoredMessage *previous = (const void *)found;
    sending->replaced_sequence = previous != NULL ? previous->sequence : 0;
    if (!sending->keeps_layout || rc == ERR_ACCESS) {
        sending->error = slack_content_read(&sending->layout.content, call->arguments);
    } else if (rc == 0 || rc == ERR_NOT_FOUND) {
        sending->error = slack_layout_read(&sending->layout, call->arguments, previous);
    } else {
        sending->error = "internal_error";
    }
    if (send->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE && send->file_count == 0) {
        slack_images_find(json_object_get(sending->layout.members, "blocks"), &sending->images);
        slack_images_find(json_object_get(sending->layout.members, "attachments"),
                          &sending->images);
    }
}

/* Apps upload an image without a channel. Only a message that attaches it lets others see it. */
static void find_uploads(struct slack_call *call)
{
    struct sending *sending = slack_state(call, &sending_kind);
    sending->upload_count = 0;
    for (size_t i = 0; i < sending->images.count; i++) {
        char *id = sending->images.ids[i];
        if (blocks_may_attach(call->session->host->dispatch, &call->session->caller, id)) {
            sending->uploads[sending->upload_count++] = id;
        }
    }
}

static void warn_of(struct slack_call *call, const char *warning)
{
    const char *name = warning + strlen("ignored_");
    const json_t *value = slack_json(call, name);
    if (json_string_length(value) + json_array_size(value) + json_object_size(value) > 0 &&
        json_object_get(slack_sent_members(call), name) == NULL) {
        slack_warn(call, warning);
    }
}

/* Of Slack's arguments that would change the message there. */
static void warn_of_arguments(struct slack_call *call, const struct slack_send *send)
{
    warn_of(call, "ignored_username");
    warn_of(call, "ignored_icon_emoji");
    warn_of(call, "ignored_icon_url");
    warn_of(call, "ignored_metadata");
    warn_of(call, "ignored_file_ids");
    if (send->only_for != NULL && send->target_sequence == 0) {
        warn_of(call, "ignored_thread_ts");
    }
    if (send->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT &&
        slack_flag(call, "reply_broadcast", false)) {
        slack_warn(call, "ignored_reply_broadcast");
    }
}

static void on_content(struct slack_call *call)
{
    struct sending *sending = slack_state(call, &sending_kind);
    if (sending->error != NULL &&
        (sending->send.file_count == 0 || strcmp(sending->error, "no_text") != 0)) {
        slack_fail(call, sending->error, NULL);
        return;
    }
    if (!sending->is_read) {
        /* The exchange keeps a copy. */
        slack_charge(
            call, 2 * (sending->layout.content.text.capacity + sending->layout.encoded.capacity));
    }
    sending->is_read = true;
    if (sending->layout.is_flattened) {
        slack_warn(call, "blocks_stored_as_text");
    }
    for (size_t i = 0; i < json_array_size(sending->layout.content.warnings); i++) {
        slack_warn(call, json_string_value(json_array_get(sending->layout.content.warnings, i)));
    }
    warn_of_arguments(call, &sending->send);
    if (sending->images.count == 0) {
        address(call);
        return;
    }
    call->is_large = true; /* it reads the store */
    slack_work(call, find_uploads, address);
}

void slack_send(struct slack_call *call, const struct slack_send *send, slack_step *next)
{
    struct sending *sending = slack_state(call, &sending_kind);
    sending->send = *send;
    sending->next = next;
    if ((sending->is_read && !send->retains) || send->kind == RAFTOGRAM__V1__MESSAGE_KIND__DELETE) {
        address(call);
    } else {
        slack_layout_finish(&sending->layout);
        sending->keeps_layout =
            blocks_are_kept(call->session->host->dispatch, &call->session->caller);
        call->is_large |= sending->keeps_layout && send->retains; /* it reads the store */
        slack_work(call, read_content, on_content);
    }
}
