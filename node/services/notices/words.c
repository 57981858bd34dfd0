/* Titles and bodies, in the words of the web UI's own notifications. */
#include "auth/settings.h"
#include "base/percent.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/utf8.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/scheduled/failures.h"
#include "chat/scheduled/reminder.h"
#include "dispatch/handler.h"
#include "markup/plain.h"
#include "services/accounts/accounts.h"
#include "services/guests/guests.h"
#include "services/notices/notices.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <utf8proc.h>

#define ORDINARY_NAME_CHARACTERS_MAX 32
#define OPENING_QUOTE "\xe2\x80\x9c"
#define CLOSING_QUOTE "\xe2\x80\x9d"

/* A name must not add a line, or turn around what follows it. */
static void append_name(struct buf *out, struct bytes name)
{
    for (size_t size; (size = bytes_utf8_character(name)) > 0;) {
        const struct bytes character = {name.data, size};
        const bool is_control = text_is_control(text_code_point(character));
        buf_append(out, is_control ? " " : character.data, is_control ? 1 : size);
        name = (struct bytes){(const uint8_t *)name.data + size, name.size - size};
    }
}

static void append_quoted(struct buf *out, const char *label, struct bytes name)
{
    buf_printf(out, "%s " OPENING_QUOTE, label);
    append_name(out, name);
    buf_append_text(out, CLOSING_QUOTE);
}

/* Short, and without punctuation or symbols that could imitate an id or a label. */
static bool is_ordinary(struct bytes name)
{
    size_t count = 0;
    size_t blanks = 0; /* in a row; wide ones could push an id out of sight */
    for (size_t size; (size = bytes_utf8_character(name)) > 0; count++) {
        const uint32_t point = text_code_point((struct bytes){name.data, size});
        const bool is_sign = (point >= 0x2000 && point < 0x3040) || point >= 0xfb00;
        /* An apostrophe, and the space and the letters among the CJK symbols, as in 佐々木. */
        const bool is_in_names =
            point == 0x2019 || point == 0x3000 || (point >= 0x3005 && point <= 0x3007);
        const bool is_plain = point > 0 && point < 0x80 &&
                              (isalnum((int)point) || strchr(" .'_-", (int)point) != NULL);
        const utf8proc_property_t *property = utf8proc_get_property((int32_t)point);
        const bool is_blank = property->category == UTF8PROC_CATEGORY_ZS || property->ignorable;
        const bool is_mark = property->category == UTF8PROC_CATEGORY_MN;
        blanks = is_blank ? blanks + 1 : is_mark ? blanks : 0;
        if (blanks > 1 || (point < 0xc0 ? !is_plain : is_sign && !is_in_names)) {
            return false;
        }
        name = (struct bytes){(const uint8_t *)name.data + size, name.size - size};
    }
    return count <= ORDINARY_NAME_CHARACTERS_MAX;
}

static void append_id(struct buf *out, struct bytes id)
{
    buf_append_byte(out, '@');
    append_name(out, id);
}

/* Anybody can choose any display name, so the id goes with one that could be another's: first, if
 * the name could imitate one or push it out of sight. */
static void append_person(const struct notice_writer *writer, struct buf *out, struct bytes id)
{
    SCOPED(buf) memory = {};
    struct account account;
    const bool has_account = chat_find_account(writer->dispatch->chat, id, &memory, &account) == 0;
    const struct bytes name = has_account && account.name.size > 0 ? account.name : id;
    if (!has_account) {
        buf_printf(out, "(%s)", language_text(writer->language, N_("no account")));
        append_quoted(out, "",
                      id.size > 0 ? id
                                  : bytes_of_text(language_text(writer->language, N_("Somebody"))));
    } else if (!accounts_needs_id(writer->dispatch, &account)) {
        buf_append_text(out, is_ordinary(name) ? "" : OPENING_QUOTE);
        append_name(out, name);
        buf_append_text(out, is_ordinary(name) ? "" : CLOSING_QUOTE);
    } else if (is_ordinary(name)) {
        append_name(out, name);
        buf_append_text(out, " (@");
        append_name(out, id);
        buf_append_byte(out, ')');
    } else {
        append_id(out, id);
        append_quoted(out, "", name);
    }
}

