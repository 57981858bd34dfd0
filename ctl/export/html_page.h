/* A file of the HTML export. Everything that a user has written goes through html_page_text(). */
#ifndef RAFTOGRAM_CTL_EXPORT_HTML_PAGE_H
#define RAFTOGRAM_CTL_EXPORT_HTML_PAGE_H

#include "export/source.h"
#include "export/target.h"

#define HTML_STYLE_PATH "style.css"
extern const char html_style[];

/* Starts zeroed, with the first two members set. Failures go to the source. */
struct html_page {
    struct export_source *source;
    const struct export_target *target;
    struct buf text;     /* callers append markup here */
    char path[PATH_MAX]; /* under which the file is listed in SHA256SUMS */
    int fd;
    bool is_open;
};

/* Fails the export with `errno` unless `is_ok`. Returns false if anything has failed. */
bool html_page_check(struct html_page *page, bool is_ok);
void html_page_finish(struct html_page *page);

/* Creates a file. Paths are relative to the export. */
void html_page_open(struct html_page *page, const char *path);
/* Writes `text` if it has grown large. */
void html_page_drain(struct html_page *page);
void html_page_close(struct html_page *page);

/* Appends the beginning of a document, in a folder so many levels down. */
void html_page_head(struct html_page *page, int depth, const char *title, const char *subtitle);
/* Appends UTF-8 as text, also for a quoted attribute. Control characters become their pictures. */
void html_page_text(struct html_page *page, struct bytes text);
/* The same for a name within a line, whose direction must not affect its neighbors. */
void html_page_name(struct html_page *page, const char *name);
/* Appends the display name and the id, and counts the person. */
void html_page_person(struct html_page *page, struct export_person *person);
void html_page_time(struct html_page *page, int64_t unix_ms);

#endif
