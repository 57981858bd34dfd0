/* The command with which a node reports who has been active. */
#include "chat/activity/activity.h"
#include "chat/apply_record_access.h"
#include "chat/command_type.h"

#define REPORT_BYTES_MAX (ACTIVITY_REPORTED_MAX * (sizeof(uint64_t) + ACCOUNT_ID_BYTES_MAX + 1))

static void put_day(struct record_access *records, struct bytes id, uint64_t day_ms,
                    uint64_t today_ms)
{
    struct account account;
    struct last_activity stored;
    const struct last_activity reported = {day_ms};
    RECORDS_GET(records, &stored, last_activity_record, id);
    if (activity_replaces(reported.day_unix_ms, stored.day_unix_ms, today_ms) &&
        records_get_account(records, id, &account) && activity_is_kept_for(&account)) {
        RECORDS_PUT(records, &reported, last_activity_record, id);
    }
}

static void put_use(struct record_access *records, const uint8_t id[ACCOUNT_KEY_BYTES],
                    uint64_t day_ms, uint64_t today_ms)
{
    struct account_token token;
    if (records_has_identity_rules(records) && records_get_token(records, id, &token) &&
        activity_replaces(day_ms, token.used_day_ms, today_ms)) {
        token.used_day_ms = day_ms;
        records_put_token(records, &token);
    }
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    if (activity_report_count(command->value) == 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {.chat = chat};
    struct bytes report = command->value;
    uint64_t day_ms;
    for (struct bytes id; account_list_next_numbered(&report, &day_ms, &id);) {
        const uint64_t today_ms = activity_day_of(command->timestamp_ms);
        uint8_t token_id[ACCOUNT_KEY_BYTES];
        day_ms = day_ms < today_ms ? day_ms : today_ms;
        if (activity_read_token(id, token_id)) {
            put_use(&records, token_id, day_ms, today_ms);
        } else {
            put_day(&records, id, day_ms, today_ms);
        }
    }
    return records_finish(&records);
}

static struct command_footprint footprint(const struct command *command)
{
    const size_t count = activity_report_count(command->value);
    return command_footprint_of(FOOTPRINT_GROWS, count > 0 ? count : 1);
}

static void describe(const struct command *command, struct buf *out)
{
    buf_printf(out, " people=%zu", activity_report_count(command->value));
}

const struct command_type activity_commands[] = {
    {
        .number = COMMAND_ACTIVITY,
        .name = "activity",
        .format = ACTIVITY_FORMAT,
        .fields = {COMMAND_FIELD(value, REPORT_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
    },
    {0},
};
