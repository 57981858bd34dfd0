/* The encodings of global hooks. */
#include "chat/hooks/global_hook.h"

#include "base/errors.h"
#include "base/hex.h"
#include "chat/hooks/global_hook_command.h"
#include "chat/record_codec.h"

#include <string.h>

#define REPORT_BYTES (HOOK_ID_BYTES + 2 * sizeof(uint64_t))

/* Returns NULL if the list is shorter. */
static const uint8_t *take_item(struct bytes *list, size_t size)
{
    const uint8_t *item = list->data;
    if (list->size < size) {
        return NULL;
    }
    *list = (struct bytes){item + size, list->size - size};
    return item;
}

/* ---- periods ---- */

void periods_add(struct buf *list, const struct period *period)
{
    buf_append_u64(list, period->last_sequence);
    buf_append(list, period->owner, ACCOUNT_KEY_BYTES);
    buf_append_byte(list, period->has_end_users);
}

bool periods_next(struct bytes *list, struct period *out)
{
    const uint8_t *item = take_item(list, PERIOD_BYTES);
    if (item != NULL) {
        *out = period_of(load_u64(item), (struct bytes){item + sizeof(uint64_t), ACCOUNT_KEY_BYTES},
                         item[PERIOD_BYTES - 1] != 0);
    }
    return item != NULL;
}

struct period period_of(uint64_t last_sequence, struct bytes owner, bool has_end_users)
{
    struct period period = {.last_sequence = last_sequence, .has_end_users = has_end_users};
    if (owner.size == ACCOUNT_KEY_BYTES) {
        memcpy(period.owner, owner.data, ACCOUNT_KEY_BYTES);
    }
    return period;
}

/* ---- commands ---- */

static const struct record_field change_fields[] = {
    RECORD_NUMBER(global_hook_change, operation),
    RECORD_BYTES(global_hook_change, hook_id, 2 * (size_t)HOOK_ID_BYTES),
    RECORD_BYTES(global_hook_change, hook, HOOK_CHANGE_BYTES_MAX),
    RECORD_BYTES(global_hook_change, former_creator, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_NUMBER(global_hook_change, share),
    RECORD_BYTES(global_hook_change, reports, COMMAND_PAYLOAD_BYTES_MAX),
    RECORD_BYTES(global_hook_change, positions, GLOBAL_POSITIONS_MAX *REPORT_BYTES),
};

void global_hook_change_encode(const struct global_hook_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

int global_hook_change_decode(struct bytes data, struct global_hook_change *out,
                              uint8_t id[HOOK_ID_BYTES])
{
    struct global_hook_change change = {};
    if (record_decode(change_fields, RECORD_COUNT(change_fields), data, &change) != 0 ||
        change.operation < GLOBAL_HOOK_CREATE || change.operation > GLOBAL_HOOK_SWEEP ||
        change.positions.size % REPORT_BYTES != 0) {
        return ERR_CORRUPT;
    }
    char text[2 * HOOK_ID_BYTES + 1] = "";
    if (change.hook_id.size > 0) {
        memcpy(text, change.hook_id.data, change.hook_id.size);
    }
    memset(id, 0, HOOK_ID_BYTES);
    if (change.operation < GLOBAL_HOOK_PROGRESS && !hex_read(text, HOOK_ID_BYTES, id)) {
        return ERR_CORRUPT;
    }
    *out = change;
    return 0;
}

void global_reports_add(struct buf *list, const struct global_report *report)
{
    buf_append(list, report->id, HOOK_ID_BYTES);
    buf_append_u64(list, report->life);
    buf_append_u64(list, report->sequence);
}

bool global_reports_next(struct bytes *list, struct global_report *out)
{
    const uint8_t *item = take_item(list, REPORT_BYTES);
    if (item != NULL) {
        const uint8_t *numbers = item + HOOK_ID_BYTES;
        *out =
            (struct global_report){item, load_u64(numbers), load_u64(numbers + sizeof(uint64_t))};
    }
    return item != NULL;
}
