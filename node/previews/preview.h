/* Makes previews of images and web pages. Decoders are a common target of attacks, so these are
 * read only in a sandboxed child process.
 *
 * The child is the running program, executed anew for each input. So it never sees two, and an
 * upgrade on disk does not change the protocol. It has one socket, and no variable but GCONV_PATH.
 * Before it receives the input it installs a seccomp filter, for amd64 or arm64, and may then only
 * read, write, exit and map private memory.
 *
 * Reading order: process.c and format.c run in the node. child.c, sandbox.c, jpeg.c, png.c, webp.c,
 * exif.c, color.c and picture.c run in the child, and for a page html.c, charset.c and title.c. */
#ifndef RAFTOGRAM_PREVIEW_H
#define RAFTOGRAM_PREVIEW_H

#include "base/buf.h"
#include "previews/card.h"

#define PREVIEW_SIDE_MAX 1600
#define PREVIEW_BYTES_MAX (16u << 20)

enum preview_format { PREVIEW_UNKNOWN, PREVIEW_JPEG, PREVIEW_PNG, PREVIEW_WEBP };

enum preview_outcome {
    PREVIEW_MADE,
    PREVIEW_IMPOSSIBLE,  /* the image is malformed, or exceeds a limit */
    PREVIEW_NO_SANDBOX,  /* no image has a preview on this machine; the log says why */
    PREVIEW_INTERRUPTED, /* the child was killed or cancelled, or could not start */
    PREVIEW_TIMED_OUT,   /* it got too little CPU time */
};

struct preview {
    enum preview_outcome outcome;
    struct buf image; /* a JPEG or a PNG; the caller frees it */
    uint64_t cpu_ns;  /* of the child */
};

/* When to kill the child. */
struct preview_limit {
    uint64_t timeout_ns;
    bool (*is_cancelled)(void *context); /* called at least every 100 ms; once true, it stays so */
    void *context;
};

/* To be called first in main(). In the child, it does not return. */
void preview_main(int argc, char **argv);
/* Detects the format from the first 12 bytes. */
enum preview_format preview_format_of(struct bytes image);
/* Scales `source` down to at most `side` pixels on each side. Blocks until the child is gone. */
struct preview preview_make(struct bytes source, uint32_t side, const struct preview_limit *limit);
/* The same for a picture that is stored with a message: a JPEG of about 4 kB. */
struct preview preview_make_thumbnail(struct bytes source, const struct preview_limit *limit);
/* Reads a page that came with this Content-Type. PREVIEW_IMPOSSIBLE: it has no title, or only
 * stands in for a page, as one for an error, a login or consent does. */
enum preview_outcome preview_read_page(struct bytes html, const char *content_type,
                                       const struct preview_limit *limit, struct card *out);
/* Tests the sandbox by starting a child without an image. False: it cannot work on this machine,
 * and the log says why. */
bool preview_probe(const struct preview_limit *limit);

#endif
