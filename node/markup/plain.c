/* The blocks of a text, by the rules of web/markup/chat_blocks.js. */
#include "markup/plain.h"

#include "base/text.h"
#include "markup/plain_inline.h"

#include <ctype.h>
#include <string.h>

#define BLANKS " \t"
#define DIGITS "0123456789"
#define CODE_INDENT 4
#define QUOTE_SIGNS_MAX 4 /* so many in a row are a merge conflict */
#define LEVEL_MAX 12
#define COLUMNS_MAX 30
#define BLOCKS_MIN 1000

struct reader {
    const struct plain_options *options;
    struct buf *out;
    bool has_tokens;
    bool is_in_list;
    size_t depth;            /* of the quotation that the last block was in */
    const char *text_end;    /* the line after the last text; indented, it continues that */
    const char *quiet_until; /* no mentions, headings or tildes follow an unclosed fence */
    const char *paragraph_end;
    bool is_signed; /* see read_paragraph() */
    bool adds_box;  /* one of those lines has a "+" and a box */
    /* For backticks and tildes, by depth: no fence before this line is closed. */
    const char *unclosed_until[2][LEVEL_MAX + 1];
};

static const char *end_of(const char *line)
{
    return strchrnul(line, '\n');
}

static const char *after(const char *line)
{
    return end_of(line) + (*end_of(line) == '\n');
}

static struct bytes span(const char *begin, const char *end)
{
    return (struct bytes){begin, (size_t)(end - begin)};
}

static const char *skip_blanks(const char *at)
{
    return at + strspn(at, BLANKS);
}

static const char *trim_end(const char *begin, const char *end)
{
    while (end > begin && isblank((unsigned char)end[-1])) {
        end--;
    }
    return end;
}

static bool has_only(const char *at, const char *signs)
{
    return at + strspn(at, signs) == end_of(at);
}

static bool is_indented(const char *line)
{
    const size_t spaces = strspn(line, " ");
    return spaces >= CODE_INDENT || line[spaces] == '\t';
}

static bool is_before(const char *line, const char *limit)
{
    return limit != NULL && line < limit;
}

/* Returns the content of a line in a quotation of this depth; NULL if it is outside. */
static const char *unquote(const char *line, size_t depth)
{
    if (*line == '\0') {
        return NULL;
    }
    for (; depth > 0; depth--) {
        line = skip_blanks(line);
        if (*line != '>') {
            return NULL;
        }
        line += 1 + (line[1] == ' ');
    }
    return line;
}

/* ---- code ---- */

/* Returns the number of marks if the line opens a fence, and otherwise 0. */
static size_t fence_size(const char *at)
{
    const size_t size = strspn(at, *at == '~' ? "~" : "`");
    const char *other = *at == '~' ? "~~" : "`";
    return size >= 3 && !memmem(at + size, span(at + size, end_of(at)).size, other, strlen(other))
               ? size
               : 0;
}

/* Returns the line that closes the fence at `at`, or NULL. */
static const char *find_closing(struct reader *reader, const char *at, size_t depth)
{
    const size_t size = fence_size(at);
    const char *signs = *at == '~' ? "~" : "`";
    const char **unclosed_until = &reader->unclosed_until[*at == '~'][depth];
    if (size == 0 || is_before(at, *unclosed_until)) {
        return NULL;
    }
    const char *line = after(at);
    for (const char *text; (text = unquote(line, depth)) != NULL; line = after(line)) {
        const char *marks = skip_blanks(text);
        const size_t count = strspn(marks, signs);
        if (count >= size && has_only(marks + count, BLANKS) &&
            (reader->is_in_list || !is_indented(text))) {
            return line;
        }
    }
    *unclosed_until = line;
    return NULL;
}

