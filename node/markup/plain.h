/* Reads the web UI's markup: the text that a person sees of a message. Pure. It follows
 * web/markup/excerpt.js, and tests/integration/push/visible_text.test.mjs compares the two. */
#ifndef RAFTOGRAM_MARKUP_PLAIN_H
#define RAFTOGRAM_MARKUP_PLAIN_H

#include "base/buf.h"

#define PLAIN_SOURCE_BYTES_MAX 65536 /* the rest of a text is not read */
#define PLAIN_ELLIPSIS "\xe2\x80\xa6"
#define PLAIN_STRUCK_MARK "~~"

struct plain_options {
    /* No further line is read once the result is longer, nor after so many (at least 1,000). */
    size_t size_max;
    /* Gets what follows an "@" outside code and quotations, as it is written. If the message
     * mentions such an account, it appends the mention and returns true. */
    bool (*append_mention)(void *context, struct bytes id, struct buf *out);
    void *context;
    /* The same for what follows a "#", also in quotations. Only plain_append_tokens() uses it. */
    bool (*append_channel)(void *context, struct bytes id, struct buf *out);
};

/* Appends `text`, which is UTF-8, without its marks and control characters. A link keeps its host,
 * a quotation its "> ", and a list item its number, sign or box. An ellipsis stands for what is not
 * read. The result has tokens until it has passed plain_shorten(). The buffer has the error. */
void plain_append(struct bytes text, const struct plain_options *options, struct buf *out);
/* Puts backticks around the code in `text`, and `struck_mark` around what is struck out. Cuts it to
 * `size_max` bytes, as JSON counts them, and then closes these marks, adds an ellipsis and returns
 * true. The cut never splits a mention, a link's host, or what a person sees as one character.
 * `text` may be any UTF-8 around the results of plain_append(). */
bool plain_shorten(struct buf *text, size_t size_max, const char *struck_mark);

/* Bytes that UTF-8 does not use. */
enum plain_token {
    PLAIN_OPENS = 0xf5,  /* plus an enum plain_emphasis */
    PLAIN_CLOSES = 0xf8, /* likewise */
    PLAIN_ESCAPE = 0xfb, /* before a sign that had a backslash */
    PLAIN_CODE = 0xfc,   /* around code with its backticks */
    PLAIN_LINK = 0xfd,   /* around an address */
    PLAIN_WHOLE = 0xfd,  /* of plain_append(): around what must not be cut */
    PLAIN_LABEL = 0xfe,  /* in there, before the visible text of a label */
    PLAIN_FREE = 0xff,   /* for the callbacks */
};
enum plain_emphasis { PLAIN_BOLD, PLAIN_ITALICS, PLAIN_STRUCK, PLAIN_EMPHASIS_COUNT };

/* For writers of another markup. As plain_append(), but with tokens in place of the marks. Empty
 * lines, the signs that begin a line, tables and emoji codes stay as they are written, and so does
 * what follows the first PLAIN_SOURCE_BYTES_MAX bytes. */
void plain_append_tokens(struct bytes text, const struct plain_options *options, struct buf *out);

#endif
