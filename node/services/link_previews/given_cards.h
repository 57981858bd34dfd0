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
/* The same for an import, which leaves out those whose URL is not in the text: it may have been in
 * a layout, which is not imported. False: they are invalid. The caller checks buf_failed(). */
bool given_cards_read(const struct given_cards *given, struct buf *out);

/* Apply copies each preview that an edit keeps, so it counts as the largest image. These take
 * messages whose previews have been prepared. The first returns a part of work->expected_rows. */
uint32_t given_cards_expect_rows(const Raftogram__V1__SendMessageRequest *message);
/* Adds that of a batch. False: it keeps too many, and the call has been ended. */
[[nodiscard]] bool given_cards_check_batch(struct work *work,
                                           const Raftogram__V1__SendMessagesRequest *batch);

#endif