/* Words after the opening marks are code too, unless they name a language. */
static void append_code(struct reader *reader, const char *at, const char *closing, size_t depth)
{
    const char *info = skip_blanks(at + fence_size(at));
    const struct bytes words = span(info, trim_end(info, end_of(info)));
    size_t count = 0;
    while (count < words.size &&
           (isalnum((unsigned char)info[count]) || strchr("_+#.-", info[count]))) {
        count++;
    }
    const char *separator = "";
    buf_append_byte(reader->out, PLAIN_CODE);
    if (count < words.size || count > 30) {
        buf_append(reader->out, words.data, words.size);
        separator = "\n";
    }
    for (const char *line = after(at); line < closing; line = after(line), separator = "\n") {
        const struct bytes code = span(unquote(line, depth), end_of(line));
        buf_append_text(reader->out, separator);
        buf_append(reader->out, code.data, code.size);
    }
    buf_append_byte(reader->out, PLAIN_CODE);
}

static void append_code_tokens(struct reader *reader, const char *at, const char *closing,
                               size_t depth)
{
    const struct bytes info = span(at + fence_size(at), end_of(at));
    buf_printf(reader->out, "%c```%.*s\n", PLAIN_CODE, (int)info.size, (const char *)info.data);
    for (const char *line = after(at); line < closing; line = after(line)) {
        const struct bytes code = span(unquote(line, depth), after(line));
        buf_append(reader->out, code.data, code.size);
    }
    buf_printf(reader->out, "```%c", PLAIN_CODE);
}

/* Whether three backticks begin code that does not end in this line. */
static bool opens_code(const char *at)
{
    const char *end = end_of(at);
    while (at < end) {
        const size_t size = *at == '`' ? strspn(at, "`") : 0;
        const char *closing = size > 0 ? plain_find_code_end(at, end) : NULL;
        if (closing == NULL && size >= 3) {
            return true;
        }
        const bool is_escape = *at == '\\' && (at[1] == '\\' || at[1] == '`');
        at = closing != NULL ? closing + strspn(closing, "`")
                             : at + (size > 0 ? size : 1u + is_escape);
    }
    return false;
}

/* Three backticks may open code in one line and close it in another. Returns the last line. */
static const char *find_last_line(struct reader *reader, const char *line, size_t depth)
{
    for (const char *rest = skip_blanks(line); opens_code(rest);) {
        const char *next = line;
        const char *text;
        const char *marks = NULL;
        while (marks == NULL && (text = unquote(next = after(next), depth)) != NULL) {
            marks = memmem(text, span(text, end_of(text)).size, "```", 3);
        }
        if (marks == NULL ||
            (fence_size(rest) == 0 && find_closing(reader, skip_blanks(text), depth) != NULL)) {
            break;
        }
        line = next;
        rest = marks + strspn(marks, "`");
    }
    return line;
}

/* ---- tables ---- */

/* Appends the cells with bars between them, and returns their number. */
static size_t join_cells(const char *line, struct buf *out)
{
    const char *at = skip_blanks(line);
    const char *end = trim_end(at, end_of(at));
    at += *at == '|';
    end -= end > at && end[-1] == '|' && end[-2] != '\\';
    for (size_t count = 1;; count++) {
        const char *bar = at;
        while (bar < end && (*bar != '|' || bar[-1] == '\\')) {
            bar++;
        }
        at = skip_blanks(at);
        for (const char *last = trim_end(at, bar); at < last; at++) {
            buf_append(out, at, at[0] != '\\' || at[1] != '|');
        }
        if (bar >= end) {
            return count;
        }
        buf_append_text(out, " | ");
        at = bar + 1;
    }
}

static bool is_row(const char *text)
{
    return text != NULL && memchr(text, '|', span(text, end_of(text)).size) != NULL;
}

