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

/* The longest id takes 2304 bytes in its two forms, which leaves title and body about 250. */
void push_content_make(struct dispatch *dispatch, const struct push_choice *choice,
                       bool includes_text, struct buf *out)
{
    const bool is_test = choice->content.original == NULL;
    const struct notice_writer writer = {dispatch, choice->language};
    SCOPED(buf) text = {};
    append_place(choice, out);
    buf_printf(out, ",\"inboxUnread\":%zu,\"title\":", choice->inbox_unread);
    if (includes_text && !is_test) {
        notice_append_title(&writer, &choice->channel, choice->content.original, choice->reason,
                            &text);
    } else {
        TRANSLATE(&text, writer.language, is_test ? N_("Test notification") : N_("New message"));
    }
    append_cut(out, &text, MIN(TITLE_BYTES_MAX, (PUSH_CONTENT_BYTES_MAX - out->size) / 2));
    buf_append_text(out, ",\"body\":");
    if (includes_text && !is_test) {
        notice_append_authors(&writer, &choice->content, &text);
        buf_append_text(&text, ": ");
        notice_append_text(&writer, &choice->content,
                           choice->is_for_guest ? &choice->channel : NULL, BODY_BYTES_MAX, SIZE_MAX,
                           &text);
    } else {
        TRANSLATE(&text, writer.language,
                  is_test ? N_("Notifications reach this device.") : N_("Open it to read it."));
    }
    append_cut(out, &text, MIN(BODY_BYTES_MAX, PUSH_CONTENT_BYTES_MAX - out->size - 1));
    buf_append_byte(out, '}');
}
