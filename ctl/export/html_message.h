/* A message on the page of its month. Its text is shown as it was typed. */
#ifndef RAFTOGRAM_CTL_EXPORT_HTML_MESSAGE_H
#define RAFTOGRAM_CTL_EXPORT_HTML_MESSAGE_H

#include "export/html_page.h"
#include "export/timeline.h"

struct html_month {
    char name[sizeof("2026-03")];
    uint64_t begin_us;
    uint64_t end_us;
};
struct html_month html_month_of(const struct timeline_entry *entry);

/* True for a reply that stands below its root, which is on the same page. */
bool html_message_is_nested(const struct timeline *timeline, const struct html_month *month,
                            const struct timeline_entry *entry);
/* Appends a message or a stand-in with its nested replies, or a notice. */
void html_message_append(struct html_page *page, const struct timeline *timeline,
                         const struct html_month *month, const struct timeline_entry *entry);
/* Appends a paragraph, unless the metadata is empty. */
void html_message_append_metadata(struct html_page *page, struct bytes metadata);

#endif