/* Returns the last line of the table that begins at `text`, or NULL if none does. */
static const char *append_table(struct reader *reader, const char *text, size_t depth,
                                const struct plain_options *options)
{
    const char *rule = unquote(after(text), depth);
    if (!is_row(text) || !is_row(rule) || !has_only(rule, "|:-" BLANKS) ||
        rule[strcspn(rule, "-\n")] != '-') {
        return NULL;
    }
    SCOPED(buf) row = {};
    const size_t count = join_cells(rule, &row);
    const char *last = count <= COLUMNS_MAX && count == join_cells(text, &row) ? rule : NULL;
    while (last != NULL) {
        buf_reset(&row);
        (void)join_cells(text, &row);
        plain_append_inline(buf_bytes(&row), options, reader->out);
        text = unquote(after(last), depth);
        if (!is_row(text) || reader->out->size > reader->options->size_max) {
            break;
        }
        buf_append_byte(reader->out, '\n');
        last = text;
    }
    reader->out->failed |= buf_failed(&row);
    return last;
}

/* ---- lines ---- */

static bool begins_with_box(const char *at)
{
    return at[0] == '[' && at[1] != '\0' && strchr(" xX", at[1]) != NULL && at[2] == ']';
}

/* Finds whether the lines from here to an empty one or to code are a diff, or values with signs. */
static void read_paragraph(struct reader *reader, const char *line)
{
    reader->is_signed = reader->adds_box = false;
    for (; *line != '\0' && *line != '\n' && !memmem(line, span(line, end_of(line)).size, "```", 3);
         line = after(line)) {
        const char *at = line + strspn(line, "> ");
        reader->is_signed |=
            strncmp(at, "+ ", 2) == 0 || strncmp(at, "+++ ", 4) == 0 || strncmp(at, "@@ -", 4) == 0;
        for (const char *next = at; *at == '+' && *next != '\0' && *next != '\n'; next++) {
            reader->adds_box |= begins_with_box(next);
        }
    }
    reader->paragraph_end = line;
}

/* Returns the box that begins an item of a checklist, or NULL. */
static const char *find_box(const char *at)
{
    const bool is_box = begins_with_box(at) && at[3] == ' ' && !has_only(at + 3, BLANKS);
    return !is_box ? NULL : at[1] == ' ' ? "☐" : "☑";
}

/* Returns the size of a list item's marker, or 0. */
static size_t marker_size(const struct reader *reader, const char *at)
{
    const size_t digits = strspn(at, DIGITS);
    const bool is_task =
        !reader->adds_box && *at != '\0' && find_box(at + 1 + strspn(at + 1, " ")) != NULL;
    const char *signs = digits > 0 ? ".)" : reader->is_signed && !is_task ? "" : "-*";
    const bool is_marker = at[digits] != '\0' && digits <= 9 && strchr(signs, at[digits]) != NULL;
    const bool has_content =
        is_marker && at[digits + 1] == ' ' && !has_only(at + digits + 1, BLANKS);
    return has_content && !has_only(at, "-* ") ? digits + 1 : 0;
}

/* Returns the words of a heading; none if the line is no heading. */
static struct bytes find_heading(const char *at)
{
    const char *end = end_of(at);
    const size_t level = strspn(at, "#");
    if (level == 0 || level > 6 || at[level] != ' ' || has_only(at, "#" BLANKS)) {
        return (struct bytes){0};
    }
    at = skip_blanks(at + level);
    end = trim_end(at, end);
    const char *marks = end;
    while (marks > at && marks[-1] == '#') {
        marks--;
    }
    return span(at, isblank((unsigned char)marks[-1]) ? trim_end(at, marks) : end);
}

/* Code that spans lines does not have the signs of its quotation. */
static void append_lines(struct reader *reader, const char *line, const char *last,
                         const struct plain_options *options)
{
    SCOPED(buf) text = {};
    for (; line < last; line = unquote(after(line), reader->depth)) {
        buf_append(&text, line, span(line, after(line)).size);
    }
    buf_append(&text, line, span(line, end_of(line)).size);
    plain_append_inline(buf_bytes(&text), options, reader->out);
    reader->out->failed |= buf_failed(&text);
}

