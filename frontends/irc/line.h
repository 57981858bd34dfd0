/* One line from an IRC client, taken apart (Modern IRC, "Message Format"; IRCv3 message-tags).
 * No I/O and no allocation. */
#ifndef RAFTOGRAM_IRC_LINE_H
#define RAFTOGRAM_IRC_LINE_H

#include "base/buf.h"

#define IRC_LINE_BYTES_MAX 512 /* without the tags, with CR LF */
#define IRC_TAG_BYTES_MAX 4094 /* between the "@" and the space */
#define IRC_INPUT_BYTES_MAX (1 + IRC_TAG_BYTES_MAX + 1 + IRC_LINE_BYTES_MAX)
#define IRC_PARAMS_MAX 15 /* the last one takes the rest of the line */

/* The pointers lead into `storage`, so the structure must not be copied. */
struct irc_line {
    const char *source;                 /* without the colon; "": none */
    const char *command;                /* in upper case; "": the line is empty */
    const char *params[IRC_PARAMS_MAX]; /* "" from param_count on */
    size_t param_count;
    size_t tags_size; /* `storage` begins with the tags: "key" or "key=value", each with a NUL */
    char storage[IRC_INPUT_BYTES_MAX];
};

/* Parses `text`: a line with or without its LF or CR LF. It need not be UTF-8. After an error,
 * `out` is an empty line, but has the tags if they were valid, so that a response can be labeled.
 * Errors: ERR_FULL (the tags or the rest are too long), ERR_INVALID (a NUL, CR or LF inside). */
[[nodiscard]] int irc_line_parse(struct bytes text, struct irc_line *out);

/* Returns the unescaped value of the last tag with this key: "" if it has none, and NULL if the
 * line has no such tag. The key of a client tag includes the "+". */
const char *irc_line_tag(const struct irc_line *line, const char *key);

/* Appends the value of a tag, escaped. A NUL cannot be escaped and is left out. */
void irc_tag_append_value(struct buf *out, struct bytes value);

#endif
