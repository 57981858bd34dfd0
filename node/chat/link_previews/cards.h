/* The link previews of a message, called cards here, as commands and rows hold them. Pure.
 *
 * A list has one card after the other: the URL, the title, the description and the site's name,
 * each with a 0 byte, then the image's size (u32) and the image. In a command, the size UINT32_MAX
 * stands for the card that the edited message has for this URL. */
#ifndef RAFTOGRAM_CHAT_LINK_PREVIEWS_CARDS_H
#define RAFTOGRAM_CHAT_LINK_PREVIEWS_CARDS_H

#include "base/buf.h"

#define LINK_CARDS_MAX 3
#define LINK_CARD_URL_BYTES_MAX 2048
#define LINK_CARD_TITLE_BYTES_MAX 300
#define LINK_CARD_DESCRIPTION_BYTES_MAX 500
#define LINK_CARD_SITE_NAME_BYTES_MAX 100
#define LINK_CARD_IMAGE_BYTES_MAX (64u << 10)
#define LINK_CARDS_BYTES_MAX                                                                  \
    ((size_t)LINK_CARDS_MAX *                                                                 \
     (LINK_CARD_URL_BYTES_MAX + LINK_CARD_TITLE_BYTES_MAX + LINK_CARD_DESCRIPTION_BYTES_MAX + \
      LINK_CARD_SITE_NAME_BYTES_MAX + LINK_CARD_IMAGE_BYTES_MAX + 8))

struct link_card {
    const char *url;
    const char *title;
    const char *description;
    const char *site_name;
    struct bytes image;
    bool is_reference; /* to a stored card: only the URL counts */
};

void link_cards_add(struct buf *list, const struct link_card *card);
/* Takes the next card from the front, as views. False at the end, and at a malformed one. */
bool link_cards_next(struct bytes *list, struct link_card *out);
bool link_cards_find(struct bytes list, const char *url, struct link_card *out);
bool link_card_equals(const struct link_card *a, const struct link_card *b);

/* Returns NULL, or one line that says why the card is invalid. It does not look into the image. */
const char *link_card_find_error(const struct link_card *card);
/* True for an empty list too. */
bool link_cards_are_valid(struct bytes list, bool may_have_references);

/* Returns the size of all images in a message's extras (store/message_extras.h). */
size_t link_cards_image_bytes(struct bytes extras);

#endif
