/* Any JSON as an indented code block. Strings keep their escapes, so no line of it is a fence. */
#include "formats.h"

#include "base/unconst.h"
#include "base/utf8.h"

#include <string.h>

#define BEGIN "```json\n"
#define END "\n```"
#define CUT_END END "\n… (cut: the text was too long)"
#define INDENT_LEVELS_MAX 16 /* deeper values share a line */

struct printer {
    struct buf *out;
    size_t bytes_max; /* printing stops soon after it */
};

static void break_line(size_t depth, size_t indent, struct buf *out)
{
    if (depth < INDENT_LEVELS_MAX) {
        buf_printf(out, "\n%*s", (int)(2 * indent), "");
    }
}

/* json_parse() limits the depth. */
static void print(const struct printer *printer, json_t *value, size_t depth)
{
    struct buf *out = printer->out;
    bool is_object = json_is_object(value);
    if (!is_object && !json_is_array(value)) {
        json_append_scalar(out, value);
        return;
    }
    size_t count = is_object ? json_object_size(value) : json_array_size(value);
    void *member = json_object_iter(value);
    buf_append_byte(out, is_object ? '{' : '[');
    for (size_t i = 0; i < count && out->size <= printer->bytes_max; i++) {
        buf_append_text(out, i > 0 ? "," : "");
        break_line(depth, depth + 1, out);
        if (is_object) {
            json_append_string(out, bytes_of_text(json_object_iter_key(member)));
            buf_append_text(out, ": ");
        }
        print(printer, is_object ? json_object_iter_value(member) : json_array_get(value, i),
              depth + 1);
        member = json_object_iter_next(value, member);
    }
    if (count > 0) {
        break_line(depth, depth, out);
    }
    buf_append_byte(out, is_object ? '}' : ']');
}

void code_block_append(const json_t *root, size_t bytes_max, struct buf *out)
{
    buf_append_text(out, BEGIN);
    print(&(struct printer){out, bytes_max}, unconst(root), 0);
    buf_append_text(out, END);
    /* PostToHook would cut the closing fence off, and the contents would count as markup. */
    if (out->size > bytes_max && bytes_max > strlen(BEGIN CUT_END)) {
        buf_cut(out, utf8_fit(buf_bytes(out), bytes_max - strlen(CUT_END)));
        buf_append_text(out, CUT_END);
    }
}
