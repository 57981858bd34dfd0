/* The person comes first and the organization last, because a phone shows about 40 characters. */
#include "services/notifications/missed_subject.h"

#include "chat/scheduled/reminder.h"
#include "markup/plain.h"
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

/* What the most important message is, if its author is the only one, and if others wrote too. */
struct summary {
    const char *alone;
    const char *with_others[2];
};

static const struct summary of_rank[] = {
    [MISSED_DIRECT] = {N_("{name} sent you a direct message"),
                       {NN_("{name} sent you a direct message, and {count} other wrote",
                            "{name} sent you a direct message, and {count} others wrote")}},
    [MISSED_MENTION] = {N_("{name} mentioned you in {channel}"),
                        {NN_("{name} mentioned you in {channel}, and {count} other wrote",
                             "{name} mentioned you in {channel}, and {count} others wrote")}},
    [MISSED_EVERYONE] = {N_("{name} mentioned everyone in {channel}"),
                         {NN_("{name} mentioned everyone in {channel}, and {count} other wrote",
                              "{name} mentioned everyone in {channel}, and {count} others wrote")}},
    [MISSED_REPLY] = {N_("{name} replied in {channel}"),
                      {NN_("{name} replied in {channel}, and {count} other wrote",
                           "{name} replied in {channel}, and {count} others wrote")}},
    [MISSED_OTHER] = {N_("{name} wrote in {channel}"),
                      {NN_("{name} wrote in {channel}, and {count} other wrote",
                           "{name} wrote in {channel}, and {count} others wrote")}},
};
static const struct summary of_directs = {
    N_("{name} sent you direct messages"),
    {NN_("{name} sent you direct messages, and {count} other wrote",
         "{name} sent you direct messages, and {count} others wrote")}};
static const struct summary of_reminder = {N_("You have a reminder"),
                                           {NN_("You have a reminder, and {count} other wrote",
                                                "You have a reminder, and {count} others wrote")}};
static const struct summary of_reminders = {N_("You have reminders"),
                                            {NN_("You have reminders, and {count} other wrote",
                                                 "You have reminders, and {count} others wrote")}};

static const struct summary *summary_of(const struct missed_digest *digest,
                                        const struct missed_message *top)
{
    size_t count = 0;
    for (size_t i = 0; i < digest->count; i++) {
        count += digest->messages[i].rank == top->rank && is_same_author(&digest->messages[i], top);
    }
    if (message_is_reminder(top->content.original)) {
        return count == 1 ? &of_reminder : &of_reminders;
    }
    return top->rank == MISSED_DIRECT && count > 1 ? &of_directs : &of_rank[top->rank];
}

static void append_summary(const struct notice_writer *writer, const struct missed_digest *digest,
                           const char *site, struct buf *out)
{
    const struct missed_message *top = digest->messages;
    while (top->rank != top->section.rank) {
        top++;
    }
    SCOPED(buf) author = {}, channel = {};
    notice_append_marked_author(writer, top->content.original, &author);
    if (top->rank != MISSED_DIRECT) {
        notice_append_channel(writer, &digest->channels[top->channel].info, &channel);
    }
    const struct summary *summary = summary_of(digest, top);
    const size_t others = count_authors(digest) - 1;
    if (others == 0) {
        TRANSLATE(out, writer->language, summary->alone, "name", buf_text(&author), "channel",
                  buf_text(&channel));
    } else {
        TRANSLATE_PLURAL(out, writer->language, others, summary->with_others[0],
                         summary->with_others[1], "name", buf_text(&author), "channel",
                         buf_text(&channel));
    }
    buf_printf(out, " [%s]", site);
    out->failed |= buf_failed(&author) || buf_failed(&channel);
}

void missed_subject_append(const struct notice_writer *writer, const struct missed_digest *digest,
                           bool includes_text, struct buf *out)
{
    SCOPED(buf) site = {};
    mail_append_site_name(writer->dispatch, &site);
    (void)plain_shorten(&site, SITE_BYTES_MAX, PLAIN_STRUCK_MARK);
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
}
