/* Escapes text and writes pages. */
#include "export/html_page.h"

#include "base/utc.h"
#include "base/write.h"
#include "export/sums.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define COLLECTED_BYTES_MAX (256u << 10)
/* Not every browser counts a neighboring file as 'self'. */
#define POLICY                                                                 \
    "default-src 'none'; style-src 'self' file:; img-src 'self' file: data:; " \
    "media-src 'self' file:; base-uri 'none'; form-action 'none'"

const char html_style[] =
    ":root { color-scheme: light dark; --line: #8886; --alert: #b3261e; }\n"
    "@media (prefers-color-scheme: dark) { :root { --alert: #ff9a90; } }\n"
    "body { font: 1rem/1.45 system-ui, sans-serif; max-width: 50rem; margin: 0 auto;\n"
    "  padding: 1rem; overflow-wrap: anywhere; }\n"
    "h1 { font-size: 1.5rem; margin-block: .5rem; }\n"
    "h2 { font-size: 1.1rem; margin-block: 1.5rem .5rem; border-bottom: 1px solid var(--line); }\n"
    "nav { display: flex; flex-wrap: wrap; gap: .25rem 1.25rem; margin-block: .5rem; }\n"
    "ul { padding-inline-start: 1.25rem; margin-block: .25rem; }\n"
    "dt { font-weight: bold; } dd { margin: 0 0 .4rem; }\n"
    "article { margin-block: .8rem; }\n"
    "article:target { outline: 2px solid Highlight; outline-offset: .25rem; }\n"
    "small, time, .note { font-size: .85rem; opacity: .8; }\n"
    "time { white-space: nowrap; }\n"
    "p { margin: .1rem 0; }\n"
    ".text { white-space: pre-wrap; overflow: hidden; unicode-bidi: plaintext; }\n"
    ".thread, .version { border-inline-start: 3px solid var(--line);\n"
    "  padding-inline-start: .75rem; margin: .3rem 0 .3rem .5rem; }\n"
    ".version { border-inline-start-style: dotted; }\n"
    ".deleted { border: 1px solid var(--alert); padding: .4rem .6rem; }\n"
    "strong { color: var(--alert); }\n"
    ".card { border: 1px solid var(--line); border-radius: .4rem; padding: .4rem .6rem;\n"
    "  margin-block: .3rem; max-width: 30rem; }\n"
    ".card .title { font-weight: bold; }\n"
    "audio { display: block; max-width: 100%; }\n"
    "img { display: block; max-width: min(100%, 24rem); max-height: 18rem; }\n";

bool html_page_check(struct html_page *page, bool is_ok)
{
    if (!is_ok) {
        export_source_fail(page->source, "%s: %s", page->target->path, strerror(errno));
    }
    return !page->source->has_failed;
}

void html_page_finish(struct html_page *page)
{
    html_page_close(page);
    buf_finish(&page->text);
}

/* ---- the file ---- */

void html_page_open(struct html_page *page, const char *path)
{
    if (!page->source->has_failed) {
        page->fd = openat(page->target->fd, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                          S_IRUSR | S_IWUSR);
        page->is_open = html_page_check(page, page->fd >= 0);
        (void)snprintf(page->path, sizeof(page->path), "%s", path);
    }
}

static void write_text(struct html_page *page)
{
    if (page->is_open && export_source_has_memory(page->source, !buf_failed(&page->text))) {
        export_sums_add(page->source, buf_bytes(&page->text));
        errno = write_all(page->fd, page->text.data, page->text.size);
        (void)html_page_check(page, errno == 0);
    }
    buf_reset(&page->text);
}

void html_page_drain(struct html_page *page)
{
    if (page->text.size > COLLECTED_BYTES_MAX) {
        write_text(page);
    }
}

void html_page_close(struct html_page *page)
{
    write_text(page);
    if (page->is_open) {
        (void)html_page_check(page, close(page->fd) == 0);
        export_sums_end_file(page->source, page->path);
    }
    page->is_open = false;
}

/* ---- markup ---- */

void html_page_head(struct html_page *page, int depth, const char *title, const char *subtitle)
{
    buf_printf(&page->text,
               "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
               "<meta http-equiv=\"Content-Security-Policy\" content=\"" POLICY "\">\n"
               "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
               "<link rel=\"stylesheet\" href=\"%.*s" HTML_STYLE_PATH "\">\n<title>",
               depth * (int)strlen("../"), "../../");
    html_page_text(page, bytes_of_text(title));
    buf_printf(&page->text, "%s%s</title>\n", subtitle[0] != '\0' ? ", " : "", subtitle);
}

void html_page_text(struct html_page *page, struct bytes text)
{
    static const char *const entities[256] = {
        ['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&#39;"};
    const uint8_t *data = text.size > 0 ? text.data : (const uint8_t *)"";
    size_t copied = 0;
    for (size_t at = 0; at < text.size; at++) {
        const uint8_t byte = data[at];
        const bool is_control = byte < ' ' && byte != '\n' && byte != '\t' && byte != '\r';
        if (entities[byte] == NULL && !is_control) {
            continue;
        }
        buf_append(&page->text, data + copied, at - copied);
        copied = at + 1;
        if (is_control) {
            buf_printf(&page->text, "&#x24%02x;", byte);
        } else {
            buf_append_text(&page->text, entities[byte]);
        }
    }
    buf_append(&page->text, data + copied, text.size - copied);
}

/* <bdi> alone is not enough, because U+2069 in the name would end the isolation. So the explicit
 * formatting characters, U+202A to U+202E and U+2066 to U+2069, become U+FFFD. */
void html_page_name(struct html_page *page, const char *name)
{
    buf_append_text(&page->text, "<bdi>");
    const size_t start = page->text.size;
    html_page_text(page, bytes_of_text(name));
    for (size_t i = start; i + 2 < page->text.size; i++) {
        uint8_t *at = page->text.data + i;
        if (at[0] == 0xe2 && ((at[1] == 0x80 && at[2] >= 0xaa && at[2] <= 0xae) ||
                              (at[1] == 0x81 && at[2] >= 0xa6 && at[2] <= 0xa9))) {
            memcpy(at, (const uint8_t[]){0xef, 0xbf, 0xbd}, 3);
        }
    }
    buf_append_text(&page->text, "</bdi>");
}

void html_page_person(struct html_page *page, struct export_person *person)
{
    page->source->counts.people += !person->is_named;
    person->is_named = true;
    html_page_name(page, person->name[0] != '\0' ? person->name : "Somebody without a name");
    if (strcmp(person->name, person->id) != 0) {
        buf_append_text(&page->text, " <small>(");
        html_page_name(page, person->id);
        buf_append_text(&page->text, ")</small>");
    }
}

void html_page_time(struct html_page *page, int64_t unix_ms)
{
    struct utc_text time = utc_format(unix_ms, UTC_SECONDS);
    *strchrnul(time.text, 'Z') = '\0';
    char *middle = strchr(time.text, 'T');
    if (middle != NULL) {
        *middle = ' ';
    }
    buf_append_text(&page->text, "<time>");
    buf_append_text(&page->text, time.text);
    buf_append_text(&page->text, " UTC</time>");
}
