/* The encoding of a COMMAND_SLACK. An item is its size in two bytes, and its fields. */
#include "chat/slack/slack.h"

#include "base/bytes_reader.h"
#include "chat/command.h"
#include "chat/record_codec.h"

static const struct record_field item_fields[] = {
    RECORD_NUMBER(slack_item, operation),
    RECORD_BYTES(slack_item, bot_id, ACCOUNT_ID_BYTES_MAX),
    RECORD_NUMBER(slack_item, holder),
    RECORD_NUMBER(slack_item, previous),
    RECORD_BYTES(slack_item, node_id, SLACK_NODE_ID_BYTES_MAX),
    RECORD_BYTES(slack_item, stored_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(slack_item, life),
    RECORD_NUMBER(slack_item, lane),
    RECORD_NUMBER(slack_item, sequence),
    RECORD_BYTES(slack_item, unacknowledged, SLACK_LIST_BYTES_MAX),
};

void slack_list_add(struct buf *list, uint64_t previous, uint64_t sequence)
{
    uint64_t rest = sequence - previous;
    do {
        const uint8_t byte = (uint8_t)((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));
        buf_append(list, &byte, 1);
        rest >>= 7;
    } while (rest > 0);
}

bool slack_list_next(struct bytes *list, uint64_t *sequence)
{
    struct bytes_reader reader = bytes_reader_of(*list);
    uint64_t distance = 0;
    if (!bytes_reader_take_varint(&reader, &distance) || distance == 0 ||
        distance > UINT64_MAX - *sequence) {
        return false;
    }
    *sequence += distance;
    *list = (struct bytes){reader.at, bytes_reader_left(&reader)};
    return true;
}

size_t slack_list_count(struct bytes list)
{
    size_t count = 0;
    for (uint64_t sequence = 0; slack_list_next(&list, &sequence);) {
        count++;
    }
    return count;
}

bool slack_position_is_valid(const struct slack_position *position)
{
    struct bytes list = position->unacknowledged;
    uint64_t sequence = 0;
    size_t count = 0;
    while (slack_list_next(&list, &sequence)) {
        count++;
    }
    return list.size == 0 && count <= SLACK_UNACKNOWLEDGED_MAX && sequence <= position->sequence;
}

static bool is_complete(const struct slack_item *item)
{
    if (!account_is_id(item->bot_id) || item->holder == 0) {
        return false;
    }
    if (item->operation == SLACK_ACQUIRE) {
        return item->node_id.size > 0 && bytes_is_utf8(item->node_id);
    }
    return item->operation == SLACK_ADVANCE &&
           (item->stored_id.size == 0) == (item->lane == SLACK_LANE_MEMBERS) &&
           item->lane < SLACK_LANES &&
           slack_position_is_valid(&(struct slack_position){item->sequence, item->unacknowledged});
}

void slack_items_add(struct buf *list, const struct slack_item *item)
{
    const size_t begin = list->size;
    buf_append_u16(list, 0);
    record_encode(item_fields, RECORD_COUNT(item_fields), item, list);
    if (!buf_failed(list)) {
        store_u16(list->data + begin, (uint16_t)(list->size - begin - sizeof(uint16_t)));
    }
}

bool slack_items_next(struct bytes *list, struct slack_item *out)
{
    const uint8_t *at = list->data;
    if (list->size < sizeof(uint16_t) || load_u16(at) > list->size - sizeof(uint16_t)) {
        return false;
    }
    const struct bytes item = {at + sizeof(uint16_t), load_u16(at)};
    if (record_decode(item_fields, RECORD_COUNT(item_fields), item, out) != 0 ||
        !is_complete(out)) {
        return false;
    }
    const size_t size = sizeof(uint16_t) + item.size;
    *list = (struct bytes){at + size, list->size - size};
    return true;
}

size_t slack_items_count(struct bytes list)
{
    size_t count = 0;
    for (struct slack_item item; slack_items_next(&list, &item);) {
        count++;
    }
    return list.size == 0 && count <= SLACK_CHANGE_ITEMS_MAX ? count : 0;
}
