/* The words are those of Web Push. The module `mail` escapes them. */
#include "services/notifications/missed_letter.h"

#include "base/errors.h"
#include "dispatch/handler.h"
#include "services/notifications/notifications.h"
#include "services/notifications/stop_code.h"

#include <string.h>

#define MIDDLE_DOT "\xc2\xb7"
#define TITLE_BYTES_MAX 600 /* room for the longest names of three people */
/* Gmail clips a mail beyond about 100 KB, and escaping can make a text six times as long.
 * Half of this is shared among the texts. */
#define QUOTED_BYTES_MAX (32u << 10)
/* The markup that is converted for one mail. Its authors choose the cost, and other mails wait. */
#define SOURCE_BYTES_MAX (128u << 10)

struct letter {
    struct dispatch *dispatch;
    const struct missed_digest *digest;
    struct mail *mail;
    struct buf title;
    struct buf url;
    struct buf text;
    size_t quoted_bytes;
    bool is_for_guest;
    bool has_cut_text;
    bool has_failed;
};

static void clear(struct letter *letter)
{
    struct buf *all[] = {&letter->title, &letter->url, &letter->text};
    for (size_t i = 0; i < 3; i++) {
        letter->has_failed |= buf_failed(all[i]);
        buf_reset(all[i]);
    }
}

static void append_title(const struct letter *letter, const struct missed_message *message,
                         struct buf *out)
{
    notice_append_title(letter->dispatch, &letter->digest->channels[message->channel].info,
                        message->content.original, message->reason, out);
    notice_cut(out, TITLE_BYTES_MAX);
}

static void append_count(const struct missed_digest *digest, struct buf *out)
{
    buf_printf(out, "%s%zu unread message%s", digest->has_more ? "More than " : "", digest->count,
               digest->count > 1 ? "s" : "");
}

static void add_subject(struct letter *letter, bool includes_text)
{
    struct buf *subject = &letter->mail->subject;
    if (includes_text && letter->digest->count == 1) {
        append_title(letter, &letter->digest->messages[0], &letter->title);
    } else {
        append_count(letter->digest, &letter->title);
    }
    buf_append_byte(subject, '[');
    mail_append_site_name(letter->dispatch, subject);
    buf_printf(subject, "] %s", buf_text(&letter->title));
    clear(letter);
}

/* The title, and the authors if that does not name them all. They stay out of the quote, whose
 * first letter decides its direction. */
static void append_heading(struct letter *letter, const struct missed_message *message)
{
    const bool names_author = letter->digest->channels[message->channel].info.is_direct ||
                              message->reason != INBOX_NO_ITEM;
    struct buf authors = {0};
    append_title(letter, message, &letter->title);
    notice_append_authors(letter->dispatch, &message->content, &authors);
    notice_cut(&authors, TITLE_BYTES_MAX);
    if (!names_author || !bytes_has_prefix(buf_bytes(&letter->title), buf_bytes(&authors))) {
        buf_printf(&letter->title, " " MIDDLE_DOT " %s", buf_text(&authors));
    }
    letter->has_failed |= buf_failed(&authors);
    buf_finish(&authors);
}

/* Returns false if the mail has no room for it. */
static bool add_message(struct letter *letter, const struct missed_message *message)
{
    const struct missed_digest *digest = letter->digest;
    const struct channel_info *channel = &digest->channels[message->channel].info;
    const size_t size_max = QUOTED_BYTES_MAX / 2 / digest->count;
    const size_t source_bytes_max = SOURCE_BYTES_MAX / digest->count;
    append_heading(letter, message);
    buf_append_text(&letter->url, letter->dispatch->options.public_url);
    notice_append_fragment(channel, message->content.original, &letter->url);
    notice_append_text(letter->dispatch, &message->content, letter->is_for_guest ? channel : NULL,
                       size_max, source_bytes_max, &letter->text);
    const size_t uncut_size = letter->text.size;
    notice_cut(&letter->text, size_max);
    letter->quoted_bytes += letter->title.size + letter->url.size + letter->text.size;
    const bool fits = letter->quoted_bytes <= QUOTED_BYTES_MAX;
    if (fits) {
        letter->has_cut_text |= letter->text.size != uncut_size ||
                                content_text(&message->content).size > source_bytes_max;
        mail_add_quote(letter->mail, buf_bytes(&letter->title), buf_text(&letter->url),
                       buf_bytes(&letter->text));
    }
    clear(letter);
    return fits;
}

