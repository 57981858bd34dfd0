/* Apply checks only the form of cards. What is checked here may change between releases. */
#include "services/link_previews/given_cards.h"

#include "base/errors.h"
#include "chat/link_previews/cards.h"
#include "dispatch/handler.h"
#include "services/accounts/accounts.h"

#include <ctype.h>
#include <string.h>

/* Punctuation ends a URL only if no word follows it directly. So a card for https://example.com
 * cannot stand under a link to https://example.com.example.net. */
static bool continues_url(const uint8_t *at, const uint8_t *end)
{
    if (at == end) {
        return false;
    }
    if (*at != '\0' && strchr("-.:?#&=+%@_", *at) != NULL) {
        return at + 1 < end && isalnum(at[1]);
    }
    return isalnum(*at) || *at == '/';
}

static bool has_url(struct bytes text, struct bytes url)
{
    while (text.size > 0) {
        const uint8_t *end = (const uint8_t *)text.data + text.size;
        const uint8_t *at = memmem(text.data, text.size, url.data, url.size);
        if (at == NULL) {
            break;
        }
        at += url.size;
        if (!continues_url(at, end)) {
            return true;
        }
        text = (struct bytes){at, (size_t)(end - at)};
    }
    return false;
}

static bool is_kept(const Raftogram__V1__LinkPreview *preview)
{
    return preview->omission_case == RAFTOGRAM__V1__LINK_PREVIEW__OMISSION_HAS_IMAGE &&
           preview->has_image && preview->image.len == 0;
}

static struct link_card card_of(const Raftogram__V1__LinkPreview *preview)
{
    if (is_kept(preview)) {
        return (struct link_card){preview->url, "", "", "", .is_reference = true};
    }
    return (struct link_card){preview->url, preview->title, preview->description,
                              preview->site_name,
                              .image = {preview->image.data, preview->image.len}};
}

/* What is wrong: the two parts follow each other. */
struct problem {
    const char *start; /* NULL: nothing */
    const char *rest;
};

static struct problem encode(const struct given_cards *given, bool skips_strays, struct buf *out)
{
    buf_reset(out);
    if (given->count > LINK_CARDS_MAX) {
        return (struct problem){"a message has at most 3 link_previews", ""};
    }
    for (size_t i = 0; i < given->count; i++) {
        const struct link_card card = card_of(given->previews[i]);
        const struct bytes url = bytes_of_text(card.url);
        const char *error = link_card_find_error(&card);
        struct link_card twin;
        if (error != NULL) {
            return (struct problem){error, ""};
        }
        if (!has_url(given->text, url) && !has_url(given->layout, url)) {
            if (skips_strays) {
                continue;
            }
            return (struct problem){"link_previews: url must be a whole URL in the text", ""};
        }
        if (link_cards_find(buf_bytes(out), card.url, &twin)) {
            return (struct problem){"link_previews: each needs a url of its own", ""};
        }
        error = accounts_find_image_problem(card.image);
        if (error != NULL) {
            return (struct problem){"link_previews: image ", error};
        }
        link_cards_add(out, &card);
    }
    return (struct problem){0};
}

bool given_cards_prepare(struct work *work, const struct given_cards *given, struct buf *out)
{
    const struct problem problem = encode(given, false, out);
    if (problem.start != NULL) {
        return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s%s", problem.start,
                         problem.rest);
    }
    if (buf_failed(out)) {
        work_finish_with_error(work, ERR_NOMEM);
        return false;
    }
    return true;
}

bool given_cards_read(const struct given_cards *given, struct buf *out)
{
    return encode(given, true, out).start == NULL;
}

/* ---- previews that edits keep ---- */

constexpr uint32_t KEPT_ROWS = LINK_CARD_IMAGE_BYTES_MAX / COST_ROW_BYTES;
constexpr uint32_t BATCH_KEPT_MAX = DISPATCH_BATCH_BYTES_MAX / LINK_CARD_IMAGE_BYTES_MAX;

uint32_t given_cards_expect_rows(const Raftogram__V1__SendMessageRequest *message)
{
    uint32_t rows = 0;
    for (size_t i = 0; i < message->n_link_previews; i++) {
        rows += is_kept(message->link_previews[i]) ? KEPT_ROWS : 0;
    }
    return rows;
}

bool given_cards_check_batch(struct work *work, const Raftogram__V1__SendMessagesRequest *batch)
{
    uint32_t rows = 0;
    for (size_t i = 0; i < batch->n_messages; i++) {
        rows += given_cards_expect_rows(batch->messages[i]);
    }
    work->expected_rows += rows;
    return rows <= BATCH_KEPT_MAX * KEPT_ROWS ||
           work_fail(work, DISPATCH_INVALID_ARGUMENT, DISPATCH_BATCH_TOO_LARGE,
                     "a batch may keep at most %u link previews with has_image", BATCH_KEPT_MAX);
}
