/* Encodes, decodes and checks a list of cards. */
#include "chat/link_previews/cards.h"

#include "base/bytes_reader.h"
#include "store/message_extras.h"

#include <string.h>
#include <strings.h>

constexpr uint32_t IS_REFERENCE = UINT32_MAX;

void link_cards_add(struct buf *list, const struct link_card *card)
{
    const char *const texts[] = {card->url, card->title, card->description, card->site_name};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        buf_append(list, texts[i], strlen(texts[i]) + 1);
    }
    buf_append_u32(list, card->is_reference ? IS_REFERENCE : (uint32_t)card->image.size);
    buf_append(list, card->image.data, card->is_reference ? 0 : card->image.size);
}

static const char *take_text(struct bytes_reader *reader)
{
    const size_t size = strnlen((const char *)reader->at, bytes_reader_left(reader));
    return (const char *)bytes_reader_take(reader, size + 1);
}

bool link_cards_next(struct bytes *list, struct link_card *out)
{
    if (list->size == 0) {
        return false;
    }
    struct bytes_reader reader = bytes_reader_of(*list);
    struct link_card card = {.url = take_text(&reader)};
    card.title = take_text(&reader);
    card.description = take_text(&reader);
    card.site_name = take_text(&reader);
    const uint8_t *size = bytes_reader_take(&reader, sizeof(uint32_t));
    if (reader.failed) {
        return false;
    }
    card.is_reference = load_u32(size) == IS_REFERENCE;
    card.image.size = card.is_reference ? 0 : load_u32(size);
    card.image.data = bytes_reader_take(&reader, card.image.size);
    if (reader.failed) {
        return false;
    }
    *out = card;
    *list = (struct bytes){reader.at, bytes_reader_left(&reader)};
    return true;
}

bool link_cards_find(struct bytes list, const char *url, struct link_card *out)
{
    for (struct link_card card; link_cards_next(&list, &card);) {
        if (strcmp(card.url, url) == 0) {
            *out = card;
            return true;
        }
    }
    return false;
}

bool link_card_equals(const struct link_card *a, const struct link_card *b)
{
    return strcmp(a->url, b->url) == 0 && strcmp(a->title, b->title) == 0 &&
           strcmp(a->description, b->description) == 0 && strcmp(a->site_name, b->site_name) == 0 &&
           bytes_equal(a->image, b->image);
}

static bool is_text(const char *text, size_t size_max)
{
    const struct bytes bytes = bytes_of_text(text);
    return bytes.size <= size_max && bytes_is_utf8(bytes);
}

static bool is_web_url(const char *url)
{
    if (strncasecmp(url, "http://", strlen("http://")) != 0 &&
        strncasecmp(url, "https://", strlen("https://")) != 0) {
        return false;
    }
    for (const char *at = url; *at != '\0'; at++) {
        if ((uint8_t)*at <= ' ' || *at == '\x7f') {
            return false;
        }
    }
    const char *host = strchr(url, '/') + strlen("//");
    return strcspn(host, "/\\?#") > 0;
}

const char *link_card_find_error(const struct link_card *card)
{
    if (!is_text(card->url, LINK_CARD_URL_BYTES_MAX) || !is_web_url(card->url)) {
        return "link_previews: url must be http:// or https://, and at most 2048 bytes";
    }
    if (!is_text(card->title, LINK_CARD_TITLE_BYTES_MAX)) {
        return "link_previews: title must be at most 300 bytes";
    }
    if (!is_text(card->description, LINK_CARD_DESCRIPTION_BYTES_MAX)) {
        return "link_previews: description must be at most 500 bytes";
    }
    if (!is_text(card->site_name, LINK_CARD_SITE_NAME_BYTES_MAX)) {
        return "link_previews: site_name must be at most 100 bytes";
    }
    return card->image.size > LINK_CARD_IMAGE_BYTES_MAX
               ? "link_previews: image must be at most 64 KiB"
               : NULL;
}

bool link_cards_are_valid(struct bytes list, bool may_have_references)
{
    size_t count = 0;
    for (struct link_card card, twin; link_cards_next(&list, &card);) {
        if (++count > LINK_CARDS_MAX || link_card_find_error(&card) != NULL ||
            (card.is_reference && !may_have_references) || link_cards_find(list, card.url, &twin)) {
            return false;
        }
    }
    return list.size == 0;
}

size_t link_cards_image_bytes(struct bytes extras)
{
    struct bytes list = message_extras_link_previews(extras);
    size_t bytes = 0;
    for (struct link_card card; link_cards_next(&list, &card);) {
        bytes += card.image.size;
    }
    return bytes;
}
