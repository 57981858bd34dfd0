/* Writes messages as HTML. */
#include "export/html_message.h"

#include "base/base64.h"
#include "base/utf8.h"
#include "chat/accounts/account.h"
#include "chat/metadata/metadata.h"
#include "export/html_cards.h"
#include "export/html_file.h"
#include "store/message_extras.h"

#include <inttypes.h>
#include <time.h>

#define SECOND_US 1000000

struct writer {
    struct html_page *page;
    struct buf *out;
    const struct timeline *timeline;
    const struct html_month *month;
};

struct html_month html_month_of(const struct timeline_entry *entry)
{
    const time_t seconds = (time_t)(entry->unix_us / SECOND_US);
    struct tm now = {0};
    (void)gmtime_r(&seconds, &now);
    struct tm first = {.tm_year = now.tm_year, .tm_mon = now.tm_mon, .tm_mday = 1};
    struct tm next = {.tm_year = now.tm_year, .tm_mon = now.tm_mon + 1, .tm_mday = 1};
    struct html_month month = {.begin_us = (uint64_t)timegm(&first) * SECOND_US,
                               .end_us = (uint64_t)timegm(&next) * SECOND_US};
    (void)strftime(month.name, sizeof(month.name), "%Y-%m", &now);
    return month;
}

bool html_message_is_nested(const struct timeline *timeline, const struct html_month *month,
                            const struct timeline_entry *entry)
{
    return entry->kind == MESSAGE_PLAIN && entry->parent != 0 &&
           timeline->entries[entry->parent].unix_us >= month->begin_us;
}

/* ---- parts ---- */

static void append_payload(const struct writer *writer, const struct message *row)
{
    const struct bytes payload = message_payload(row);
    if (payload.size > 0 && bytes_is_utf8(payload)) {
        html_page_text(writer->page, payload);
        return;
    }
    SCOPED(buf) text = {};
    const bool is_text = timeline_append_text(row, &text);
    (void)export_source_has_memory(writer->page->source, !buf_failed(&text));
    html_page_text(writer->page, buf_bytes(&text));
    if (!is_text) {
        buf_append_text(writer->out, "\n<small>This is not UTF-8. In Base64: ");
        base64_append(writer->out, payload, BASE64_PADDED);
        buf_append_text(writer->out, "</small>");
    }
}

void html_message_append_metadata(struct html_page *page, struct bytes metadata)
{
    size_t count = 0;
    for (struct metadata_entry entry; metadata_next(&metadata, &entry); count++) {
        buf_append_text(&page->text, count == 0 ? "<p class=\"note\">Metadata: " : "; ");
        html_page_name(page, entry.key);
        buf_append_text(&page->text, " = ");
        html_page_name(page, entry.value);
    }
    buf_append_text(&page->text, count > 0 ? "</p>" : "");
}

static void append_text(const struct writer *writer, const struct message *row)
{
    buf_append_text(writer->out, "<p class=\"text\">");
    append_payload(writer, row);
    buf_append_text(writer->out, "</p>");
    html_cards_append(writer->page, message_extras_link_previews(message_extras(row)));
    html_message_append_metadata(writer->page, message_extras_metadata(message_extras(row)));
}

static void append_person(const struct writer *writer, struct bytes id)
{
    struct export_person *person = export_source_person(writer->page->source, id);
    if (person != NULL) {
        html_page_person(writer->page, person);
    }
}

/* Appends who really wrote a row, if that is not its author, and when. */
static void append_origin(const struct writer *writer, const struct message *row)
{
    if (row->sender_size > 0) {
        buf_append_text(writer->out, ", sent by ");
        append_person(writer, message_sender_id(row));
    }
    buf_append_text(writer->out, row->is_from_hook ? ", through a webhook " : " ");
    html_page_time(writer->page, row->timestamp_ms);
}

/* Appends "VERB by NAME TIME". */
static void append_act(const struct writer *writer, const char *verb, const struct message *row)
{
    buf_printf(writer->out, "%s by ", verb);
    append_person(writer, message_author_id(row));
    append_origin(writer, row);
}

/* An erasure leaves no row that says who deleted it. */
static void append_deletion(const struct writer *writer, const struct timeline_entry *entry)
{
    const struct timeline_entry *deletion =
        timeline_next_child(writer->timeline, entry, NULL, MESSAGE_DELETE);
    struct message *row = deletion != NULL ? timeline_read(writer->timeline, deletion) : NULL;
    if (row != NULL) {
        append_act(writer, "<strong>Deleted</strong>", row);
    } else {
        buf_append_text(writer->out, "<strong>Deleted</strong>");
    }
    message_unref(row);
}

