/* Writes the page. It loads nothing. */
#include "notice_page.h"

#include "http_internal.h"

#define HEAD                                                                    \
    "<meta charset=\"utf-8\">"                                                  \
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"  \
    "<meta name=\"color-scheme\" content=\"light dark\"><style>"                \
    "main{font:1rem/1.5 system-ui,sans-serif;max-width:28rem;margin:15vh auto;" \
    "padding:0 1rem}h1{font-size:1.4rem}button{font:inherit;padding:.5rem 1.25rem}</style>"
/* A form without an action posts to the page's own address, so the page never repeats the code. */
#define BUTTON "<form method=\"post\"><button name=\"List-Unsubscribe\" value=\"One-Click\">"

static void append_element(struct buf *out, const char *start, const char *text, const char *end)
{
    buf_append_text(out, start);
    for (; *text != '\0'; text++) {
        buf_append_text(out, *text == '&' ? "&amp;" : *text == '<' ? "&lt;" : (char[2]){*text});
    }
    buf_append_text(out, end);
}

void notice_page_show(const struct notice_page *page, const struct language *language,
                      struct answer *answer)
{
    struct buf *out = &answer->body;
    answer->status = page->status;
    answer->content_type = "text/html; charset=utf-8";
    buf_append_text(&answer->fields,
                    "content-security-policy: default-src 'none'; style-src 'unsafe-inline'; "
                    "base-uri 'none'; form-action 'self'; frame-ancestors 'none'\r\n"
                    "referrer-policy: no-referrer\r\nvary: accept-language\r\n");
    buf_printf(out, "<!doctype html>\n<html lang=\"%s\"%s>" HEAD, language->tag,
               language->is_right_to_left ? " dir=\"rtl\"" : "");
    append_element(out, "<title>", language_text(language, page->title), "</title><main>");
    append_element(out, "<h1>", language_text(language, page->title), "</h1>");
    append_element(out, "<p>", language_text(language, page->text), "</p>");
    if (page->offers_unsubscribe) {
        append_element(out, BUTTON, language_text(language, N_("Unsubscribe")), "</button></form>");
    } else {
        append_element(out, "<p><a href=\"./\">", language_text(language, N_("Open the chat")),
                       "</a></p>");
    }
    buf_append_text(out, "</main></html>\n");
}
