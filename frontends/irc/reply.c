/* Writes lines: their sources, labels and batches. */
#include "base/cluster_time.h"
#include "client.h"
#include "text.h"

#include <stdio.h>
#include <string.h>

#define TEXT_BYTES_MAX (IRC_LINE_BYTES_MAX - 2)
#define WORD_BYTES_MAX 256

/* One byte more than a line has, to see where a character is cut. */
struct text {
    char data[TEXT_BYTES_MAX + 2];
};

#define FORMAT(text, format)                                            \
    do {                                                                \
        va_list arguments;                                              \
        va_start(arguments, format);                                    \
        vsnprintf((text).data, sizeof((text).data), format, arguments); \
        va_end(arguments);                                              \
    } while (0)

const char *irc_word(const char *param)
{
    const struct bytes bytes = bytes_of_text(param);
    bool is_word = bytes.size > 0 && bytes.size <= WORD_BYTES_MAX && param[0] != ':' &&
                   strchr(param, ' ') == NULL && bytes_is_utf8(bytes);
    return is_word ? param : "*";
}

const char *irc_shorten(const char *text, size_t budget, char out[IRC_LINE_BYTES_MAX])
{
    SCOPED(buf) shortened = {};
    irc_text_append_short(&shortened, bytes_of_text(text), budget);
    snprintf(out, IRC_LINE_BYTES_MAX, "%s", buf_text(&shortened));
    return out;
}

/* `mask` is empty for the server. Control characters are replaced here, whatever field has them. */
static void append_line(struct buf *out, unsigned caps, const char *name, const char *mask,
                        const char *text)
{
    if (mask[0] != '\0' && (caps & IRC_CAP_SERVER_TIME) != 0) {
        buf_printf(out, "@time=%s ", IRC_TIME(cluster_time_ms()));
    }
    buf_printf(out, ":%s%s ", name, mask);
    size_t room = TEXT_BYTES_MAX - (strlen(name) + strlen(mask) + 2);
    irc_text_append_short(out, (struct bytes){text, strcspn(text, "\r\n")}, room);
    buf_append_text(out, "\r\n");
}

static void append_from(struct buf *out, const struct irc_client *client, const char *nick,
                        const char *text)
{
    append_line(out, client->caps, nick != NULL ? nick : client->service->name,
                nick != NULL ? IRC_MASK : "", text);
}

void irc_append_line(struct buf *out, unsigned caps, const char *nick, const char *format, ...)
{
    struct text text;
    FORMAT(text, format);
    append_line(out, caps, nick, IRC_MASK, text.data);
}

void irc_write(struct irc_client *client, struct buf *lines)
{
    if (!client->is_closing && buf_failed(lines)) {
        client->is_closing = true;
        net_close(client->net);
    } else if (!client->is_closing) {
        net_write(client->net, buf_bytes(lines));
    }
    buf_finish(lines);
}

void irc_tell(struct irc_client *client, const char *nick, const char *format, ...)
{
    struct text text;
    struct buf line = {0};
    FORMAT(text, format);
    append_from(&line, client, nick, text.data);
    irc_write(client, &line);
}

/* ---- labels and batches ---- */

/* Adds the label, or else the batch unless it is 0 or the line has one, to the line's tags. */
static void write_tagged(struct irc_client *client, const char *label, unsigned batch,
                         struct bytes line)
{
    struct buf out = {0};
    const char *data = line.data;
    size_t skipped = 0;
    if (label != NULL) {
        buf_append_text(&out, "@label=");
        irc_tag_append_value(&out, bytes_of_text(label));
    } else if (batch != 0 && !bytes_has_prefix(line, bytes_of_text("@batch="))) {
        buf_printf(&out, "@batch=%u", batch);
    }
    if (out.size > 0) {
        skipped = data[0] == '@';
        buf_append_byte(&out, skipped > 0 ? ';' : ' ');
    }
    buf_append(&out, data + skipped, line.size - skipped);
    irc_write(client, &out);
}

static void write_labeled(struct irc_request *request, const char *text)
{
    SCOPED(buf) line = {};
    append_from(&line, request->client, NULL, text);
    if (!buf_failed(&line)) {
        write_tagged(request->client, request->label, 0, buf_bytes(&line));
    }
}

/* The first line of a labeled response is held until it is known whether a second one follows. */
static void reply_line(struct irc_request *request, struct bytes line)
{
    struct irc_client *client = request->client;
    if (request->label != NULL && request->held.size == 0) {
        buf_append(&request->held, line.data, line.size);
        return;
    }
    if (request->label != NULL) {
        if ((client->caps & IRC_CAP_BATCH) != 0) {
            char text[48];
            request->label_batch = ++client->batch_count;
            snprintf(text, sizeof(text), "BATCH +%u labeled-response", request->label_batch);
            write_labeled(request, text);
        }
        write_tagged(client, NULL, request->label_batch, buf_bytes(&request->held));
        request->label = NULL;
    }
    write_tagged(client, NULL, request->batch != 0 ? request->batch : request->label_batch, line);
}