static void append_link(const struct writer *writer, const struct timeline_entry *entry)
{
    const uint64_t sequence = timeline_sequence(writer->timeline, entry);
    buf_printf(writer->out, "<a href=\"%s.html#m%" PRIu64 "\">message %" PRIu64 "</a>",
               html_month_of(entry).name, sequence, sequence);
}

static void append_reference(const struct writer *writer, const char *words, uint64_t sequence)
{
    const struct timeline_entry *other = timeline_find(writer->timeline, sequence);
    buf_printf(writer->out, "<p class=\"note\">%s ", words);
    if (other != NULL && other->is_shown) {
        append_link(writer, other);
    } else {
        buf_printf(writer->out, "message %" PRIu64 ", which is not in this export", sequence);
    }
    buf_append_text(writer->out, "</p>");
}

static void append_version(const struct writer *writer, const struct timeline_entry *version,
                           bool is_deleted_alone)
{
    struct message *row = timeline_read(writer->timeline, version);
    if (row == NULL) {
        return;
    }
    buf_append_text(writer->out, "<div class=\"version\"><p class=\"note\">");
    append_act(writer, version->kind == MESSAGE_PLAIN ? "Original text" : "Earlier version", row);
    buf_append_text(writer->out, is_deleted_alone ? " <strong>Deleted</strong></p>" : "</p>");
    append_text(writer, row);
    buf_append_text(writer->out, "</div>");
    message_unref(row);
    html_page_drain(writer->page);
}

static void append_streamed(const struct writer *writer, const struct timeline_entry *entry)
{
    SCOPED(buf) texts = {};
    timeline_list_streamed(writer->timeline, entry, &texts);
    struct bytes rest = buf_bytes(&texts);
    for (struct bytes text; account_list_next(&rest, &text);) {
        buf_append_text(writer->out, "<div class=\"version\"><p class=\"note\">Shown while it was "
                                     "streamed</p><p class=\"text\">");
        html_page_text(writer->page, text);
        buf_append_text(writer->out, "</p></div>");
        html_page_drain(writer->page);
    }
}

/* Appends the current text, and then the others from the oldest on. A stand-in has no `row`. */
static void append_texts(const struct writer *writer, const struct timeline_entry *entry,
                         const struct message *row)
{
    const struct timeline_entry *current = timeline_current(writer->timeline, entry);
    struct message *edited = current != entry ? timeline_read(writer->timeline, current) : NULL;
    if (edited != NULL) {
        append_text(writer, edited);
        buf_append_text(writer->out, "<p class=\"note\">");
        append_act(writer, "Edited", edited);
        buf_append_text(writer->out, "</p>");
        message_unref(edited);
    } else if (row != NULL) {
        append_text(writer, row);
    }
    if (current != entry && timeline_has_original(entry)) {
        append_version(writer, entry, false);
    }
    append_streamed(writer, entry);
    for (const struct timeline_entry *edit = NULL;
         (edit = timeline_next_child(writer->timeline, entry, edit, MESSAGE_EDIT)) != NULL;) {
        if (edit != current) {
            append_version(writer, edit, edit->is_deleted && !entry->is_deleted);
        }
    }
}

static void append_reactions(const struct writer *writer, const struct timeline_entry *entry)
{
    const struct timeline_entry *last = NULL;
    for (const struct timeline_entry *each;
         (each = timeline_next_child(writer->timeline, entry, last, MESSAGE_REACTION)) != NULL;
         last = each) {
        struct message *row = timeline_read(writer->timeline, each);
        SCOPED(buf) emoji = {};
        utf8_append_repaired(&emoji, row != NULL ? message_payload(row) : bytes_of_text(""));
        buf_append_text(writer->out, last == NULL ? "<p class=\"note\">Reactions: " : "; ");
        html_page_name(writer->page, buf_text(&emoji));
        (void)export_source_has_memory(writer->page->source, !buf_failed(&emoji));
        buf_append_byte(writer->out, ' ');
        html_page_person(writer->page, each->author);
        if (each->is_deleted) {
            buf_append_text(writer->out, ", ");
            append_deletion(writer, each);
        }
        message_unref(row);
        html_page_drain(writer->page);
    }
    buf_append_text(writer->out, last != NULL ? "</p>" : "");
}

/* ---- messages ---- */

static void append_header(const struct writer *writer, const struct timeline_entry *entry,
                          const struct message *row)
{
    const bool is_also_in_channel = row->thread_sequence != 0 && !row->is_thread_only;
    buf_append_text(writer->out, "<header><b>");
    html_page_person(writer->page, entry->author);
    buf_append_text(writer->out, "</b>");
    append_origin(writer, row);
    buf_printf(writer->out, " <small>no. %" PRIu64 "%s%s%s%s</small></header>", row->sequence,
               entry->is_pinned ? ", pinned" : "", message_is_imported(row) ? ", imported" : "",
               is_also_in_channel ? ", also sent to the channel" : "",
               entry->is_in_range ? "" : ", included for its thread");
}

