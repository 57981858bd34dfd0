/* The commands of notifications, whose operations are in notifications.h. */
#include "chat/command_type.h"
#include "chat/notifications/apply_notifications.h"

#include <inttypes.h>

#define CHANGE_BYTES_MAX (NOTIFICATIONS_PEOPLE_BYTES_MAX + 256)

static bool has_account(struct record_access *records, struct bytes user_id)
{
    struct account account;
    return records_get_account(records, user_id, &account) &&
           (account.flags & ACCOUNT_IS_ERASED) == 0;
}

enum command_outcome notifications_set(struct record_access *records,
                                       const struct notifications_change *change)
{
    const struct reader_key reader = reader_key_of(change->user_id);
    struct notification_settings settings;
    if (!has_account(records, change->user_id)) {
        return COMMAND_ACCOUNT_CHANGED;
    }
    RECORDS_GET(records, &settings, notification_settings_record, &reader);
    settings = (struct notification_settings){
        .is_mail_off = change->is_mail_off,
        .time_zone = change->time_zone,
        .hours = change->hours,
        .mail_since_ms = settings.is_mail_off != 0 ? records->now_ms : settings.mail_since_ms};
    RECORDS_PUT(records, &settings, notification_settings_record, &reader);
    return COMMAND_OK;
}

static enum command_outcome stop_mail(struct record_access *records,
                                      const struct notifications_change *change)
{
    const struct reader_key reader = reader_key_of(change->user_id);
    const struct bytes key = records_get(records, RECORD_KEY(missed_key_record));
    struct account account;
    struct notification_settings settings;
    if (!records_get_account(records, change->user_id, &account) ||
        !notifications_is_proof(key, &account, change->proof)) {
        return COMMAND_MAIL_CODE_INVALID;
    }
    RECORDS_GET(records, &settings, notification_settings_record, &reader);
    settings.is_mail_off = 1;
    RECORDS_PUT(records, &settings, notification_settings_record, &reader);
    return COMMAND_OK;
}

static void advance(struct record_access *records, const struct notifications_change *change)
{
    const struct missed_position position = {change->position_ms};
    struct bytes user_id;
    struct missed_mail mail;
    if (change->key.size > 0 && records_get(records, RECORD_KEY(missed_key_record)).size == 0) {
        records_put(records, RECORD_KEY(missed_key_record), change->key);
    }
    for (struct bytes rest = change->people; missed_mail_next(&rest, &user_id, &mail);) {
        if (!records_is_erased(records, user_id)) {
            const struct reader_key reader = reader_key_of(user_id);
            RECORDS_PUT(records, &mail, missed_mail_record, &reader);
        }
    }
    RECORDS_PUT(records, position.position_ms != 0 ? &position : NULL, missed_position_record);
}

static int apply(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct notifications_change change;
    if (notifications_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
    } else if (change.operation == NOTIFICATIONS_SET) {
        out->outcome = notifications_set(&records, &change);
    } else if (change.operation == NOTIFICATIONS_STOP_MAIL) {
        out->outcome = stop_mail(&records, &change);
    } else {
        advance(&records, &change);
    }
    return records_finish(&records);
}

/* No mail leaves before its progress is written, and unsubscribing must always work. */
static struct command_footprint footprint(const struct command *command)
{
    struct notifications_change change;
    const bool is_urgent = notifications_change_decode(command->value, &change) == 0 &&
                           change.operation != NOTIFICATIONS_SET;
    return command_footprint_of(is_urgent ? FOOTPRINT_URGENT : FOOTPRINT_GROWS,
                                2 + command->value.size / NOTIFICATIONS_PERSON_BYTES);
}

static void describe(const struct command *command, struct buf *out)
{
    struct notifications_change change;
    if (notifications_change_decode(command->value, &change) != 0) {
        return;
    }
    if (change.operation == NOTIFICATIONS_PROGRESS) {
        buf_printf(out, " operation=progress position_ms=%" PRIu64 " people=%zu",
                   change.position_ms, change.people.size / NOTIFICATIONS_PERSON_BYTES);
        return;
    }
    buf_printf(
        out, " operation=%s user_id=", change.operation == NOTIFICATIONS_SET ? "set" : "stop_mail");
    command_describe_text(change.user_id, out);
}

enum command_outcome notifications_set_language(struct record_access *records,
                                                const struct language_change *change)
{
    const struct reader_key reader = reader_key_of(change->set.user_id);
    struct notification_language language;
    if (!has_account(records, change->set.user_id)) {
        return COMMAND_ACCOUNT_CHANGED;
    }
    if (change->is_suggestion == 0 || !RECORDS_FIND(records, &language, language_record, &reader)) {
        language.tag = change->tag;
        RECORDS_PUT(records, language.tag.size > 0 ? &language : NULL, language_record, &reader);
    }
    return change->is_suggestion == 0 ? notifications_set(records, &change->set) : COMMAND_OK;
}

static int apply_language(struct chat *chat, const struct command *command,
                          struct command_result *out)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct language_change change;
    out->outcome = language_change_decode(command->value, &change) == 0
                       ? notifications_set_language(&records, &change)
                       : COMMAND_REFUSED;
    return records_finish(&records);
}

static struct command_footprint language_footprint(const struct command *command)
{
    (void)command;
    return command_footprint_of(FOOTPRINT_GROWS, 2);
}

static void describe_language(const struct command *command, struct buf *out)
{
    struct language_change change;
    if (language_change_decode(command->value, &change) == 0) {
        buf_append_text(out, " user_id=");
        command_describe_text(change.set.user_id, out);
    }
}

const struct command_type notifications_commands[] = {
    {
        .number = COMMAND_NOTIFICATIONS,
        .name = "notifications",
        .format = COMMAND_TEAM_FORMAT,
        .fields = {COMMAND_FIELD(value, CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply,
        .footprint = footprint,
        .describe = describe,
    },
    {
        .number = COMMAND_LANGUAGE,
        .name = "language",
        .format = NOTIFICATIONS_LANGUAGE_FORMAT,
        .fields = {COMMAND_FIELD(value, LANGUAGE_CHANGE_BYTES_MAX)},
        .check = command_check_in_apply,
        .apply = apply_language,
        .footprint = language_footprint,
        .describe = describe_language,
    },
    {0},
};