void irc_reply_lines(struct irc_request *request, struct bytes lines)
{
    const char *end;
    while (lines.size > 0 && (end = memchr(lines.data, '\n', lines.size)) != NULL) {
        size_t size = (size_t)(end + 1 - (const char *)lines.data);
        reply_line(request, (struct bytes){lines.data, size});
        lines = (struct bytes){end + 1, lines.size - size};
    }
}

void irc_reply_batch(struct irc_request *request, struct bytes lines)
{
    if (request->label != NULL && request->held.size == 0) {
        buf_append(&request->held, lines.data, lines.size);
    } else {
        irc_reply_lines(request, lines);
    }
}

void irc_reply_end(struct irc_request *request)
{
    irc_batch_end(request);
    if (request->label != NULL && request->held.size > 0) {
        write_tagged(request->client, request->label, 0, buf_bytes(&request->held));
    } else if (request->label != NULL) {
        write_labeled(request, "ACK");
    } else if (request->label_batch != 0) {
        irc_tell(request->client, NULL, "BATCH -%u", request->label_batch);
    }
    request->label = NULL;
    request->label_batch = 0;
    buf_finish(&request->held);
}

void irc_batch_begin(struct irc_request *request, const char *format, ...)
{
    struct text text;
    FORMAT(text, format);
    if ((request->client->caps & IRC_CAP_BATCH) != 0) {
        unsigned batch = ++request->client->batch_count;
        irc_reply(request, "BATCH +%u %s", batch, text.data);
        request->batch = batch;
    }
}

void irc_batch_end(struct irc_request *request)
{
    unsigned batch = request->batch;
    request->batch = 0;
    if (batch != 0) {
        irc_reply(request, "BATCH -%u", batch);
    }
}

/* ---- replies ---- */

/* Takes ownership of the lines. */
static void reply_buffer(struct irc_request *request, struct buf *lines)
{
    irc_reply_lines(request, buf_bytes(lines));
    buf_cut(lines, 0);
    irc_write(request->client, lines); /* closes the connection if a line is missing */
}

void irc_reply_from(struct irc_request *request, const char *nick, const char *format, ...)
{
    struct text text;
    struct buf line = {0};
    FORMAT(text, format);
    append_from(&line, request->client, nick, text.data);
    reply_buffer(request, &line);
}

void irc_reply(struct irc_request *request, const char *format, ...)
{
    struct text text;
    FORMAT(text, format);
    irc_reply_from(request, NULL, "%s", text.data);
}

void irc_numeric(struct irc_request *request, int numeric, const char *format, ...)
{
    const char *nick = request->client->nick;
    struct text text;
    FORMAT(text, format);
    irc_reply(request, "%03d %s %s", numeric, nick != NULL ? nick : "*", text.data);
}

void irc_reply_message(struct irc_request *request, const Raftogram__V1__StoredMessage *message,
                       const char *editor_id)
{
    struct buf lines = {0};
    const struct irc_view view = {.client = request->client,
                                  .channel_id = request->channel_id,
                                  .target = request->target,
                                  .editor_id = editor_id};
    irc_render(&lines, &view, message);
    reply_buffer(request, &lines);
}

void irc_reply_status(struct irc_request *request, int denied)
{
    const struct dispatch_status *status = &request->call.status;
    const char *target = irc_word(request->target);
    if (client_has_reason(status, "CHANNEL_NOT_FOUND") && irc_is_channel(target)) {
        irc_numeric(request, 403, "%s :No such channel", target);
    } else if (client_has_reason(status, "CHANNEL_NOT_FOUND") ||
               client_has_reason(status, "USER_NOT_FOUND")) {
        irc_numeric(request, 401, "%s :No such nick", target);
    } else if (status->moved_to[0] != '\0') {
        irc_numeric(request, denied != 0 ? denied : 403,
                    "%s :The channel was made private: JOIN %s", target,
                    IRC_CHANNEL(status->moved_to));
    } else if (client_has_reason(status, "CHANNEL_ARCHIVED") && denied != 0) {
        irc_numeric(request, denied, "%s :This channel is archived: it can only be read", target);
    } else if (status->code == DISPATCH_PERMISSION_DENIED && denied != 0) {
        irc_numeric(request, denied, "%s :%s", target, status->message);
    } else {
        irc_reply(request, "FAIL %s %s %s :%s",
                  request->line != NULL ? request->line->command : "*",
                  status->reason != NULL ? status->reason : dispatch_code_name(status->code),
                  target, status->message);
    }
}

void irc_fail(struct irc_request *request)
{
    irc_reply_status(request, 0);
}