/* Appends what follows the markers of quotations and of a list item. Returns its last line. */
static const char *append_content(struct reader *reader, const char *line, bool begins_item)
{
    const size_t depth = reader->depth;
    const char *at = skip_blanks(line);
    const bool has_indent = is_indented(line) && !reader->is_in_list;
    const bool is_code = has_indent && reader->text_end == NULL;
    const bool is_quiet = is_before(at, reader->quiet_until);
    const bool is_single = is_code || is_quiet || *at == '>';
    const struct plain_options *options = depth > 0 || is_single ? NULL : reader->options;
    const bool is_fence = fence_size(at) > 0 && !is_code && !(is_quiet && *at == '~');
    const char *last = is_fence ? find_closing(reader, at, depth) : NULL;
    reader->text_end = NULL;
    if (last != NULL) {
        (reader->has_tokens ? append_code_tokens : append_code)(reader, at, last, depth);
        return last;
    }
    const bool is_context = reader->is_signed && at > line;
    const struct bytes heading =
        reader->has_tokens || is_context || has_indent || is_quiet || begins_item
            ? (struct bytes){0}
            : find_heading(at);
    if (heading.size > 0) {
        plain_append_inline(heading, options, reader->out);
        last = line;
    } else if (!is_code && !begins_item && !reader->has_tokens) {
        last = append_table(reader, line, depth, options);
    }
    if (last == NULL) {
        last = is_single ? line : find_last_line(reader, line, depth);
        if (is_fence && *at == '`' && !is_quiet && last == line) {
            reader->quiet_until = reader->unclosed_until[0][depth];
        }
        if (reader->has_tokens) {
            struct plain_options references = *reader->options;
            references.append_mention = options != NULL ? options->append_mention : NULL;
            plain_append_inline_tokens(span(line, end_of(last)), &references, reader->out);
        } else {
            append_lines(reader, line, last, options);
        }
    }
    reader->text_end = is_single ? NULL : after(last);
    return last;
}

/* Appends the block that begins with this line, and returns its last line. */
static const char *append_block(struct reader *reader, const char *line)
{
    struct buf *out = reader->out;
    const size_t begin = out->size;
    const bool follows_text = line == reader->text_end;
    const char *first = line;
    if (!is_before(line, reader->paragraph_end)) {
        read_paragraph(reader, line);
    }
    buf_append_text(out, begin > 0 && !reader->has_tokens ? "\n" : "");
    size_t depth = 0;
    const char *at = skip_blanks(line);
    for (;; depth++) {
        reader->is_in_list &=
            (*at == '>' && depth < reader->depth) || isspace((unsigned char)*line) || *line == '\0';
        const bool may_open = (reader->is_in_list || !is_indented(line)) &&
                              strspn(at, ">") < QUOTE_SIGNS_MAX && depth < LEVEL_MAX;
        if (*at != '>' || (depth >= reader->depth && !may_open)) {
            break;
        }
        buf_append_text(out, "> ");
        line = at + 1 + (at[1] == ' ');
        at = skip_blanks(line);
    }
    const size_t marker = reader->is_in_list || !is_indented(line) ? marker_size(reader, at) : 0;
    if (!follows_text || depth != reader->depth) {
        reader->text_end = NULL;
    }
    reader->depth = depth;
    if (at == end_of(at)) {
        buf_cut(out, begin);
        buf_append(out, first, reader->has_tokens ? span(first, at).size : 0);
        return line;
    }
    if (marker > 0) {
        line = skip_blanks(at + marker);
        const char *box = reader->has_tokens ? NULL : find_box(line);
        if (box == NULL || marker > 1) {
            buf_printf(out, "%.*s ", *at == '*' ? 3 : (int)marker, *at == '*' ? "•" : at);
        }
        if (box != NULL) {
            buf_printf(out, "%s ", box);
            line = skip_blanks(line + strlen("[ ]"));
        }
        reader->is_in_list = true;
    }
    if (reader->has_tokens) {
        buf_cut(out, begin);
        buf_append(out, first, span(first, line).size);
    }
    return append_content(reader, line, marker > 0);
}

