/* Finds the ends of parts, and follows the fences of code. */
#include "import/parts.h"

#include "base/utf8.h"

#include <stdio.h>
#include <string.h>

#define INDENT_SIGNS "> "
#define MARKS_MIN 3
#define FENCED_BYTES_MIN 256 /* a smaller part has no room for fences */

/* Prefers to end after a line, and then after a word, in the second half. */
static size_t measure_part(struct bytes text, size_t size_max)
{
    const char *data = text.data;
    if (text.size <= size_max) {
        return text.size;
    }
    size_t half = size_max / 2;
    const char *end = memrchr(data + half, '\n', size_max - half);
    end = end != NULL ? end : memrchr(data + half, ' ', size_max - half);
    if (end != NULL) {
        return (size_t)(end - data) + 1;
    }
    const size_t size = utf8_fit(text, size_max);
    return size > 0 ? size : 1;
}

/* Opens or closes the block in `fence`, if this line does. */
static void follow_line(struct bytes line, char fence[PARTS_FENCE_BYTES_MAX + 1])
{
    char text[PARTS_FENCE_BYTES_MAX + 1];
    if (line.size > PARTS_FENCE_BYTES_MAX) {
        return;
    }
    (void)snprintf(text, sizeof(text), "%.*s", (int)line.size, (const char *)line.data);
    const char *marks = text + strspn(text, INDENT_SIGNS);
    const char *sign = *marks == '~' ? "~" : "`";
    const size_t count = strspn(marks, sign);
    const char *info = marks + count + strspn(marks + count, " \t");
    if (count < MARKS_MIN || strchr(info, *sign) != NULL) {
        return;
    }
    const size_t open_count = strspn(fence + strspn(fence, INDENT_SIGNS), sign);
    if (fence[0] == '\0') {
        memcpy(fence, text, sizeof(text));
    } else if (*info == '\0' && open_count > 0 && count >= open_count &&
               (text[0] == '>') == (fence[0] == '>')) {
        fence[0] = '\0';
    }
}

static void follow(struct bytes text, char fence[PARTS_FENCE_BYTES_MAX + 1])
{
    const char *end = (const char *)text.data + text.size;
    for (const char *at = text.data, *next; at < end; at = next + (next < end)) {
        next = memchr(at, '\n', (size_t)(end - at));
        next = next != NULL ? next : end;
        follow_line((struct bytes){at, (size_t)(next - at)}, fence);
    }
}

static struct bytes take(struct parts *parts, size_t size)
{
    const struct bytes part = {parts->rest.data, size};
    parts->rest = size < parts->rest.size
                      ? (struct bytes){(const char *)part.data + size, parts->rest.size - size}
                      : (struct bytes){0};
    return part;
}

static bool ends_in_quote(struct bytes part, bool begins_in_quote)
{
    const char *data = part.data;
    const char *end = part.size > 0 ? memrchr(data, '\n', part.size) : NULL;
    const size_t line = end != NULL ? (size_t)(end - data) + 1 : 0;
    return line < part.size && (data[line] == '>' || (line == 0 && begins_in_quote));
}

struct bytes parts_next(struct parts *parts, struct buf *memory)
{
    const char *quote = parts->is_in_quote ? "> " : "";
    const size_t opening = (parts->fence[0] != '\0' ? strlen(parts->fence) + 1 : 0) + strlen(quote);
    size_t size = measure_part(parts->rest, parts->size_max - opening);
    char fence[sizeof(parts->fence)] = "";
    if (size < parts->rest.size && parts->size_max >= FENCED_BYTES_MIN) {
        memcpy(fence, parts->fence, sizeof(fence));
        follow((struct bytes){parts->rest.data, size}, fence);
    }
    if (fence[0] != '\0') { /* the closing line needs room */
        size = measure_part(parts->rest, parts->size_max - opening - sizeof(fence));
        memcpy(fence, parts->fence, sizeof(fence));
        follow((struct bytes){parts->rest.data, size}, fence);
    }
    const struct bytes part = take(parts, size);
    parts->is_in_quote =
        parts->size_max >= FENCED_BYTES_MIN && ends_in_quote(part, parts->is_in_quote);
    if (opening == 0 && fence[0] == '\0') {
        return part;
    }
    buf_reset(memory);
    buf_printf(memory, "%s%s%s", parts->fence, parts->fence[0] != '\0' ? "\n" : "", quote);
    buf_append(memory, part.data, part.size);
    if (fence[0] != '\0') {
        const size_t indent = strspn(fence, INDENT_SIGNS);
        buf_append_text(memory, ((const char *)part.data)[size - 1] != '\n' ? "\n" : "");
        buf_append(memory, fence,
                   indent + strspn(fence + indent, fence[indent] == '~' ? "~" : "`"));
    }
    memcpy(parts->fence, fence, sizeof(fence));
    return buf_bytes(memory);
}