static void add_body(struct letter *letter, bool includes_text)
{
    const struct missed_digest *digest = letter->digest;
    append_count(digest, &letter->title);
    buf_append_text(&letter->title, " in ");
    mail_append_site_name(letter->dispatch, &letter->title);
    mail_add_heading(letter->mail, buf_bytes(&letter->title));
    clear(letter);
    size_t shown = 0;
    while (includes_text && shown < digest->count &&
           add_message(letter, &digest->messages[shown])) {
        shown++;
    }
    if (letter->has_cut_text) {
        mail_add_paragraph(letter->mail,
                           "Long messages are shortened. The chat has their full text.");
    }
    if (includes_text && (digest->has_more || shown < digest->count)) {
        mail_add_paragraph(letter->mail, "More messages are waiting in the chat.");
    }
    mail_add_button(letter->mail, "Open the chat", letter->dispatch->options.public_url);
}

/* RFC 8058. */
static void add_unsubscribe(struct letter *letter, struct bytes key, const struct account *account)
{
    buf_printf(&letter->url,
               "%s" NOTIFICATIONS_STOP_PATH "?code=", letter->dispatch->options.public_url);
    stop_code_append(letter->dispatch, key, account, &letter->url);
    buf_printf(&letter->text, "<%s>", buf_text(&letter->url));
    mail_add_header(letter->mail, "List-Unsubscribe", buf_text(&letter->text));
    mail_add_header(letter->mail, "List-Unsubscribe-Post", "List-Unsubscribe=One-Click");
    mail_add_note(letter->mail, "You get this mail when you miss messages while you are away.",
                  "Unsubscribe", buf_text(&letter->url));
    clear(letter);
}

static void set_id(struct mail *mail, struct bytes key, struct bytes user_id, uint64_t until_ms)
{
    uint8_t input[sizeof(until_ms) + NOTIFICATIONS_KEY_BYTES + ACCOUNT_ID_BYTES_MAX] = {0};
    uint8_t digest[AUTH_DIGEST_BYTES];
    store_u64(input, until_ms);
    memcpy(input + sizeof(until_ms), key.data, NOTIFICATIONS_KEY_BYTES);
    memcpy(input + sizeof(until_ms) + NOTIFICATIONS_KEY_BYTES, user_id.data, user_id.size);
    auth_digest((struct bytes){input, sizeof(input)}, digest);
    memcpy(mail->id, digest, sizeof(mail->id));
}

int missed_letter_write(struct dispatch *dispatch, const struct account *account,
                        const struct missed_digest *digest, bool includes_text, struct mail **out)
{
    struct letter letter = {
        .dispatch = dispatch, .digest = digest, .is_for_guest = account_is_guest(account)};
    struct buf key = {0};
    int rc = chat_get_record(dispatch->chat, RECORD_KEY(missed_key_record), &key);
    rc = rc == ERR_NOT_FOUND || (rc == 0 && key.size != NOTIFICATIONS_KEY_BYTES) ? ERR_CORRUPT : rc;
    letter.mail = rc == 0 ? mail_create(MAIL_BULK, "missed", account->email, account->id) : NULL;
    if (letter.mail != NULL) {
        set_id(letter.mail, buf_bytes(&key), account->id, digest->until_ms);
        add_subject(&letter, includes_text);
        add_body(&letter, includes_text);
        add_unsubscribe(&letter, buf_bytes(&key), account);
    }
    buf_finish(&key);
    buf_finish(&letter.title);
    buf_finish(&letter.url);
    buf_finish(&letter.text);
    if (letter.mail == NULL || letter.has_failed) {
        mail_destroy(letter.mail);
        return rc != 0 ? rc : ERR_NOMEM;
    }
    *out = letter.mail;
    return 0;
}
