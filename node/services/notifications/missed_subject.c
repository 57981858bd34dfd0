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

static void append_most_important(struct dispatch *dispatch, const struct missed_digest *digest,
                                  struct buf *out)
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
        buf_append_text(out, count == 1 ? "You have a reminder" : "You have reminders");
        return;
    }
    struct buf author = {0};
    struct buf channel = {0};
    notice_append_marked_author(dispatch, top->content.original, &author);
    if (top->rank != MISSED_DIRECT) {
        notice_append_channel(&digest->channels[top->channel].info, &channel);
    }
    const char *who = buf_text(&author);
    const char *where = buf_text(&channel);
    switch (top->rank) {
    case MISSED_DIRECT:
        buf_printf(out, count == 1 ? "%s sent you a direct message" : "%s sent you direct messages",
                   who);
        break;
    case MISSED_MENTION:
        buf_printf(out, "%s mentioned you in %s", who, where);
        break;
    case MISSED_EVERYONE:
        buf_printf(out, "%s mentioned everyone in %s", who, where);
        break;
    case MISSED_REPLY:
        buf_printf(out, "%s replied in %s", who, where);
        break;
    case MISSED_OTHER:
        buf_printf(out, "%s wrote in %s", who, where);
        break;
    }
    out->failed |= buf_failed(&author) || buf_failed(&channel);
    buf_finish(&author);
    buf_finish(&channel);
}

static void append_summary(struct dispatch *dispatch, const struct missed_digest *digest,
                           const char *site, struct buf *out)
{
    const size_t others = count_authors(digest) - 1;
    struct buf sentence = {0};
    append_most_important(dispatch, digest, &sentence);
    if (others == 0) {
        buf_printf(out, "%s [%s]", buf_text(&sentence), site);
    } else {
        buf_printf(out,
                   others == 1 ? "%s, and %zu other wrote [%s]" : "%s, and %zu others wrote [%s]",
                   buf_text(&sentence), others, site);
    }
    out->failed |= buf_failed(&sentence);
    buf_finish(&sentence);
}

void missed_subject_append(struct dispatch *dispatch, const struct missed_digest *digest,
                           bool includes_text, struct buf *out)
{
    struct buf site = {0};
    mail_append_site_name(dispatch, &site);
    notice_cut(&site, SITE_BYTES_MAX);
    if (includes_text) {
        append_summary(dispatch, digest, buf_text(&site), out);
    } else {
        buf_printf(out,
                   digest->has_more     ? "[%s] More than %zu unread messages"
                   : digest->count == 1 ? "[%s] %zu unread message"
                                        : "[%s] %zu unread messages",
                   buf_text(&site), digest->count);
    }
    out->failed |= buf_failed(&site);
    buf_finish(&site);
}
