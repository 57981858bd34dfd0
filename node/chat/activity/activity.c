/* Encodes and checks a report of activity. */
#include "chat/activity/activity.h"

#include "base/hex.h"

void activity_report_add(struct buf *report, struct bytes user_id, uint64_t day_ms)
{
    uint8_t day[sizeof(day_ms)];
    store_u64(day, day_ms);
    buf_append(report, day, sizeof(day));
    account_list_add(report, user_id);
}

void activity_name_token(const uint8_t id[ACCOUNT_KEY_BYTES], char out[ACCOUNT_ID_BYTES_MAX + 1])
{
    out[0] = '#';
    hex_write(id, ACCOUNT_KEY_BYTES, out + 1);
}

bool activity_read_token(struct bytes name, uint8_t out[ACCOUNT_KEY_BYTES])
{
    return bytes_has_prefix(name, bytes_of_text("#")) &&
           hex_read((const char *)name.data + 1, ACCOUNT_KEY_BYTES, out);
}

size_t activity_report_count(struct bytes report)
{
    size_t count = 0;
    uint64_t day_ms;
    for (struct bytes id; account_list_next_numbered(&report, &day_ms, &id); count++) {
        uint8_t token_id[ACCOUNT_KEY_BYTES];
        if (!(account_is_id(id) || activity_read_token(id, token_id)) ||
            day_ms % ACTIVITY_DAY_MS != 0) {
            return 0;
        }
    }
    return report.size == 0 && count <= ACTIVITY_REPORTED_MAX ? count : 0;
}