/* Returns the size of an IRC color's numbers, such as "4,12". */
static size_t color_size(struct bytes text, bool is_hex)
{
    const uint8_t *data = text.data;
    size_t size = 0;
    for (size_t begin = 0, part = 0; part < 2; part++, begin = size + 1) {
        size_t end = begin;
        while (end < text.size && end - begin < (is_hex ? 6u : 2u) &&
               (is_hex ? isxdigit(data[end]) : isdigit(data[end]))) {
            end++;
        }
        if (end - begin < (is_hex ? 6u : 1u)) {
            break;
        }
        size = end;
        if (size == text.size || data[size] != ',') {
            break;
        }
    }
    return size;
}

/* Returns how many bytes at the start are neither controls nor invalid. The last character begins
 * within `size_max`. */
static size_t ordinary_size(struct bytes text, size_t size_max)
{
    const uint8_t *data = text.data;
    size_t at = 0;
    while (at < text.size && at < size_max) {
        if ((data[at] >= ' ' && data[at] < 0x7f) || data[at] == '\n' || data[at] == '\t') {
            at++;
            continue;
        }
        const size_t size = bytes_utf8_character((struct bytes){data + at, text.size - at});
        if (size == 0 || text_is_control(text_code_point((struct bytes){data + at, size}))) {
            break;
        }
        at += size;
    }
    return at;
}

/* Returns the rest. */
static struct bytes copy_without_controls(struct bytes text, struct buf *out)
{
    for (size_t size;
         out->size < PLAIN_SOURCE_BYTES_MAX && (size = bytes_utf8_character(text)) > 0;) {
        const uint32_t point = text_code_point((struct bytes){text.data, size});
        const uint8_t *rest = (const uint8_t *)text.data + size;
        if (point == 3 || point == 4) {
            size += color_size((struct bytes){rest, text.size - size}, point == 4);
        } else if (point == 0x2028 || point == 0x2029) {
            buf_append_byte(out, ' ');
        } else if (point == '\n' || point == '\t' || !text_is_control(point)) {
            size = ordinary_size(text, PLAIN_SOURCE_BYTES_MAX - out->size);
            buf_append(out, text.data, size);
        }
        text = (struct bytes){(const uint8_t *)text.data + size, text.size - size};
    }
    return text;
}

void plain_append(struct bytes text, const struct plain_options *options, struct buf *out)
{
    SCOPED(buf) source = {};
    SCOPED(buf) plain = {};
    struct reader reader = {.options = options, .out = &plain};
    const struct bytes rest = copy_without_controls(text, &source);
    const char *line = buf_text(&source);
    if (strncmp(line, "/me ", 4) == 0 && (unsigned char)line[4] > ' ' && *end_of(line) == '\0') {
        plain_append_inline(bytes_of_text(line + 4), options, &plain);
        line = "";
    }
    /* Empty lines add nothing to the result, and would all be read for each recipient. */
    size_t blocks_left = options->size_max > BLOCKS_MIN ? options->size_max : BLOCKS_MIN;
    for (;
         *line != '\0' && plain.size <= options->size_max && blocks_left > 0 && !buf_failed(&plain);
         line = after(line), blocks_left--) {
        line = append_block(&reader, line);
    }
    buf_append(out, plain.data, plain.size);
    buf_append_text(out,
                    rest.size > 0 || line[strspn(line, BLANKS "\n")] != '\0' ? PLAIN_ELLIPSIS : "");
    out->failed |= buf_failed(&source) || buf_failed(&plain);
}

void plain_append_tokens(struct bytes text, const struct plain_options *options, struct buf *out)
{
    SCOPED(buf) source = {};
    struct reader reader = {.options = options, .out = out, .has_tokens = true};
    const struct bytes rest = copy_without_controls(text, &source);
    for (const char *line = buf_text(&source); *line != '\0' && !buf_failed(out);
         line = after(line)) {
        line = append_block(&reader, line);
        buf_append_text(out, *end_of(line) == '\n' ? "\n" : "");
    }
    buf_append(out, rest.data, rest.size);
    out->failed |= buf_failed(&source);
}
