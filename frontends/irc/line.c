/* Parses a client's line, and escapes the values of tags. */
#include "irc/line.h"

#include "base/errors.h"

#include <string.h>

/* Each character of the first is written as a backslash and its counterpart in the second. */
static const char unescaped[] = "; \\\r\n";
static const char escaped[] = ":s\\rn";

static bool has_forbidden_byte(const char *text, size_t size)
{
    return memchr(text, '\0', size) != NULL || memchr(text, '\r', size) != NULL ||
           memchr(text, '\n', size) != NULL;
}

/* Returns how many bytes it wrote: at most size + 1. */
static size_t copy_tags(const char *text, size_t size, char *out)
{
    size_t used = 0;
    bool is_value = false;
    for (size_t i = 0; i < size; i++) {
        if (text[i] == ';') {
            out[used++] = '\0';
            is_value = false;
        } else if (text[i] != '\\' || !is_value) {
            out[used++] = text[i];
            is_value = is_value || text[i] == '=';
        } else if (i + 1 < size && text[i + 1] != ';') {
            /* message-tags: a backslash at the end, or before any other character, is dropped. */
            const char *known = strchr(escaped, text[++i]);
            out[used++] = *(known != NULL ? &unescaped[known - escaped] : &text[i]);
        }
    }
    out[used++] = '\0';
    return used;
}

/* Ends the word at `*at` with a NUL, and moves `*at` to the next one. */
static char *take_word(char **at)
{
    char *word = *at;
    char *end = word + strcspn(word, " ");
    *at = end + strspn(end, " ");
    *end = '\0';
    return word;
}

static void split_words(char *at, struct irc_line *out)
{
    at += strspn(at, " ");
    if (*at == ':') {
        out->source = take_word(&at) + 1;
    }
    char *command = take_word(&at);
    for (char *letter = command; *letter != '\0'; letter++) {
        if (*letter >= 'a' && *letter <= 'z') {
            *letter -= 'a' - 'A';
        }
    }
    out->command = command;
    while (*at != '\0') {
        if (*at == ':' || out->param_count == IRC_PARAMS_MAX - 1) {
            out->params[out->param_count++] = at + (*at == ':');
            return;
        }
        out->params[out->param_count++] = take_word(&at);
    }
}

int irc_line_parse(struct bytes text, struct irc_line *out)
{
    out->source = out->command = "";
    out->param_count = out->tags_size = 0;
    for (size_t i = 0; i < IRC_PARAMS_MAX; i++) {
        out->params[i] = "";
    }
    const char *at = text.size > 0 ? text.data : "";
    size_t size = text.size;
    size -= size > 0 && at[size - 1] == '\n';
    size -= size > 0 && at[size - 1] == '\r';
    if (size > 0 && *at == '@') {
        const char *space = memchr(at, ' ', size);
        size_t tag_bytes = (space != NULL ? (size_t)(space - at) : size) - 1;
        if (tag_bytes > IRC_TAG_BYTES_MAX) {
            return ERR_FULL;
        }
        if (has_forbidden_byte(at + 1, tag_bytes)) {
            return ERR_INVALID;
        }
        out->tags_size = copy_tags(at + 1, tag_bytes, out->storage);
        size_t taken = 1 + tag_bytes + (space != NULL);
        at += taken;
        size -= taken;
    }
    if (size > IRC_LINE_BYTES_MAX - 2) {
        return ERR_FULL;
    }
    if (has_forbidden_byte(at, size)) {
        return ERR_INVALID;
    }
    char *rest = out->storage + out->tags_size;
    memcpy(rest, at, size);
    rest[size] = '\0';
    split_words(rest, out);
    return 0;
}

const char *irc_line_tag(const struct irc_line *line, const char *key)
{
    const char *value = NULL;
    const char *end = line->storage + line->tags_size;
    size_t size = strlen(key);
    for (const char *tag = line->storage; tag < end; tag += strlen(tag) + 1) {
        if (strncmp(tag, key, size) == 0 && (tag[size] == '=' || tag[size] == '\0')) {
            value = tag + size + (tag[size] == '=');
        }
    }
    return value;
}

void irc_tag_append_value(struct buf *out, struct bytes value)
{
    const char *text = value.data;
    for (size_t i = 0; i < value.size; i++) {
        const char *special = strchr(unescaped, text[i]);
        if (special == NULL) {
            buf_append(out, &text[i], 1);
        } else if (text[i] != '\0') {
            buf_append_byte(out, '\\');
            buf_append(out, &escaped[special - unescaped], 1);
        }
    }
}
