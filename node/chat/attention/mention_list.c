/* Encodes the mentions of commands. */
#include "chat/attention/mention_list.h"

#include "chat/accounts/account.h"
#include "store/message.h"

#include <string.h>

#define HERE_MARK 255
static_assert(2 + 2 * MESSAGE_MENTIONS_MAX < HERE_MARK, "no entry begins with the mark");

void mention_list_add(struct buf *list, const struct mention_entry *entry)
{
    size_t head = entry->is_decided ? 1 + entry->is_everyone + 2 * entry->count : 0;
    if (entry->is_decided && entry->is_everyone && entry->is_here) {
        buf_append_byte(list, HERE_MARK);
    }
    buf_append_byte(list, (uint8_t)head);
    buf_append(list, entry->ids.data, entry->ids.size);
}

bool mention_list_next(struct bytes *list, struct mention_entry *out)
{
    if (list->size == 0) {
        return false;
    }
    const uint8_t *data = list->data;
    if (data[0] <= 1) { /* most messages mention nobody */
        *out = (struct mention_entry){.is_decided = data[0] != 0, .ids = {data + 1, 0}};
        *list = (struct bytes){data + 1, list->size - 1};
        return true;
    }
    const bool is_here = data[0] == HERE_MARK && list->size > 1;
    const uint8_t head = data[is_here];
    const bool is_everyone = head != 0 && head % 2 == 0;
    const size_t count = head == 0 ? 0 : (head - 1u) / 2;
    const size_t begin = 1 + (size_t)is_here;
    size_t size = begin;
    if (is_here && !is_everyone) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        const uint8_t *end = memchr(data + size, 0, list->size - size);
        if (end == NULL || i == MESSAGE_MENTIONS_MAX ||
            !account_is_id((struct bytes){data + size, (size_t)(end - data) - size})) {
            return false;
        }
        size = (size_t)(end - data) + 1;
    }
    *out = (struct mention_entry){.is_decided = head != 0,
                                  .is_everyone = is_everyone,
                                  .is_here = is_here,
                                  .count = count,
                                  .ids = {data + begin, size - begin}};
    *list = (struct bytes){data + size, list->size - size};
    return true;
}

bool mention_list_has_here(struct bytes list)
{
    return list.size > 0 && memchr(list.data, HERE_MARK, list.size) != NULL;
}

bool mention_list_is_valid(struct bytes list, size_t count)
{
    struct mention_entry entry;
    while (count > 0 && mention_list_next(&list, &entry)) {
        count--;
    }
    return count == 0 && list.size == 0;
}