/* These two leave the article open. */
static void append_stand_in(const struct writer *writer, const struct timeline_entry *entry)
{
    const uint64_t sequence = timeline_sequence(writer->timeline, entry);
    buf_printf(writer->out,
               "<article id=\"m%" PRIu64 "\"><div%s><p class=\"note\">Message no. %" PRIu64
               " %s.</p>",
               sequence, entry->has_kept_parts ? " class=\"deleted\"" : "", sequence,
               entry->is_gone ? "had already expired or been purged" : "was deleted");
    append_texts(writer, entry, NULL);
    append_reactions(writer, entry);
    buf_append_text(writer->out, "</div>");
}

static void append_article(const struct writer *writer, const struct timeline_entry *entry,
                           const struct message *row, bool is_nested)
{
    buf_printf(writer->out, "<article id=\"m%" PRIu64 "\"><div%s>", row->sequence,
               timeline_is_removed(entry) ? " class=\"deleted\"" : "");
    append_header(writer, entry, row);
    if (entry->is_deleted) {
        buf_append_text(writer->out, "<p>");
        append_deletion(writer, entry);
        buf_append_text(writer->out, "</p>");
    }
    if (entry->is_expired) {
        buf_append_text(writer->out,
                        "<p><strong>Removed by retention.</strong> A hold has kept it.</p>");
    }
    if (row->thread_sequence != 0 && !is_nested) {
        append_reference(writer, "In the thread of", row->thread_sequence);
    }
    if (row->target_sequence != 0 && row->target_sequence != row->thread_sequence) {
        append_reference(writer, "In reply to", row->target_sequence);
    }
    append_texts(writer, entry, row);
    struct bytes files = message_files(row);
    for (struct message_file file; message_files_next(&files, &file);) {
        html_file_add(writer->page, &file);
    }
    append_reactions(writer, entry);
    buf_append_text(writer->out, "</div>");
    html_page_drain(writer->page);
}

/* Replies of later months are on their own pages. Only the first of each month is linked. */
static void append_replies(const struct writer *writer, const struct timeline_entry *root)
{
    uint64_t linked_until_us = writer->month->end_us;
    const struct timeline_entry *last = NULL;
    for (const struct timeline_entry *reply;
         (reply = timeline_next_child(writer->timeline, root, last, MESSAGE_PLAIN)) != NULL;
         last = reply) {
        buf_append_text(writer->out, last == NULL ? "\n<div class=\"thread\">\n" : "");
        if (reply->unix_us >= linked_until_us) {
            const struct html_month later = html_month_of(reply);
            linked_until_us = later.end_us;
            buf_printf(writer->out, "<p class=\"note\">Continued in %s: ", later.name);
            append_link(writer, reply);
            buf_append_text(writer->out, "</p>\n");
        }
        struct message *row =
            reply->unix_us < writer->month->end_us ? timeline_read(writer->timeline, reply) : NULL;
        if (row != NULL) {
            append_article(writer, reply, row, true);
            buf_append_text(writer->out, "</article>\n");
        }
        message_unref(row);
    }
    buf_append_text(writer->out, last != NULL ? "</div>" : "");
}

static void append_notice(const struct writer *writer, const struct message *row)
{
    const struct bytes member = message_payload(row);
    const bool has_joined = row->kind == MESSAGE_JOINED;
    buf_printf(writer->out, "<p class=\"note\" id=\"m%" PRIu64 "\">", row->sequence);
    append_person(writer, member);
    if (row->author_size == 0 || bytes_equal(member, message_author_id(row))) {
        buf_append_text(writer->out, has_joined ? " joined" : " left");
        append_origin(writer, row);
    } else {
        append_act(writer, has_joined ? " was added" : " was removed", row);
    }
    buf_append_text(writer->out, "</p>\n");
    html_page_drain(writer->page);
}

void html_message_append(struct html_page *page, const struct timeline *timeline,
                         const struct html_month *month, const struct timeline_entry *entry)
{
    const struct writer writer = {page, &page->text, timeline, month};
    struct message *row = entry->is_stand_in ? NULL : timeline_read(timeline, entry);
    if (entry->is_stand_in) {
        append_stand_in(&writer, entry);
    } else if (row != NULL && entry->kind == MESSAGE_PLAIN) {
        append_article(&writer, entry, row, false);
    } else if (row != NULL) {
        append_notice(&writer, row);
    }
    message_unref(row);
    if (entry->kind == MESSAGE_PLAIN) {
        append_replies(&writer, entry);
        buf_append_text(&page->text, "</article>\n");
    }
}
