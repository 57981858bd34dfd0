/* Copies a page, with some of its messages erased. */
#include "chat/messages/masks.h"

#include "base/errors.h"

struct mask {
    uint64_t trimmed_sequence;
    bool hides_rewritten;
};

static bool is_hidden(const struct message *message, struct mask mask)
{
    return message_is_leftover(message, mask.trimmed_sequence) ||
           (mask.hides_rewritten && message->is_rewritten);
}

static int hide(struct message_page **page, struct mask mask)
{
    struct message_page *whole = *page;
    size_t shown = 0;
    while (shown < whole->count && !is_hidden(whole->messages[shown], mask)) {
        shown++;
    }
    if (shown == whole->count) {
        return 0;
    }
    struct message_page *copy = page_create(whole->count);
    if (copy == NULL) {
        return ERR_NOMEM;
    }
    copy->after_sequence = whole->after_sequence;
    copy->last_sequence = whole->last_sequence;
    copy->has_more = whole->has_more;
    for (; copy->count < whole->count; copy->count++) {
        struct message *message = whole->messages[copy->count];
        message = is_hidden(message, mask) ? message_erased(message) : message_ref(message);
        if (message == NULL) {
            page_unref(copy);
            return ERR_NOMEM;
        }
        copy->messages[copy->count] = message;
    }
    page_unref(whole);
    *page = copy;
    return 0;
}

int masks_hide_leftovers(struct message_page **page, uint64_t trimmed_sequence)
{
    return hide(page, (struct mask){.trimmed_sequence = trimmed_sequence});
}

int masks_hide_rewritten(struct message_page **page)
{
    return hide(page, (struct mask){.hides_rewritten = true});
}
