/* A page in memory: the messages, and the encodings that frontends keep in its slots. */
#include "chat/page.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/references.h"

#include <stdlib.h>

struct message_page *page_create(size_t capacity)
{
    CHECK(capacity <= PAGE_MESSAGES_MAX);
    struct message_page *page = malloc(sizeof(*page) + capacity * sizeof(struct message *));
    if (page == NULL) {
        return NULL;
    }
    atomic_init(&page->references, 1);
    page->after_sequence = 0;
    page->last_sequence = 0;
    page->has_more = false;
    page->count = 0;
    for (size_t i = 0; i < PAGE_ENCODINGS_MAX; i++) {
        atomic_init(&page->encodings[i], NULL);
    }
    return page;
}

struct message_page *page_ref(struct message_page *page)
{
    atomic_fetch_add_explicit(&page->references, 1, memory_order_relaxed);
    return page;
}

void page_unref(struct message_page *page)
{
    if (page == NULL || !references_drop(&page->references)) {
        return;
    }
    for (size_t i = 0; i < PAGE_ENCODINGS_MAX; i++) {
        struct page_encoding *encoding =
            atomic_load_explicit(&page->encodings[i], memory_order_relaxed);
        if (encoding != NULL) {
            encoding->destroy(encoding);
        }
    }
    for (size_t i = 0; i < page->count; i++) {
        message_unref(page->messages[i]);
    }
    free(page);
}

static bool is_hidden_edit(const struct message *message, uint64_t floor)
{
    return message->kind == MESSAGE_EDIT && message->target_sequence < floor;
}

int page_restrict(struct message_page *page, uint64_t floor, uint64_t end,
                  struct message_page **out)
{
    size_t count = 0;
    bool has_hidden = false;
    for (; count < page->count && (end == 0 || page->messages[count]->sequence < end); count++) {
        has_hidden |= is_hidden_edit(page->messages[count], floor);
    }
    bool has_more = (page->has_more || count < page->count) &&
                    (end == 0 || page->after_sequence + count + 1 < end);
    if (!has_hidden && count == page->count && has_more == page->has_more) {
        *out = page_ref(page);
        return 0;
    }
    struct message_page *copy = page_create(count);
    if (copy == NULL) {
        return ERR_NOMEM;
    }
    copy->after_sequence = page->after_sequence;
    copy->last_sequence = page->after_sequence + count;
    copy->has_more = has_more;
    for (; copy->count < count; copy->count++) {
        struct message *message = page->messages[copy->count];
        copy->messages[copy->count] =
            is_hidden_edit(message, floor) ? message_erased(message) : message_ref(message);
        if (copy->messages[copy->count] == NULL) {
            page_unref(copy);
            return ERR_NOMEM;
        }
    }
    *out = copy;
    return 0;
}

uint64_t page_end_within(const struct message_page *page, size_t bytes_max)
{
    size_t bytes = 0;
    for (size_t i = 0; i < page->count; i++) {
        bytes += message_page_bytes(page->messages[i]);
        if (i > 0 && bytes > bytes_max) {
            return page->messages[i]->sequence;
        }
    }
    return 0;
}

struct page_encoding *page_encoding(struct message_page *page, unsigned slot,
                                    struct page_encoding *encoding)
{
    CHECK(slot < PAGE_ENCODINGS_MAX);
    struct page_encoding *first =
        atomic_load_explicit(&page->encodings[slot], memory_order_acquire);
    if (encoding == NULL) {
        return first;
    }
    if (first == NULL &&
        atomic_compare_exchange_strong_explicit(&page->encodings[slot], &first, encoding,
                                                memory_order_acq_rel, memory_order_acquire)) {
        return encoding;
    }
    encoding->destroy(encoding);
    return first;
}
