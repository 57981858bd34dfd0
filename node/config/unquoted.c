/* Splits a line of YAML into keys and values as its author sees them. */
#include "config/unquoted.h"

#include "base/utf8.h"

#include <ctype.h>
#include <string.h>

struct scan {
    struct bytes line;
    size_t flow_depth;
};

/* Returns NUL beyond the end. */
static char char_at(const struct scan *scan, size_t at)
{
    return (char)(at < scan->line.size ? ((const char *)scan->line.data)[at] : '\0');
}

static bool is_one_of(const struct scan *scan, size_t at, const char *set)
{
    return char_at(scan, at) != '\0' && strchr(set, char_at(scan, at)) != NULL;
}

static bool is_blank(const struct scan *scan, size_t at)
{
    return at >= scan->line.size || is_one_of(scan, at, " \t\r");
}

static bool is_separator(const struct scan *scan, size_t at)
{
    return char_at(scan, at) == ':' && is_blank(scan, at + 1);
}

/* Returns the position after the closing bracket if [IPV6]:PORT begins at `start`, else 0. */
static size_t skip_ipv6_host(const struct scan *scan, size_t start)
{
    size_t at = start + 1;
    while (isalnum((unsigned char)char_at(scan, at)) || is_one_of(scan, at, ":.%")) {
        at++;
    }
    bool is_host = char_at(scan, start) == '[' && char_at(scan, at) == ']' &&
                   char_at(scan, at + 1) == ':' && !is_blank(scan, at + 2);
    return is_host ? at + 1 : 0;
}

static size_t skip_quoted(const struct scan *scan, size_t start)
{
    char quote = char_at(scan, start);
    size_t at = start + 1;
    while (at < scan->line.size && char_at(scan, at) != quote) {
        at += quote == '"' && char_at(scan, at) == '\\' ? 2 : 1;
    }
    return at + 1;
}

/* Returns the end of the text at `start`. A key ends at its colon, and a value includes colons. */
static size_t find_end(const struct scan *scan, size_t start, bool is_value)
{
    size_t end = start + 1;
    size_t nested = 0;
    for (size_t at = start; at < scan->line.size; at++) {
        bool ends_item = scan->flow_depth > 0 && nested == 0 && is_one_of(scan, at, ",]}");
        bool is_comment = char_at(scan, at) == '#' && at > start && is_blank(scan, at - 1);
        if (ends_item || is_comment || (!is_value && is_separator(scan, at))) {
            break;
        }
        nested += is_one_of(scan, at, "[{");
        nested -= nested > 0 && is_one_of(scan, at, "]}");
        end = is_blank(scan, at) ? end : at + 1;
    }
    return end;
}

/* Returns NULL if the text needs no quotes. */
static const char *find_cause(const struct scan *scan, size_t start, size_t end)
{
    if (char_at(scan, start) == '[') {
        return "begins with [, which YAML reads as a list";
    }
    if (char_at(scan, start) == '#') {
        return "begins with #, which YAML reads as a comment";
    }
    if (is_one_of(scan, start, scan->flow_depth > 0 ? "*&!|>@%`:" : "*&!|>@%`")) {
        return "begins with a character that has a meaning in YAML";
    }
    for (size_t at = start; at < end; at++) {
        if (is_separator(scan, at)) {
            return scan->flow_depth > 0
                       ? NULL /* a missing comma is more likely */
                       : "has a colon before a space or at its end, which YAML reads as a key";
        }
        if (scan->flow_depth > 0 && is_one_of(scan, at, "[{")) {
            return "has a bracket, which YAML reads as a list or a mapping";
        }
    }
    return NULL;
}

static size_t offset_of_column(const struct scan *scan, size_t column)
{
    size_t at = 0;
    for (; column > 0 && at < scan->line.size; column--) {
        do {
            at++;
        } while (utf8_is_continuation((uint8_t)char_at(scan, at)));
    }
    return at;
}

bool config_find_unquoted(struct bytes line, size_t flow_depth, size_t column,
                          struct config_unquoted *out)
{
    struct scan scan = {line, flow_depth};
    size_t error_at = offset_of_column(&scan, column);
    bool is_value = false;
    for (size_t at = 0; at < line.size;) {
        bool is_hash = char_at(&scan, at) == '#';
        if (is_hash && (scan.flow_depth == 0 || is_blank(&scan, at + 1))) {
            break;
        }
        if (is_blank(&scan, at) || (char_at(&scan, at) == '-' && is_blank(&scan, at + 1))) {
            at++;
        } else if (is_one_of(&scan, at, "\"'")) {
            at = skip_quoted(&scan, at);
        } else if (is_separator(&scan, at) ||
                   (is_one_of(&scan, at, "[]{},") && skip_ipv6_host(&scan, at) == 0)) {
            is_value = char_at(&scan, at) == ':';
            scan.flow_depth += is_one_of(&scan, at, "[{");
            scan.flow_depth -= scan.flow_depth > 0 && is_one_of(&scan, at, "]}");
            at++;
        } else {
            size_t end = find_end(&scan, at, is_value);
            const char *cause = find_cause(&scan, at, end);
            bool is_suspect =
                column == CONFIG_UNCLOSED ? is_hash : at <= error_at && error_at <= end;
            if (cause != NULL && is_suspect) {
                *out = (struct config_unquoted){{(const char *)line.data + at, end - at}, cause};
                return true;
            }
            at = end;
        }
    }
    return false;
}