static void append_author(const struct notice_writer *writer, struct buf *out,
                          const struct message *message)
{
    const struct bytes id = message_author_id(message);
    const size_t prefix = sizeof(AUTH_HOOK_PREFIX) - 1;
    const char *label = language_text(writer->language, N_("Webhook"));
    if (!message->is_from_hook) {
        append_person(writer, out, id);
    } else if (id.size > prefix && memcmp(id.data, AUTH_HOOK_PREFIX, prefix) == 0) {
        append_quoted(out, label,
                      (struct bytes){(const uint8_t *)id.data + prefix, id.size - prefix});
    } else {
        append_quoted(out, label, id);
    }
}

/* The parentheses are what no ordinary name has, so they are not the translator's. */
static void append_labels(const struct notice_writer *writer, struct buf *out,
                          const struct account *account)
{
    if (account_is_guest(account)) {
        buf_printf(out, " (%s)", language_text(writer->language, N_("guest")));
    }
    if ((account->flags & ACCOUNT_IS_BOT) != 0) {
        buf_printf(out, " (%s)", language_text(writer->language, N_("bot")));
    }
}

/* An unusual name could close its quotes and fill the visible part of a subject, so it comes last.
 */
void notice_append_marked_author(const struct notice_writer *writer, const struct message *message,
                                 struct buf *out)
{
    SCOPED(buf) memory = {};
    struct account account;
    const bool has_account = !message->is_from_hook &&
                             chat_find_account(writer->dispatch->chat, message_author_id(message),
                                               &memory, &account) == 0;
    if (has_account && !is_ordinary(account.name)) {
        append_id(out, account.id);
        append_labels(writer, out, &account);
        append_quoted(out, "", account.name);
    } else {
        append_author(writer, out, message);
        if (has_account) {
            append_labels(writer, out, &account);
        }
    }
}

static int count_member(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                        const struct channel_member *member)
{
    ++*(size_t *)context;
    return 0;
}

bool notice_is_group(struct dispatch *dispatch, const struct channel_info *channel)
{
    size_t count = 0;
    return chat_walk_members(dispatch->chat, channel, count_member, &count) == 0 && count > 2;
}

void notice_append_title(const struct notice_writer *writer, const struct channel_info *channel,
                         const struct message *message, enum inbox_reason reason, struct buf *out)
{
    if (message_is_reminder(message)) {
        TRANSLATE(out, writer->language, N_("Reminder"));
        return;
    }
    if (!channel->is_direct && reason == INBOX_NO_ITEM) {
        notice_append_channel(writer, channel, out);
        return;
    }
    SCOPED(buf) name = {}, place = {};
    const char *text;
    append_author(writer, &name, message);
    if (channel->is_direct) {
        text = notice_is_group(writer->dispatch, channel) ? N_("{name} writes to you and others")
                                                          : N_("{name} writes to you");
    } else {
        notice_append_channel(writer, channel, &place);
        text = reason == INBOX_REPLY ? N_("{name} replies in {channel}")
                                     : N_("{name} mentions you in {channel}");
    }
    TRANSLATE(out, writer->language, text, "name", buf_text(&name), "channel", buf_text(&place));
    out->failed |= buf_failed(&name) || buf_failed(&place);
}

void notice_append_channel(const struct notice_writer *writer, const struct channel_info *channel,
                           struct buf *out)
{
    const struct bytes name =
        bytes_of_text(channel->name[0] != '\0' ? channel->name : channel_plain_id(channel));
    if (channel_is_private(channel) && !is_ordinary(name)) {
        buf_append_text(out, OPENING_QUOTE);
        append_name(out, name);
        buf_printf(out, CLOSING_QUOTE " (%s)",
                   language_text(writer->language, N_("private channel")));
    } else {
        buf_append_text(out, channel_is_private(channel) ? "" : "#");
        append_name(out, name);
    }
}

struct mentions {
    const struct notice_writer *writer;
    struct bytes ids;
    size_t size_max;
    const struct channel_info *guest_channel;
};

static bool append_mention(void *context, struct bytes written, struct buf *out)
{
    const struct mentions *mentions = context;
    struct bytes ids = mentions->ids;
    /* Far beyond the cut, a name is not worth a lookup. */
    for (struct bytes id; out->size / 2 <= mentions->size_max && account_list_next(&ids, &id);) {
        if (id.size == written.size && strncasecmp(id.data, written.data, id.size) == 0) {
            if (mentions->guest_channel != NULL &&
                contacts_find_in(mentions->writer->dispatch->chat, mentions->guest_channel, id) !=
                    0) {
                return false;
            }
            SCOPED(buf) name = {};
            append_person(mentions->writer, &name, id);
            const char *text = buf_text(&name);
            buf_printf(out, "@%s", text + (text[0] == '@'));
            out->failed |= buf_failed(&name);
            return true;
        }
    }
    return false;
}

