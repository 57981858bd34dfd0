/* Prints messages as rows of a table or as JSON. */
#include "messages/message_output.h"

#include "base/progress.h"
#include "base/utc.h"
#include "cli/complain.h"
#include "cli/text.h"
#include "messages/speaker.h"
#include "json/json.h"

#include <stdio.h>

static const char *const message_headers[] = {"SEQUENCE", "TIME", "AUTHOR", "MESSAGE"};

void message_output_init(struct message_output *output, bool is_json)
{
    *output = (struct message_output){
        .is_json = is_json,
        .table = {.headers = message_headers, .columns = 4},
    };
}

/* Formats a time in UTC, as the daemon's logs do. */
static void format_time(int64_t unix_ms, char *out, size_t size)
{
    if (unix_ms < 0) {
        (void)snprintf(out, size, "%lld ms", (long long)unix_ms);
        return;
    }
    (void)snprintf(out, size, "%s", utc_format(unix_ms, UTC_MILLISECONDS).text);
}

/* The author's column has an asterisk, so that no member's message looks the same. */
static void add_member_change(struct table *table, const Raftogram__V1__StoredMessage *message)
{
    const struct bytes member = {message->payload.data, message->payload.len};
    bool is_join = message->kind == RAFTOGRAM__V1__MESSAGE_KIND__JOINED;
    SCOPED(buf) text = {};
    speaker_append_id(&text, bytes_of_text(message->author_id));
    if (bytes_equal(member, bytes_of_text(message->author_id))) {
        buf_append_text(&text, is_join ? " joined" : " left");
    } else {
        buf_append_text(&text, is_join ? " added " : " removed ");
        speaker_append_id(&text, member);
    }
    table_add_text(table, "*");
    table_add(table, buf_bytes(&text));
}

static void add_text_and_files(struct table *table, const Raftogram__V1__StoredMessage *message,
                               struct bytes text)
{
    SCOPED(buf) cell = {};
    /* Escaped on its own, because binary data would have the names escaped byte by byte too. */
    text_append_printable(&cell, text);
    for (size_t i = 0; i < message->n_files; i++) {
        const Raftogram__V1__File *file = message->files[i];
        char size[PROGRESS_SIZE_BYTES];
        progress_size(file->size, size);
        buf_printf(&cell, "%s[file %s: %s, %s]", cell.size == 0 ? "" : " ", file->file_id,
                   file->name, size);
    }
    for (size_t i = 0; i < message->n_buttons; i++) {
        buf_printf(&cell, "%s[button: %s]", cell.size == 0 ? "" : " ", message->buttons[i]->label);
    }
    table_add(table, buf_bytes(&cell));
}

static void add_author(struct table *table, const Raftogram__V1__StoredMessage *message,
                       const char *editor_id)
{
    SCOPED(buf) cell = {};
    speaker_describe(message, editor_id, &cell);
    table_add(table, buf_bytes(&cell));
}

void message_add_cells(struct table *table, const Raftogram__V1__StoredMessage *message,
                       struct bytes text, const char *editor_id)
{
    char time[64];
    format_time(message->timestamp_unix_ms, time, sizeof(time));
    table_add_number(table, message->sequence);
    table_add_text(table, time);
    if (message->kind == RAFTOGRAM__V1__MESSAGE_KIND__JOINED ||
        message->kind == RAFTOGRAM__V1__MESSAGE_KIND__LEFT) {
        add_member_change(table, message);
        return;
    }
    add_author(table, message, editor_id);
    add_text_and_files(table, message, text);
}

void message_output_json(const Raftogram__V1__StoredMessage *message, const char *before)
{
    const struct bytes payload = {message->payload.data, message->payload.len};
    SCOPED(buf) json = {};
    json_encode(&message->base, JSON_NAMES_CAMEL, &json);
    if (!buf_failed(&json) && bytes_is_utf8(payload)) {
        json.size--; /* the closing brace */
        buf_append_text(&json, ",\"text\":");
        json_append_string(&json, payload);
        buf_append_byte(&json, '}');
    }
    if (buf_failed(&json)) {
        complain("out of memory for a message");
    } else {
        putchar('{');
        output_json_text(before);
        output_json_text(buf_text(&json) + 1);
        putchar('\n');
    }
}

void message_output_print(struct message_output *output, Raftogram__V1__StoredMessage **messages,
                          size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (output->is_json) {
            message_output_json(messages[i], "");
        } else {
            const ProtobufCBinaryData payload = messages[i]->payload;
            message_add_cells(&output->table, messages[i],
                              (struct bytes){payload.data, payload.len}, NULL);
        }
    }
    if (!output->is_json) {
        table_print(&output->table);
    }
}

void message_output_finish(struct message_output *output)
{
    table_finish(&output->table);
}
