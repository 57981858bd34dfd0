/* Names and texts are those of Web Push, and the module `mail` escapes them. Nothing depends on the
 * present time, so a repeated mail equals the first. */
#include "services/notifications/missed_letter.h"

#include "base/errors.h"
#include "base/percent.h"
#include "dispatch/handler.h"
#include "markup/plain.h"
#include "services/notifications/missed_subject.h"
#include "services/notifications/notifications.h"
#include "services/notifications/stop_code.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define ROOT_BYTES_MAX 160
#define ROOT_SOURCE_BYTES_MAX 1024
#define TIME_BYTES_MAX 64
#define TITLE_BYTES_MAX 600 /* room for the longest names of three people */
/* Gmail clips a mail beyond about 100 KB, and escaping can make a text six times as long.
 * Half of this is shared among the texts. */
#define QUOTED_BYTES_MAX (32u << 10)
/* The markup that is converted for one mail. Its authors choose the cost, and other mails wait. */
#define SOURCE_BYTES_MAX (128u << 10)

struct letter {
    struct notice_writer writer;
    const struct missed_digest *digest;
    struct mail *mail;
    struct buf title;
    struct buf url;
    struct buf text;
    size_t quoted_bytes;
    struct bytes zone;
    bool has_chosen_zone;
    bool has_several_days;
    bool is_for_guest;
    bool has_cut_text;
    bool has_failed;
};

static void letter_finish(struct letter *letter)
{
    buf_finish(&letter->title);
    buf_finish(&letter->url);
    buf_finish(&letter->text);
}

static void clear(struct letter *letter)
{
    struct buf *all[] = {&letter->title, &letter->url, &letter->text};
    for (size_t i = 0; i < 3; i++) {
        letter->has_failed |= buf_failed(all[i]);
        letter->quoted_bytes += all[i]->size;
        buf_reset(all[i]);
    }
}

/* ---- times ---- */

static struct tm local_time(const struct letter *letter, const struct missed_message *message)
{
    const int64_t unix_s = message->content.original->timestamp_ms / 1000;
    int32_t offset_s = 0;
    (void)zone_find_offset(letter->zone, unix_s, &offset_s); /* only UTC can lack a file */
    const time_t local_s = unix_s + offset_s;
    struct tm local = {0};
    (void)gmtime_r(&local_s, &local);
    return local;
}

/* `memory` holds the name. A zone that this node lacks counts as UTC. */
static int read_zone(struct letter *letter, const struct account *account, struct buf *memory)
{
    const struct reader_key reader = reader_key_of(account->id);
    const int64_t unix_s = (int64_t)(letter->digest->until_ms / 1000);
    struct notification_settings settings;
    int32_t offset_s;
    const int rc = CHAT_READ(letter->writer.dispatch->chat, memory, &settings,
                             notification_settings_record, &reader);
    const bool is_known = rc == 0 && settings.time_zone.size > 0 &&
                          zone_find_offset(settings.time_zone, unix_s, &offset_s) == 0;
    letter->has_chosen_zone = is_known;
    letter->zone = is_known ? settings.time_zone : bytes_of_text("UTC");
    return rc;
}

static void append_date(const struct letter *letter, const struct tm *local, struct buf *out)
{
    static const char *const weekdays[] = {N_("Sun"), N_("Mon"), N_("Tue"), N_("Wed"),
                                           N_("Thu"), N_("Fri"), N_("Sat")};
    static const char *const months[] = {N_("Jan"), N_("Feb"), N_("Mar"), N_("Apr"),
                                         N_("May"), N_("Jun"), N_("Jul"), N_("Aug"),
                                         N_("Sep"), N_("Oct"), N_("Nov"), N_("Dec")};
    const struct language *language = letter->writer.language;
    char padded[TIME_BYTES_MAX] = "";
    (void)strftime(padded, sizeof(padded), "%d", local);
    const char *day = padded + (padded[0] == '0' && language != LANGUAGE_ENGLISH);
    TRANSLATE(out, language, N_("{weekday} {day} {month}"), "weekday",
              language_text(language, weekdays[local->tm_wday]), "day", day, "month",
              language_text(language, months[local->tm_mon]));
}

