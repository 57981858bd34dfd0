/* The person comes first and the organization last, because a phone shows about 40 characters. */
#include "services/notifications/missed_subject.h"

#include "chat/scheduled/reminder.h"
#include "services/mail/mail.h"

#define SITE_BYTES_MAX 80

static bool is_same_author(const struct missed_message *a, const struct missed_message *b)
{
    return bytes_equal(message_author_id(a->content.original),
                       message_author_id(b->content.original));
}

static size_t count_authors(const struct missed_digest *digest)
{
    size_t count = 0;
    for (size_t i = 0; i < digest->count; i++) {
        size_t first = 0;
        while (!is_same_author(&digest->messages[first], &digest->messages[i])) {
            first++;
        }
        count += first == i;
    }
    return count;
}

static void append_most_important(const struct notice_writer *writer,
                                  const struct missed_digest *digest, struct buf *out)
{
    const struct missed_message *top = digest->messages;
    while (top->rank != top->section.rank) {
        top++;
    }
    size_t count = 0;
    for (size_t i = 0; i < digest->count; i++) {
        count += digest->messages[i].rank == top->rank && is_same_author(&digest->messages[i], top);
    }
    if (message_is_reminder(top->content.original)) {
        TRANSLATE(out, writer->language,
                  count == 1 ? N_("You have a reminder") : N_("You have reminders"));
        return;
    }
    struct buf author = {0};
    struct buf channel = {0};
    notice_append_marked_author(writer, top->content.original, &author);
    if (top->rank != MISSED_DIRECT) {
        notice_append_channel(writer, &digest->channels[top->channel].info, &channel);
    }
    const char *const texts[] = {
        [MISSED_DIRECT] = count == 1 ? N_("{name} sent you a direct message")
                                     : N_("{name} sent you direct messages"),
        [MISSED_MENTION] = N_("{name} mentioned you in {channel}"),
        [MISSED_EVERYONE] = N_("{name} mentioned everyone in {channel}"),
        [MISSED_REPLY] = N_("{name} replied in {channel}"),
        [MISSED_OTHER] = N_("{name} wrote in {channel}"),
    };
    TRANSLATE(out, writer->language, texts[top->rank], "name", buf_text(&author), "channel",
              buf_text(&channel));
    out->failed |= buf_failed(&author) || buf_failed(&channel);
    buf_finish(&author);
    buf_finish(&channel);
}

static void append_summary(const struct notice_writer *writer, const struct missed_digest *digest,
                           const char *site, struct buf *out)
{
    const size_t others = count_authors(digest) - 1;
    struct buf sentence = {0};
    append_most_important(writer, digest, &sentence);
    if (others == 0) {
        buf_printf(out, "%s [%s]", buf_text(&sentence), site);
    } else {
        TRANSLATE_PLURAL(out, writer->language, others,
                         NN_("{sentence}, and {count} other wrote [{site}]",
                             "{sentence}, and {count} others wrote [{site}]"),
                         "sentence", buf_text(&sentence), "site", site);
    }
    out->failed |= buf_failed(&sentence);
    buf_finish(&sentence);
}

void missed_subject_append(const struct notice_writer *writer, const struct missed_digest *digest,
                           bool includes_text, struct buf *out)
{
    struct buf site = {0};
    mail_append_site_name(writer->dispatch, &site);
    notice_cut(&site, SITE_BYTES_MAX);
    if (includes_text) {
        append_summary(writer, digest, buf_text(&site), out);
    } else if (digest->has_more) {
        TRANSLATE_PLURAL(out, writer->language, digest->count,
                         NN_("[{site}] More than {count} unread message",
                             "[{site}] More than {count} unread messages"),
                         "site", buf_text(&site));
    } else {
        TRANSLATE_PLURAL(out, writer->language, digest->count,
                         NN_("[{site}] {count} unread message", "[{site}] {count} unread messages"),
                         "site", buf_text(&site));
    }
    out->failed |= buf_failed(&site);
    buf_finish(&site);
}
