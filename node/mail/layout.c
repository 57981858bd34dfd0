/* A mail's life and its two parts. Styles are inline, because many mail programs drop the others.
 * Nothing is loaded from anywhere. */
#include "mail/layout.h"

#include "base/memory.h"
#include "base/random.h"
#include "mail/format.h"

#include <stdio.h>
#include <stdlib.h>

#define LINK_STYLE "color:#1d5fc2"
#define SMALL_STYLE "margin:0 0 12px;font-size:13px;color:#59636e"
/* For the programs that keep a style sheet. */
#define OPTIONAL_STYLES                                                                  \
    "@media(max-width:480px){body{padding:0!important}body>div{padding:16px!important}}" \
    "@media(prefers-color-scheme:dark){body{background:#0d1117!important}"               \
    "body>div{background:#161b22!important;color:#e6edf3!important}"                     \
    "div,h2{border-color:#3d444d!important}.small{color:#9ea7b3!important}"              \
    "a{color:#79b8ff!important}.button a{color:#ffffff!important}}"

struct mail *mail_create(enum mail_lane lane, const char *purpose, struct bytes to,
                         struct bytes user_id)
{
    struct mail *mail = NEW(struct mail);
    mail->language = LANGUAGE_ENGLISH;
    mail->lane = lane;
    mail->purpose = purpose;
    mail->deadline_ns = UINT64_MAX;
    random_bytes(mail->id, sizeof(mail->id));
    buf_init(&mail->text, MAIL_PART_BYTES_MAX);
    buf_init(&mail->html, MAIL_PART_BYTES_MAX);
    if (mail_is_address(to)) {
        memcpy(mail->to, to.data, to.size);
    }
    if (user_id.size > 0 && user_id.size < sizeof(mail->user_id)) {
        memcpy(mail->user_id, user_id.data, user_id.size);
    }
    return mail;
}

void mail_destroy(struct mail *mail)
{
    if (mail != NULL) {
        buf_finish(&mail->subject);
        buf_finish(&mail->headers);
        buf_finish(&mail->text);
        buf_finish(&mail->html);
        free(mail);
    }
}

bool mail_equals(const struct mail *a, const struct mail *b)
{
    return strcmp(a->to, b->to) == 0 &&
           bytes_equal(buf_bytes(&a->subject), buf_bytes(&b->subject)) &&
           bytes_equal(buf_bytes(&a->text), buf_bytes(&b->text));
}

/* ---- escaping ---- */

static void append_escaped(struct buf *html, struct bytes text)
{
    const char *data = text.data;
    for (size_t i = 0; i < text.size; i++) {
        const char *entity = data[i] == '&'   ? "&amp;"
                             : data[i] == '<' ? "&lt;"
                             : data[i] == '>' ? "&gt;"
                             : data[i] == '"' ? "&quot;"
                                              : NULL;
        buf_append(html, entity != NULL ? entity : &data[i], entity != NULL ? strlen(entity) : 1);
    }
}

static void add_line(struct mail *mail, struct bytes text)
{
    const size_t begin = mail->text.size;
    format_line(&mail->text, text, SIZE_MAX);
    if (mail->text.size > begin) {
        append_escaped(&mail->html,
                       (struct bytes){mail->text.data + begin, mail->text.size - begin});
    }
}

static void add_markup(struct mail *mail, const char *text, const char *html)
{
    buf_append_text(&mail->text, text);
    buf_append_text(&mail->html, html);
}

/* Each MAIL_STRUCK toggles `is_struck`. */
static void add_words(struct mail *mail, struct bytes rest, bool *is_struck)
{
    for (const char *mark; rest.size > 0 && (mark = memchr(rest.data, *MAIL_STRUCK, rest.size));) {
        const size_t size = (size_t)(mark - (const char *)rest.data);
        add_line(mail, (struct bytes){rest.data, size});
        add_markup(mail, "~~", *is_struck ? "</s>" : "<s>");
        *is_struck = !*is_struck;
        rest = (struct bytes){mark + 1, rest.size - size - 1};
    }
    add_line(mail, rest);
}

/* In the text the URL has a line of its own, where every program recognizes it. */
static void add_link(struct mail *mail, struct bytes label, const char *url, const char *style)
{
    buf_append_text(&mail->html, "<a href=\"");
    append_escaped(&mail->html, bytes_of_text(url));
    buf_printf(&mail->html, "\" style=\"%s\">", style);
    add_line(mail, label);
    add_markup(mail, ":\r\n", "</a>");
    format_line(&mail->text, bytes_of_text(url), SIZE_MAX);
}

/* ---- blocks ---- */

void mail_add_heading(struct mail *mail, struct bytes text)
{
    add_markup(mail, "", "<h1 dir=\"auto\" style=\"margin:0 0 16px;font-size:20px\">");
    add_line(mail, text);
    add_markup(mail, "\r\n\r\n", "</h1>\r\n");
}

void mail_add_paragraph(struct mail *mail, const char *format, ...)
{
    char *text;
    va_list arguments;
    va_start(arguments, format);
    const int size = vasprintf(&text, format, arguments);
    va_end(arguments);
    if (size < 0) {
        mail->text.failed = true;
        return;
    }
    add_markup(mail, "", "<p style=\"margin:0 0 16px\">");
    add_line(mail, (struct bytes){text, (size_t)size});
    add_markup(mail, "\r\n\r\n", "</p>\r\n");
    free(text);
}