/* The date stands here if all messages share it, and otherwise with each. */
static void add_dateline(struct letter *letter)
{
    const struct tm first = local_time(letter, &letter->digest->messages[0]);
    for (size_t i = 1; i < letter->digest->count && !letter->has_several_days; i++) {
        letter->has_several_days =
            local_time(letter, &letter->digest->messages[i]).tm_yday != first.tm_yday;
    }
    char zone[NOTIFICATIONS_ZONE_BYTES_MAX + 1];
    (void)snprintf(zone, sizeof(zone), "%.*s", (int)letter->zone.size,
                   (const char *)letter->zone.data);
    append_date(letter, &first, &letter->title);
    TRANSLATE(&letter->text, letter->writer.language,
              letter->has_several_days ? N_("Times are in {zone}.")
                                       : N_("Sent on {date}. Times are in {zone}."),
              "date", buf_text(&letter->title), "zone", zone);
    if (!letter->has_chosen_zone) {
        buf_append_text(&letter->text, language_space_after(buf_text(&letter->text)));
        TRANSLATE(&letter->text, letter->writer.language,
                  N_("Save your time zone in your profile, under Notifications."));
    }
    mail_add_note(letter->mail, buf_text(&letter->text), NULL, NULL);
    clear(letter);
}

/* ---- messages ---- */

/* Puts the authors into `title` and the words into `text`. Returns true if those are shortened. */
static bool quote(struct letter *letter, const struct channel_info *channel,
                  const struct content *content, size_t size_max, size_t source_bytes_max)
{
    notice_append_marked_author(&letter->writer, content->original, &letter->title);
    notice_append_coauthors(&letter->writer, content, &letter->title);
    (void)plain_shorten(&letter->title, TITLE_BYTES_MAX, PLAIN_STRUCK_MARK);
    notice_append_text(&letter->writer, content, letter->is_for_guest ? channel : NULL, size_max,
                       source_bytes_max, &letter->text);
    return plain_shorten(&letter->text, size_max, MAIL_STRUCK) ||
           content_text(content).size > source_bytes_max;
}

/* The key has the member's floor, so a root from before they joined is not found. */
static void add_root(struct letter *letter, const struct channel_info *channel, uint64_t sequence)
{
    const struct channel_key key = channel_key_of(channel);
    struct content root;
    if (content_read(letter->writer.dispatch->chat, &key, sequence, &root) != 0) {
        return;
    }
    /* A read from the very start gives the oldest message that is left. */
    if (root.original->sequence == sequence) {
        (void)quote(letter, channel, &root, ROOT_BYTES_MAX, ROOT_SOURCE_BYTES_MAX);
        mail_add_context(letter->mail, buf_bytes(&letter->title), buf_bytes(&letter->text));
        clear(letter);
    }
    content_finish(&root);
}

static void set_section_title(struct letter *letter, const struct channel_info *channel,
                              const struct missed_section *section)
{
    if (channel->is_direct) {
        static const char *const titles[2][2] = {
            {N_("Direct message"), N_("Thread in a direct message")},
            {N_("Direct message to you and others"),
             N_("Thread in a direct message to you and others")}};
        TRANSLATE(&letter->title, letter->writer.language,
                  titles[notice_is_group(letter->writer.dispatch, channel)][section->is_thread]);
        return;
    }
    notice_append_channel(&letter->writer, channel, &letter->text);
    TRANSLATE(&letter->title, letter->writer.language,
              section->is_thread              ? N_("Thread in {channel}")
              : section->rank == MISSED_OTHER ? N_("New in {channel}")
              : section->rank == MISSED_REPLY ? N_("Reply in {channel}")
                                              : N_("Mention in {channel}"),
              "channel", buf_text(&letter->text));
}

static void begin_section(struct letter *letter, const struct missed_message *first)
{
    const struct channel_info *channel = &letter->digest->channels[first->channel].info;
    const struct missed_section *section = &first->section;
    const uint64_t sequence = first->content.original->sequence;
    const bool is_reply = section->is_thread && sequence != section->sequence;
    set_section_title(letter, channel, section);
    buf_printf(&letter->url, "%s#", letter->writer.dispatch->options.public_url);
    percent_append(&letter->url, bytes_of_text(channel_plain_id(channel)));
    if (section->is_thread) {
        buf_printf(&letter->url, "/%" PRIu64 "/thread", section->sequence);
    }
    if (is_reply || !section->is_thread) {
        buf_printf(&letter->url, "/%" PRIu64, sequence);
    }
    mail_add_section(letter->mail, buf_bytes(&letter->title), buf_text(&letter->url));
    clear(letter);
    if (is_reply) {
        add_root(letter, channel, section->sequence);
    }
}

