/* The names of webhooks, and the encoding of their changes. */
#include "chat/hooks/hook.h"

#include "base/bytes_reader.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/text.h"
#include "chat/record_codec.h"

#include <string.h>

bool hook_list_has(struct bytes list, const uint8_t id[HOOK_ID_BYTES])
{
    for (size_t at = 0; at + HOOK_ID_BYTES <= list.size; at += HOOK_ID_BYTES) {
        if (memcmp((const uint8_t *)list.data + at, id, HOOK_ID_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

bool hook_is_name(struct bytes name)
{
    for (size_t at = 0; at < name.size;) {
        const uint8_t *start = (const uint8_t *)name.data + at;
        size_t length = bytes_utf8_character((struct bytes){start, name.size - at});
        if (length == 0 || text_is_control(text_code_point((struct bytes){start, length}))) {
            return false;
        }
        at += length;
    }
    return name.size > 0 && name.size <= HOOK_NAME_BYTES_MAX;
}

/* ---- commands ---- */

static const struct record_field change_fields[] = {
    RECORD_NUMBER(hook_change, operation),
    RECORD_BYTES(hook_change, id, HOOK_ID_BYTES),
    RECORD_BYTES(hook_change, data, HOOK_CHANGE_BYTES_MAX),
};

void hook_change_encode(const struct hook_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

int hook_change_decode(struct bytes data, struct hook_change *out)
{
    struct hook_change change = {0};
    if (record_decode(change_fields, RECORD_COUNT(change_fields), data, &change) != 0 ||
        change.operation < HOOK_CREATE || change.operation > HOOK_ADOPT ||
        change.id.size != (change.operation == HOOK_PROGRESS ? 0 : HOOK_ID_BYTES) ||
        (change.operation == HOOK_POST && change.data.size > HOOK_KEY_BYTES_MAX)) {
        return ERR_CORRUPT;
    }
    *out = change;
    return 0;
}

/* A report: id, sequence (u64), is_ended (u8), the error's size (u8), the error. */
enum { REPORT_HEAD_BYTES = HOOK_ID_BYTES + 10 };

void hook_reports_add(struct buf *list, const struct hook_report *report)
{
    CHECK(report->position.error.size <= HOOK_ERROR_BYTES_MAX);
    buf_append(list, report->id, HOOK_ID_BYTES);
    buf_append_u64(list, report->position.sequence);
    buf_append_byte(list, report->is_ended);
    buf_append_byte(list, (uint8_t)report->position.error.size);
    buf_append(list, report->position.error.data, report->position.error.size);
}

bool hook_reports_next(struct bytes *list, struct hook_report *out)
{
    if (list->size < REPORT_HEAD_BYTES) {
        return false;
    }
    struct bytes_reader reader = bytes_reader_of(*list);
    const uint8_t *head = bytes_reader_take(&reader, REPORT_HEAD_BYTES);
    size_t error_size = head[REPORT_HEAD_BYTES - 1];
    const struct bytes error = {bytes_reader_take(&reader, error_size), error_size};
    if (reader.failed) {
        return false;
    }
    *out = (struct hook_report){
        head, head[REPORT_HEAD_BYTES - 2] != 0, {load_u64(head + HOOK_ID_BYTES), error}};
    *list = (struct bytes){reader.at, bytes_reader_left(&reader)};
    return true;
}