void mail_add_translated(struct mail *mail, const char *const *arguments)
{
    SCOPED(buf) text = {};
    language_append(&text, mail->language, arguments);
    mail_add_paragraph(mail, "%s", buf_text(&text));
    mail->text.failed |= buf_failed(&text);
}

void mail_add_button(struct mail *mail, const char *label, const char *url)
{
    add_markup(mail, "", "<p class=\"button\" style=\"margin:20px 0\">");
    add_link(mail, bytes_of_text(language_text(mail->language, label)), url,
             "display:inline-block;padding:10px 18px;border-radius:6px;background:#1d5fc2;"
             "color:#ffffff;font-weight:600;text-decoration:none");
    add_markup(mail, "\r\n\r\n", "</p>\r\n");
}

/* Each line of the text part is marked, so that none can pass for the server's own. */
static void add_quoted_lines(struct mail *mail, struct bytes rest)
{
    bool is_struck = false;
    while (rest.size > 0) {
        const char *begin = rest.data;
        const char *end = memchr(begin, '\n', rest.size);
        const size_t size = end != NULL ? (size_t)(end - begin) : rest.size;
        const size_t used = size + (end != NULL);
        add_markup(mail, "\r\n> ", "");
        add_words(mail, (struct bytes){begin, size - (size > 0 && begin[size - 1] == '\r')},
                  &is_struck);
        rest = (struct bytes){begin + used, rest.size - used};
        add_markup(mail, "", rest.size > 0 ? "<br>" : "");
    }
}

void mail_add_section(struct mail *mail, struct bytes title, const char *url)
{
    add_markup(mail, "== ",
               "<h2 style=\"margin:16px 0 8px;padding-top:12px;font-size:15px;"
               "border-top:1px solid #d1d9e0\">");
    add_link(mail, title, url, LINK_STYLE);
    add_markup(mail, "\r\n\r\n", "</h2>\r\n");
}

/* The mark keeps a name of the other direction from taking along what follows it. */
static void end_author(struct mail *mail)
{
    add_markup(mail, "", mail->language->is_right_to_left ? "</b>&rlm;" : "</b>&lrm;");
}

void mail_add_context(struct mail *mail, struct bytes author, struct bytes text)
{
    add_markup(mail, ">> ", "<p class=\"small\" style=\"" SMALL_STYLE "\"><b dir=\"auto\">");
    add_line(mail, author);
    end_author(mail);
    add_markup(mail, ": ", ": <i dir=\"auto\">");
    add_words(mail, text, &(bool){false});
    add_markup(mail, "\r\n\r\n", "</i></p>\r\n");
}

/* A Latin name in a leading mention must not turn an Arabic or Hebrew sentence around. */
static const char *direction_of(const struct mail *mail, struct bytes text)
{
    const uint8_t *data = text.data;
    for (size_t i = 0; mail->language->is_right_to_left && i < text.size && data[0] == '@'; i++) {
        if (data[i] >= 0xd7 && data[i] <= 0xdb) {
            return "rtl";
        }
    }
    return "auto";
}

/* The bar keeps a text from passing for the next author's line. */
void mail_add_quote(struct mail *mail, struct bytes author, const char *when, struct bytes text)
{
    buf_printf(&mail->text, "[%s] ", when);
    add_markup(mail, "", "<div><b>");
    add_line(mail, author);
    end_author(mail);
    add_markup(mail, "", " <small class=\"small\" style=\"color:#59636e\">");
    append_escaped(&mail->html, bytes_of_text(when));
    const char *side = mail->language->is_right_to_left ? "right" : "left";
    buf_printf(&mail->html,
               "</small></div><div dir=\"%s\" style=\"margin:0 0 12px;padding-%s:10px;"
               "border-%s:3px solid #d1d9e0;white-space:pre-wrap\">",
               direction_of(mail, text), side, side);
    add_quoted_lines(mail, text);
    add_markup(mail, "\r\n\r\n", "</div>\r\n");
}

void mail_add_note(struct mail *mail, const char *text, const char *label, const char *url)
{
    add_markup(mail, "", "<p class=\"small\" style=\"" SMALL_STYLE "\">");
    const char *sentence = language_text(mail->language, text);
    add_line(mail, bytes_of_text(sentence));
    if (url != NULL) {
        const char *space = language_space_after(sentence);
        add_markup(mail, space, space);
        add_link(mail, bytes_of_text(language_text(mail->language, label)), url, LINK_STYLE);
    }
    add_markup(mail, "\r\n\r\n", "</p>\r\n");
}

void layout_append_page(struct buf *out, const struct mail *mail)
{
    /* Webmail keeps only what is inside the body. */
    const char *direction = mail->language->is_right_to_left ? " dir=\"rtl\"" : "";
    buf_printf(out,
               "<!DOCTYPE html>\r\n<html lang=\"%s\"%s><head><meta charset=\"utf-8\">"
               "<meta name=\"viewport\" content=\"width=device-width\">"
               "<meta name=\"color-scheme\" content=\"light dark\">\r\n"
               "<style>" OPTIONAL_STYLES "</style></head>\r\n"
               "<body style=\"margin:0;padding:16px;background:#f3f5f7\">"
               "<div%s style=\"max-width:560px;margin:0 auto;padding:24px 24px 12px;"
               "border-radius:8px;background:#ffffff;color:#1f2328;overflow-wrap:anywhere;"
               "font:15px/1.5 system-ui,'Segoe UI',Arial,sans-serif\">\r\n",
               mail->language->tag, direction, direction);
    buf_append(out, mail->html.data, mail->html.size);
    buf_append_text(out, "</div></body></html>\r\n");
    out->failed |= buf_failed(&mail->html);
}