static void add_message(struct letter *letter, const struct missed_message *message)
{
    const struct missed_digest *digest = letter->digest;
    if (message == digest->messages || !missed_digest_is_same_section(message - 1, message)) {
        begin_section(letter, message);
    }
    const struct tm local = local_time(letter, message);
    SCOPED(buf) when = {};
    if (letter->has_several_days) {
        append_date(letter, &local, &when);
        buf_append_text(&when, ", ");
    }
    buf_printf(&when, "%02d:%02d", local.tm_hour, local.tm_min);
    letter->has_cut_text |=
        quote(letter, &digest->channels[message->channel].info, &message->content,
              QUOTED_BYTES_MAX / 2 / digest->count, SOURCE_BYTES_MAX / digest->count);
    mail_add_quote(letter->mail, buf_bytes(&letter->title), buf_text(&when),
                   buf_bytes(&letter->text));
    letter->has_failed |= buf_failed(&when);
    clear(letter);
}

/* ---- the mail ---- */

static void add_body(struct letter *letter, bool includes_text)
{
    const struct missed_digest *digest = letter->digest;
    mail_append_site_name(letter->writer.dispatch, &letter->text);
    if (digest->has_more) {
        TRANSLATE_PLURAL(&letter->title, letter->writer.language, digest->count,
                         NN_("More than {count} unread message in {site}",
                             "More than {count} unread messages in {site}"),
                         "site", buf_text(&letter->text));
    } else {
        TRANSLATE_PLURAL(
            &letter->title, letter->writer.language, digest->count,
            NN_("{count} unread message in {site}", "{count} unread messages in {site}"), "site",
            buf_text(&letter->text));
    }
    mail_add_heading(letter->mail, buf_bytes(&letter->title));
    clear(letter);
    if (includes_text) {
        add_dateline(letter);
    }
    size_t shown = 0;
    while (includes_text && shown < digest->count && letter->quoted_bytes < QUOTED_BYTES_MAX) {
        add_message(letter, &digest->messages[shown++]);
    }
    if (letter->has_cut_text) {
        MAIL_TRANSLATE(letter->mail,
                       N_("Long messages are shortened. The chat has their full text."));
    }
    if (includes_text && (digest->has_more || shown < digest->count)) {
        MAIL_TRANSLATE(letter->mail, N_("More messages are waiting in the chat."));
    }
    MAIL_TRANSLATE(letter->mail,
                   N_("Replies to this mail are not read. To answer, open the chat."));
    mail_add_button(letter->mail, N_("Open the chat"), letter->writer.dispatch->options.public_url);
}

/* RFC 8058. */
static void add_unsubscribe(struct letter *letter, struct bytes key, const struct account *account)
{
    buf_printf(&letter->url,
               "%s" NOTIFICATIONS_STOP_PATH "?code=", letter->writer.dispatch->options.public_url);
    stop_code_append(letter->writer.dispatch, key, account, &letter->url);
    buf_printf(&letter->text, "<%s>", buf_text(&letter->url));
    mail_add_header(letter->mail, "List-Unsubscribe", buf_text(&letter->text));
    mail_add_header(letter->mail, "List-Unsubscribe-Post", "List-Unsubscribe=One-Click");
    mail_add_note(letter->mail, N_("You get this mail when messages for you stay unread."),
                  N_("Unsubscribe"), buf_text(&letter->url));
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
    SCOPED(letter) letter = {.digest = digest, .is_for_guest = account_is_guest(account)};
    letter.writer = (struct notice_writer){dispatch, languages_choose(dispatch, account->id)};
    SCOPED(buf) key = {}, settings_memory = {};
    int rc = chat_get_record(dispatch->chat, RECORD_KEY(missed_key_record), &key);
    rc = rc == ERR_NOT_FOUND || (rc == 0 && key.size != NOTIFICATIONS_KEY_BYTES) ? ERR_CORRUPT : rc;
    if (rc == 0) {
        rc = read_zone(&letter, account, &settings_memory);
    }
    if (rc != 0) {
        return rc;
    }
    letter.mail = mail_create(MAIL_BULK, "missed", account->email, account->id);
    set_id(letter.mail, buf_bytes(&key), account->id, digest->until_ms);
    letter.mail->language = letter.writer.language;
    missed_subject_append(&letter.writer, digest, includes_text, &letter.mail->subject);
    add_body(&letter, includes_text);
    add_unsubscribe(&letter, buf_bytes(&key), account);
    if (letter.has_failed) {
        mail_destroy(letter.mail);
        return ERR_NOMEM;
    }
    *out = letter.mail;
    return 0;
}
