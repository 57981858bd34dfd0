/* Reads the link previews that a request gives for a message. */
#ifndef RAFTOGRAM_SERVICES_LINK_PREVIEWS_GIVEN_CARDS_H
#define RAFTOGRAM_SERVICES_LINK_PREVIEWS_GIVEN_CARDS_H

#include "base/buf.h"
#include "raftogram/v1/messaging.pb-c.h"

struct given_cards {
    Raftogram__V1__LinkPreview *const *previews;
    size_t count;
    struct bytes text;   /* each URL must be in this, */
    struct bytes layout; /* or in this, from which the text may not have been derived yet */
};

struct work;
/* In prepare(): replaces `out` with their stored form (chat/link_previews/cards.h). False: the call
 * has been ended. */
bool given_cards_prepare(struct work *work, const struct given_cards *given, struct buf *out);
/* The same without a call. False: they are invalid. The caller checks buf_failed(). */
bool given_cards_read(const struct given_cards *given, struct buf *out);

#endif