void notice_append_authors(const struct notice_writer *writer, const struct content *content,
                           struct buf *out)
{
    append_author(writer, out, content->original);
    notice_append_coauthors(writer, content, out);
}

void notice_append_coauthors(const struct notice_writer *writer, const struct content *content,
                             struct buf *out)
{
    const struct bytes others[] = {message_sender_id(content->original),
                                   content_editor_id(content)};
    for (size_t i = 0; i < 2; i++) {
        if (i == 0 && message_is_reminder(content->original)) {
            buf_printf(out, " (%s)", language_text(writer->language, N_("reminder")));
        } else if (others[i].size > 0) {
            SCOPED(buf) name = {};
            append_person(writer, &name, others[i]);
            buf_append_text(out, " (");
            TRANSLATE(out, writer->language, i == 0 ? N_("sent by {name}") : N_("edited by {name}"),
                      "name", buf_text(&name));
            buf_append_byte(out, ')');
            out->failed |= buf_failed(&name);
        }
    }
}

/* Apply stores the notice of a failure in English. False if `text` is none. */
static bool translate_failure(const struct language *language, struct bytes text, struct buf *out)
{
    struct scheduled_notice notice;
    if (!scheduled_parse_notice(text, &notice)) {
        return false;
    }
    SCOPED(buf) channel = {};
    append_name(&channel, notice.channel);
    TRANSLATE(
        out, language,
        notice.is_reminder
            ? N_("Your reminder was not sent: {reason}. It is still among your scheduled messages.")
        : channel.size > 0 ? N_("Your scheduled message to {channel} was not sent: {reason}. It is "
                                "still among your scheduled messages.")
                           : N_("Your scheduled message was not sent: {reason}. It is still among "
                                "your scheduled messages."),
        "channel", buf_text(&channel), "reason", language_text(language, notice.words));
    out->failed |= buf_failed(&channel);
    return true;
}

/* Tokens are the bytes from PLAIN_OPENS on. */
static bool is_blank_text(struct bytes text)
{
    const uint8_t *data = text.data;
    size_t at = 0;
    while (at < text.size && (data[at] <= ' ' || data[at] >= PLAIN_OPENS)) {
        at++;
    }
    return at == text.size;
}

static void append_content(const struct notice_writer *writer, const struct content *content,
                           const struct channel_info *guest_channel, size_t size_max,
                           size_t source_bytes_max, struct buf *out)
{
    const struct message *message = content->original;
    const struct bytes source = content_text(content);
    if (message_is_reminder(message) && translate_failure(writer->language, source, out)) {
        return;
    }
    struct mentions mentions = {
        writer, message_mentions(content->edit != NULL ? content->edit : message).user_ids,
        size_max, guest_channel};
    const struct plain_options options = {size_max, append_mention, &mentions, NULL};
    SCOPED(buf) plain = {};
    const bool is_cut = source.size > source_bytes_max;
    plain_append((struct bytes){source.data, utf8_fit(source, source_bytes_max)}, &options, &plain);
    const struct bytes text = text_trim(buf_bytes(&plain));
    struct bytes files = message_files(message);
    struct message_file file;
    if (!is_blank_text(text) || is_cut) {
        buf_append(out, text.data, text.size);
        buf_append_text(out, is_cut ? PLAIN_ELLIPSIS : "");
    } else if (message_files_next(&files, &file)) {
        append_name(out, file.name);
    } else {
        TRANSLATE(out, writer->language, N_("a new message"));
    }
    out->failed |= buf_failed(&plain);
}

void notice_append_text(const struct notice_writer *writer, const struct content *content,
                        const struct channel_info *guest_channel, size_t size_max,
                        size_t source_bytes_max, struct buf *out)
{
    struct content reminded;
    const bool is_link = notice_read_reminded(writer->dispatch, content, &reminded) == 0;
    if (is_link) {
        notice_append_authors(writer, &reminded, out);
        buf_append_text(out, ": ");
    }
    append_content(writer, is_link ? &reminded : content, guest_channel, size_max, source_bytes_max,
                   out);
    if (is_link) {
        content_finish(&reminded);
    }
}

void notice_append_fragment(const struct channel_info *channel, const struct message *message,
                            struct buf *out)
{
    buf_append_byte(out, '#');
    percent_append(out, bytes_of_text(channel_plain_id(channel)));
    if (message->is_thread_only) {
        buf_printf(out, "/%" PRIu64 "/thread", message->thread_sequence);
    }
    buf_printf(out, "/%" PRIu64, message->sequence);
}
