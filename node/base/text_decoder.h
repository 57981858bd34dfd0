/* Converts saved text to UTF-8 as it arrives: drops the byte order mark and converts UTF-16.
 * Input without a byte order mark passes through unchanged, even if it is not valid UTF-8. */
#ifndef RAFTOGRAM_BASE_TEXT_DECODER_H
#define RAFTOGRAM_BASE_TEXT_DECODER_H

#include "base/buf.h"

#include <stdint.h>

#define TEXT_INVALID_MARK 0xff /* a byte that UTF-8 never has */

enum text_encoding { TEXT_UNKNOWN, TEXT_UTF8, TEXT_UTF16_LE, TEXT_UTF16_BE };

/* Zeroed memory is a decoder at the start of its input. It owns no memory. */
struct text_decoder {
    bool marks_invalid; /* invalid UTF-16 is no problem, and becomes TEXT_INVALID_MARK */
    enum text_encoding encoding;
    uint8_t pending[4]; /* the first bytes of the input, or an incomplete UTF-16 character */
    size_t pending_size;
};

/* Appends the next chunk to `out`, which grows by at most 3 bytes for every 2 of input. The caller
 * checks buf_failed(). Returns NULL, or a static string with cause and remedy that continues a
 * sentence about the input ("is UTF-32; …"). */
const char *text_decoder_feed(struct text_decoder *decoder, struct bytes chunk, bool is_last,
                              struct buf *out);

/* Returns `text` without a leading UTF-8 byte order mark. */
struct bytes text_skip_bom(struct bytes text);

/* Returns a line, given without its LF, less the CRs at its end and the byte order mark that
 * concatenating files leaves at its start. */
struct bytes text_line_content(struct bytes line);

#endif
