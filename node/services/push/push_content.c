/* Puts the words of services/notices/ into JSON that fits a request. */
#include "services/push/push_content.h"

#include "chat/channels/conversation_queries.h"
#include "markup/plain.h"
#include "services/notices/notices.h"
#include "json/json.h"

#include <inttypes.h>
#include <sys/param.h>

#define TITLE_BYTES_MAX 512 /* as JSON */
#define BODY_BYTES_MAX 600  /* likewise; more than a lock screen shows */

/* Appends `text` as a JSON string of at most `size_max` bytes, and empties it. */
static void append_cut(struct buf *out, struct buf *text, size_t size_max)
{
    (void)plain_shorten(text, size_max, PLAIN_STRUCK_MARK);
    json_append_string(out, buf_bytes(text));
    out->failed |= buf_failed(text);
    buf_reset(text);
}

static void append_place(const struct push_choice *choice, struct buf *out)
{
    const struct message *message = choice->content.original;
    const struct bytes id = bytes_of_text(channel_plain_id(&choice->channel));
    buf_append_text(out, "{\"channelId\":");
    json_append_string(out, id);
    buf_printf(out, ",\"sequence\":\"%" PRIu64 "\",\"url\":\"",
               message != NULL ? message->sequence : 0);
    if (message != NULL) {
        notice_append_fragment(&choice->channel, message, out);
    }
    buf_append_byte(out, '"');
}

static const struct {
    const char *name;
    const char *title;
    const char *title_without_name;
    const char *body;
} ring_words[] = {
    [PUSH_RINGING] = {"ringing", N_("{name} is calling you"), N_("Incoming call"),
                      N_("Open the chat to answer.")},
    [PUSH_ANSWERED] = {"answered", N_("Call from {name}"), N_("Incoming call"),
                       N_("You have accepted or declined it.")},
    [PUSH_MISSED] = {"missed", N_("Missed call from {name}"), N_("Missed call"),
                     N_("Open the chat to call back.")},
};

static void append_title(const struct notice_writer *writer, const struct push_choice *choice,
                         bool includes_text, struct buf *out)
{
    const struct message *message = choice->content.original;
    const enum push_ring_state ring = choice->ring.state;
    if (message == NULL) {
        TRANSLATE(out, writer->language, N_("Test notification"));
    } else if (!includes_text) {
        TRANSLATE(out, writer->language,
                  ring != PUSH_NO_RING ? ring_words[ring].title_without_name : N_("New message"));
    } else if (ring != PUSH_NO_RING) {
        SCOPED(buf) name = {};
        notice_append_marked_author(writer, message, &name);
        TRANSLATE(out, writer->language, ring_words[ring].title, "name", buf_text(&name));
        out->failed |= buf_failed(&name);
    } else {
        notice_append_title(writer, &choice->channel, message, choice->reason, out);
    }
}

static void append_body(const struct notice_writer *writer, const struct push_choice *choice,
                        bool includes_text, struct buf *out)
{
    if (choice->content.original == NULL) {
        TRANSLATE(out, writer->language, N_("Notifications reach this device."));
    } else if (choice->ring.state != PUSH_NO_RING) {
        TRANSLATE(out, writer->language, ring_words[choice->ring.state].body);
    } else if (!includes_text) {
        TRANSLATE(out, writer->language, N_("Open it to read it."));
    } else {
        notice_append_authors(writer, &choice->content, out);
        buf_append_text(out, ": ");
        notice_append_text(writer, &choice->content, choice->is_for_guest ? &choice->channel : NULL,
                           BODY_BYTES_MAX, SIZE_MAX, out);
    }
}

/* The longest id takes 2304 bytes in its two forms, which leaves title and body about 250. */
void push_content_make(struct dispatch *dispatch, const struct push_choice *choice,
                       bool includes_text, struct buf *out)
{
    const struct notice_writer writer = {dispatch, choice->language};
    SCOPED(buf) text = {};
    append_place(choice, out);
    if (choice->ring.state != PUSH_NO_RING) {
        buf_printf(out, ",\"ring\":\"%s\"", ring_words[choice->ring.state].name);
    }
    buf_printf(out, ",\"inboxUnread\":%zu,\"title\":", choice->inbox_unread);
    append_title(&writer, choice, includes_text, &text);
    append_cut(out, &text, MIN(TITLE_BYTES_MAX, (PUSH_CONTENT_BYTES_MAX - out->size) / 2));
    buf_append_text(out, ",\"body\":");
    append_body(&writer, choice, includes_text, &text);
    append_cut(out, &text, MIN(BODY_BYTES_MAX, PUSH_CONTENT_BYTES_MAX - out->size - 1));
    buf_append_byte(out, '}');
}
