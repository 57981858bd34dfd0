/* Removes from a forge's Markdown what its page hides. Each search ahead either skips what it has
 * passed or ends at the next sign of its kind, so the time is linear. */
#include "forge_text.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define CODE_INDENT 4

struct page {
    size_t folded_depth; /* of <details> */
    bool is_in_summary;
    bool has_no_comment_end;
    const char *label_end; /* of a link that is reduced to its label */
    const char *link_end;
    struct buf *out;
};

static bool is_at_line_start(const struct buf *out)
{
    return out->size == 0 || out->data[out->size - 1] == '\n';
}

static bool is_folded(const struct page *page)
{
    return page->folded_depth > 0 && !page->is_in_summary;
}

static bool is_tag(const char *name, const char *wanted)
{
    const size_t size = strlen(wanted);
    return strncasecmp(name, wanted, size) == 0 && name[size] != '\0' &&
           strchr(" \t\n/>", name[size]) != NULL;
}

static const char *skip_past(const char *at, const char *end)
{
    const char *found = strcasestr(at, end);
    return found != NULL ? found + strlen(end) : at + strlen(at);
}

/* Each take_ function returns the end of what it has read; NULL: the sign is only text. */

/* One that begins a line and never ends hides the rest. */
static const char *take_comment(struct page *page, const char *at)
{
    const char *end = page->has_no_comment_end ? NULL : strstr(at + 2, "-->");
    page->has_no_comment_end = end == NULL;
    return end != NULL ? end + 3 : is_at_line_start(page->out) ? at + strlen(at) : NULL;
}

/* Unknown tags stay, as in "Vec<T>". */
static const char *take_tag(struct page *page, const char *at)
{
    static const char *const hiding[][2] = {
        {"script", "</script>"}, {"style", "</style>"}, {"template", "</template>"}};
    static const char *const blocks[] = {"br",         "p",     "div",     "hr",     "h1", "h2",
                                         "h3",         "h4",    "ul",      "ol",     "li", "tr",
                                         "blockquote", "table", "details", "summary"};
    static const char *const others[] = {"a",   "b",   "i",   "em",      "strong", "code",
                                         "img", "sub", "sup", "picture", "source", "span",
                                         "kbd", "td",  "th",  "thead",   "tbody",  "pre"};
    const bool closes = at[1] == '/';
    const char *name = at + 1 + closes;
    const char *end = name + strcspn(name, "<>");
    if (*end++ != '>') {
        return NULL;
    }
    if (is_tag(name, "details")) {
        const bool is_open = memmem(name, (size_t)(end - name), " open", 5) != NULL;
        page->folded_depth += !closes && (!is_open || page->folded_depth > 0);
        page->folded_depth -= closes && page->folded_depth > 0;
        page->is_in_summary = false;
    } else if (is_tag(name, "summary")) {
        page->is_in_summary = !closes && page->folded_depth == 1;
    }
    for (size_t i = 0; i < COUNT(hiding); i++) {
        if (!closes && is_tag(name, hiding[i][0])) {
            return skip_past(end, hiding[i][1]);
        }
    }
    for (size_t i = 0; i < COUNT(blocks); i++) {
        if (is_tag(name, blocks[i])) {
            markup_end_line(page->out);
            return end;
        }
    }
    for (size_t i = 0; i < COUNT(others); i++) {
        if (is_tag(name, others[i])) {
            return end;
        }
    }
    return NULL;
}

/* "[name]: address", which also serves as a comment: "[//]: # (text)". */
static const char *take_definition(const char *at)
{
    const char *close = at + 1 + strcspn(at + 1, "[]\n");
    if (strncmp(close, "]:", 2) != 0 || at[1] == '^') {
        return NULL;
    }
    const char *address = close + 2 + strspn(close + 2, " \t");
    const char *end = address + strcspn(address, " \t\n");
    end += strspn(end, " \t");
    return end > address && strchr("\n\"'(", *end) != NULL ? end + strcspn(end, "\n") : NULL;
}

/* Returns the end of the "(address)" at `at`, and of the size that GitLab writes after it. */
static const char *skip_target(const char *at)
{
    size_t depth = 0;
    do {
        at += strcspn(at, "()[\n");
        if (*at != '(' && *at != ')') {
            return NULL;
        }
        depth = *at++ == '(' ? depth + 1 : depth - 1;
    } while (depth > 0);
    const bool has_size = strncmp(at, "{width=", 7) == 0 || strncmp(at, "{height=", 8) == 0;
    const char *brace = has_size ? at + strcspn(at, "}[\n") : at;
    return has_size && *brace == '}' ? brace + 1 : at;
}

/* Takes the start of a link that would be none here: a relative one, such as "![a](/uploads/b)", or
 * an image in the label of another. */
static const char *take_link(struct page *page, const char *at, bool is_in_label)
{
    const bool is_image = *at == '!';
    const char *label = at + is_image + 1;
    const char *close = label[-1] == '[' ? label + strcspn(label, "[]\n") : at;
    const char *end = strncmp(close, "](", 2) == 0 ? skip_target(close + 1) : NULL;
    if (end == NULL) {
        return NULL;
    }
    const char *address = close + 2 + (close[2] == '<');
    if (!(is_image && is_in_label) &&
        (strncasecmp(address, "https://", 8) == 0 || strncasecmp(address, "http://", 7) == 0)) {
        return NULL;
    }
    buf_append_text(page->out, is_image && close == label && !is_folded(page) ? "image" : "");
    page->label_end = close;
    page->link_end = end;
    return label;
}

void forge_text_append(const json_t *value, struct buf *out)
{
    SCOPED(buf) source = {};
    struct page page = {.out = out};
    markup_value(value, &source);
    const char *text = buf_text(&source);
    for (const char *at = text, *end; *at != '\0'; at = end) {
        const bool is_first = at == text || at[-1] == '\n';
        const size_t indent = is_first ? strspn(at, " ") : 0;
        const char *sign = indent < CODE_INDENT ? at + indent : at;
        end = strncmp(sign, "<!--", 4) == 0 ? take_comment(&page, sign)
              : *at == '<'                  ? take_tag(&page, at)
              : *sign == '[' && is_first    ? take_definition(sign)
                                            : NULL;
        if (at == page.label_end) {
            end = page.link_end;
        } else if (end == NULL && (*at == '[' || *at == '!')) {
            end = take_link(&page, at, !is_first && at[-1] == '[');
        }
        if (end != NULL) {
            end += is_at_line_start(out) ? strspn(end, " \t") : 0;
            continue;
        }
        end = *at == '`' ? markup_skip_code(at) : at + 1 + (*at == '\\' && ispunct((uint8_t)at[1]));
        if (is_folded(&page)) {
            continue;
        }
        if (*at != '\n') {
            buf_append(out, at, (size_t)(end - at));
            continue;
        }
        while (out->size > 0 && isspace(out->data[out->size - 1])) {
            buf_cut(out, out->size - 1);
        }
        markup_end_line(out);
    }
    while (out->size > 0 && isspace(out->data[out->size - 1])) {
        buf_cut(out, out->size - 1);
    }
    out->failed |= buf_failed(&source);
}
