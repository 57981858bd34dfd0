/* The formats JSON and SLACK, and their signature. */
#include "services/hooks/hook_request.h"

#include "auth/hmac.h"
#include "base/base64.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/text_file.h"
#include "chat/files/file.h"
#include "chat/scheduled/reminder.h"
#include "chat/streams/stream.h"
#include "dispatch/handler.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdio.h>

#define ID_HEADER "webhook-id: "

bool hook_request_is_wanted(uint64_t kind, const struct message *message)
{
    if (message_is_imported(message)) {
        return false;
    }
    /* Slack rejects a blank text, as does an incoming hook. */
    return kind != HOOK_SLACK ||
           (stream_is_whole_message(message) && !message->is_from_hook && !message->is_deleted &&
            (text_trim(message_payload(message)).size > 0 || message->files_size > 0));
}

static void append_json(const struct hook_attempt *attempt, struct buf *out)
{
    struct stored_messages *messages = stored_messages_create(attempt->page);
    SCOPED(buf) array = {};
    if (messages != NULL) {
        dispatch_messages_json(messages->list, 1, true, &array);
    }
    if (messages == NULL || buf_failed(&array)) {
        out->failed = true;
    } else {
        buf_printf(
            out, "{\"type\":\"message\",\"clusterId\":\"%s\",\"channelId\":", attempt->cluster_id);
        json_append_string(out, bytes_of_text(attempt->channel_id));
        buf_append_text(out, ",\"message\":");
        buf_append(out, (const char *)array.data + 1, array.size - 2);
        buf_append_byte(out, '}');
    }
    stored_messages_destroy(messages);
}

/* Slack's mentions and links all begin with "<". */
static void append_slack_escaped(struct buf *out, struct bytes text)
{
    const char *data = text.data;
    size_t begin = 0;
    for (size_t at = 0; at < text.size; at++) {
        const char *entity = data[at] == '&'   ? "&amp;"
                             : data[at] == '<' ? "&lt;"
                             : data[at] == '>' ? "&gt;"
                                               : NULL;
        if (entity != NULL) {
            buf_append(out, data + begin, at - begin);
            buf_append_text(out, entity);
            begin = at + 1;
        }
    }
    buf_append(out, data + begin, text.size - begin);
}

static void append_slack(const struct message *message, struct buf *out)
{
    SCOPED(buf) text = {};
    struct message_file file;
    if (bytes_is_utf8(message_payload(message))) {
        append_slack_escaped(&text, message_payload(message));
    } else {
        buf_printf(&text, "[%" PRIu32 " bytes of binary data]", message->payload_size);
    }
    for (struct bytes list = message_files(message); message_files_next(&list, &file);) {
        buf_append_text(&text, text.size > 0 ? "\n[file: " : "[file: ");
        append_slack_escaped(&text, file.name);
        buf_append_byte(&text, ']');
    }
    buf_append_text(out, "{\"text\":");
    json_append_string(out, buf_bytes(&text));
    out->failed |= buf_failed(&text);
    buf_append_text(out, ",\"username\":");
    buf_reset(&text);
    buf_append(&text, message_author_id(message).data, message->author_size);
    if (message->sender_size > 0 && !message_is_reminder(message)) {
        buf_printf(&text, " (sent by %.*s)", (int)message->sender_size,
                   (const char *)message_sender_id(message).data);
    }
    json_append_string(out, buf_bytes(&text));
    buf_append_byte(out, '}');
    out->failed |= buf_failed(&text);
}

static int sign(struct bytes key, struct hook_request *request)
{
    uint8_t signature[HMAC_SHA256_BYTES];
    int rc = hmac_sha256(key, buf_bytes(&request->signed_content), signature);
    if (rc != 0) {
        return rc;
    }
    SCOPED(buf) text = {};
    base64_append(&text, (struct bytes){signature, sizeof(signature)}, BASE64_PADDED);
    snprintf(request->signature_header, HOOK_HEADER_BYTES_MAX, "webhook-signature: v1,%s",
             buf_text(&text));
    return buf_failed(&text) ? ERR_NOMEM : 0;
}

int hook_request_make(const struct hook_attempt *attempt, struct hook_request *out)
{
    const struct message *message = attempt->page->messages[0];
    struct buf *content = &out->signed_content;
    int64_t now_s = attempt->now_ms / 1000;
    char hook_id[2 * HOOK_ID_BYTES + 1];
    hex_write(attempt->hook_id, HOOK_ID_BYTES, hook_id);
    char channel[sizeof("_ffffffffffffffff")] = "";
    if (hook_is_global(attempt->hook)) {
        snprintf(channel, sizeof(channel), "_%" PRIx64, attempt->life);
    }
    /* The message's time is part of the id, because a restored cluster reuses sequences. */
    snprintf(out->id_header, HOOK_HEADER_BYTES_MAX, ID_HEADER "msg_%s%s_%" PRIu64 "_%" PRIx64,
             hook_id, channel, message->sequence, (uint64_t)message->timestamp_ms);
    snprintf(out->timestamp_header, HOOK_HEADER_BYTES_MAX, "webhook-timestamp: %" PRId64, now_s);
    buf_printf(content, "%s.%" PRId64 ".", out->id_header + sizeof(ID_HEADER) - 1, now_s);
    size_t body_offset = content->size;
    if (attempt->hook->kind == HOOK_SLACK) {
        append_slack(message, content);
    } else {
        append_json(attempt, content);
    }
    if (buf_failed(content)) {
        return ERR_NOMEM;
    }
    out->body =
        (struct bytes){(const char *)content->data + body_offset, content->size - body_offset};
    return sign(attempt->hook->secret, out);
}
