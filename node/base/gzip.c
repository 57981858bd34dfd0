/* gzip by zlib. */
#include "base/gzip.h"

#include "base/errors.h"
#include "base/unconst.h"

#include <string.h>
#include <zlib.h>

/* zlib: the largest window; detects gzip and zlib format. */
#define WINDOW_BITS_ANY_FORMAT (32 + MAX_WBITS)
/* zlib: the largest window, in gzip format. */
#define WINDOW_BITS_GZIP (16 + MAX_WBITS)
#define MEMORY_LEVEL 8 /* zlib's default */
#define STEP_BYTES 16384
#define MEMBER_FIRST_BYTE 0x1f

/* Errors: ERR_CORRUPT, ERR_FULL, ERR_NOMEM. */
static int inflate_all(z_stream *stream, struct buf *out)
{
    for (;;) {
        uint8_t step[STEP_BYTES];
        stream->next_out = step;
        stream->avail_out = sizeof(step);
        int result = inflate(stream, Z_NO_FLUSH);
        if (result != Z_OK && result != Z_STREAM_END) {
            return result == Z_MEM_ERROR ? ERR_NOMEM : ERR_CORRUPT;
        }
        buf_append(out, step, sizeof(step) - stream->avail_out);
        if (buf_failed(out)) {
            return ERR_FULL;
        }
        if (result == Z_STREAM_END) {
            /* RFC 1952, 2.2: gzip is a series of members. Like gzip(1), this ignores padding. */
            if (stream->avail_in == 0 || *stream->next_in != MEMBER_FIRST_BYTE) {
                return 0;
            }
            (void)inflateReset(stream);
        }
    }
}

int gzip_inflate(struct bytes packed, struct buf *out)
{
    z_stream stream;
    memset(&stream, 0, sizeof(stream));
    if (inflateInit2(&stream, WINDOW_BITS_ANY_FORMAT) != Z_OK) {
        return ERR_NOMEM;
    }
    stream.next_in = unconst(packed.data); /* zlib only reads it */
    stream.avail_in = (uInt)packed.size;
    int rc = inflate_all(&stream, out);
    inflateEnd(&stream);
    return rc;
}

void gzip_deflate(struct bytes plain, struct buf *out)
{
    z_stream stream;
    memset(&stream, 0, sizeof(stream));
    if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, WINDOW_BITS_GZIP, MEMORY_LEVEL,
                     Z_DEFAULT_STRATEGY) != Z_OK) {
        out->failed = true;
        return;
    }
    size_t begin = out->size;
    size_t room = deflateBound(&stream, (uLong)plain.size);
    uint8_t *data = buf_extend(out, room);
    if (data != NULL) {
        stream.next_in = unconst(plain.data);
        stream.avail_in = (uInt)plain.size;
        stream.next_out = data;
        stream.avail_out = (uInt)room;
        (void)deflate(&stream, Z_FINISH); /* deflateBound() left room for all */
        buf_cut(out, begin + stream.total_out);
    }
    deflateEnd(&stream);
}
