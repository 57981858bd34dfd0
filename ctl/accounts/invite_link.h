/* Reads an invite as people pass it on: a code, or a link URL#invite=CODE[&user=ID]. */
#ifndef RAFTOGRAM_CTL_INVITE_LINK_H
#define RAFTOGRAM_CTL_INVITE_LINK_H

#include "base/buf.h"

struct invite_link {
    struct buf code;
    struct buf user_id; /* of a password reset; else empty */
    struct buf host;    /* without brackets; empty for a code */
};

/* Fills a zeroed `out`, which needs invite_link_finish() in every case. Returns NULL, or a static
 * string that continues a sentence about the text. */
const char *invite_link_parse(struct bytes text, struct invite_link *out);
void invite_link_finish(struct invite_link *link);

/* True if the link's host is that of HOST:PORT. All names of loopback count as one. */
bool invite_link_is_for(struct invite_link *link, const char *address);

#endif
