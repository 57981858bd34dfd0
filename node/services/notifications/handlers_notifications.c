/* SetNotifications, GetNotifications and StopMail. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/keywords/keywords.h"
#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/keywords/keywords.h"
#include "services/languages/languages.h"
#include "services/notices/notices.h"
#include "services/notifications/stop_code.h"

#include <string.h>
#include <strings.h>

static bool fail(struct work *work, int rc)
{
    work_finish_with_error(work, rc);
    return false;
}

static bool check_account(struct work *work)
{
    const struct principal *principal = work->call->caller.principal;
    if (!accounts_check_enabled(work)) {
        return false;
    }
    return (principal != NULL && principal->standing.has_account) ||
           work_refuse(work, COMMAND_USER_NOT_FOUND);
}

static struct bytes caller_id(const struct work *work)
{
    return bytes_of_text(work->call->caller.principal->subject);
}

static bool prepare_change(struct work *work, const struct notifications_change *change)
{
    work->expected_rows = 1;
    buf_reset(&work->command);
    notifications_encode_command(change, &work->command);
    return work_prepare_encoded(work);
}

static void respond(struct work *work, Raftogram__V1__NotificationSettings *settings)
{
    Raftogram__V1__NotificationsResponse response = RAFTOGRAM__V1__NOTIFICATIONS_RESPONSE__INIT;
    response.settings = settings;
    dispatch_finish_work(work, &response.base);
}

/* ---- GetNotifications ---- */

static bool get_prepare(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    return check_account(work);
}

static void get_read(struct work *work)
{
    const struct reader_key reader = reader_key_of(caller_id(work));
    struct notification_settings stored;
    int rc = CHAT_READ(work->dispatch->chat, &work->command, &stored, notification_settings_record,
                       &reader);
    char language[LANGUAGE_TAG_BYTES_MAX + 1];
    if (rc == 0) {
        rc = languages_read_tag(work->dispatch, caller_id(work), language);
    }
    Raftogram__V1__NotificationSettings settings = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__INIT;
    if (rc == 0) {
        rc = keywords_show(work, &settings);
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    settings.is_mail_off = stored.is_mail_off != 0;
    settings.time_zone = arena_text(&work->arena, stored.time_zone);
    settings.language = language;
    for (struct notification_hours hours; notification_hours_next(&stored.hours, &hours);) {
        Raftogram__V1__NotificationHours *item = PROTO_ADD(&work->arena, &settings, hours);
        item->weekday = (uint32_t)hours.weekday;
        item->from_minute = (uint32_t)hours.from_minute;
        item->to_minute = (uint32_t)hours.to_minute;
    }
    respond(work, &settings);
}

/* ---- SetNotifications ---- */

static struct notification_hours hours_of(const Raftogram__V1__NotificationHours *hours)
{
    return (struct notification_hours){hours->weekday, hours->from_minute, hours->to_minute};
}

static bool check_hours(struct work *work, const Raftogram__V1__NotificationSettings *settings)
{
    if (settings->n_hours > NOTIFICATIONS_HOURS_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "hours may have at most 70 entries");
    }
    for (size_t i = 0; i < settings->n_hours; i++) {
        const struct notification_hours hours = hours_of(settings->hours[i]);
        if (!notification_hours_are_valid(&hours)) {
            return work_refuse_field(
                work, "INVALID_FIELD",
                "hours need a weekday from 1 (Monday) to 7, and from_minute < to_minute <= 1440; "
                "split hours that pass midnight into two entries");
        }
    }
    return settings->n_hours == 0 || settings->time_zone[0] != '\0' ||
           work_refuse_field(work, "INVALID_FIELD",
                             "hours need a time_zone, such as Europe/Berlin or UTC");
}

static bool check_zone(struct work *work, struct bytes name)
{
    int32_t offset_s;
    const int rc = name.size > 0 ? zone_find_offset(name, cluster_time_ms() / 1000, &offset_s) : 0;
    if (rc == ERR_NOT_FOUND || rc == ERR_CORRUPT) {
        return work_refuse_field(
            work, "INVALID_FIELD",
            "time_zone is not in this server's tzdata: use an IANA name, such as Europe/Berlin");
    }
    return rc == 0 || fail(work, rc);
}

/* Absent settings are the defaults. */
static Raftogram__V1__NotificationSettings requested_settings(const struct work *work)
{
    const Raftogram__V1__SetNotificationsRequest *request = (const void *)work->call->request;
    const Raftogram__V1__NotificationSettings none = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__INIT;
    return request->settings != NULL ? *request->settings : none;
}

/* The command is committed, so a node that cannot catch up still responds with success. Only the
 * result of a suggestion is then unknown, and the call can be repeated. */
static void respond_set(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    const Raftogram__V1__SetNotificationsRequest *request = (const void *)work->call->request;
    const bool is_current = status != NULL && status->code == DISPATCH_OK;
    if (request->is_language_suggestion) {
        buf_reset(&work->command);
        work->request.outcome = is_current ? NODE_OK : NODE_OVERLOADED;
        (is_current ? get_read : work_finish_with_outcome)(work);
        return;
    }
    Raftogram__V1__NotificationSettings settings = requested_settings(work);
    char language[LANGUAGE_TAG_BYTES_MAX + 1] = "";
    if (is_current && languages_read_tag(work->dispatch, caller_id(work), language) == 0) {
        settings.language = language;
        (void)keywords_show(work, &settings); /* otherwise those of the request */
    }
    respond(work, &settings);
}

/* Only the store knows the language and the keywords that the request has kept. */
static void set_applied(struct work *work)
{
    if (work_refuse_result(work)) {
        return;
    }
    work->catch_up.done = respond_set;
    if (!catch_up_await(work->dispatch, &work->catch_up)) {
        respond_set(&work->catch_up, NULL);
    }
}

static bool encode_with_keywords(struct work *work, const struct language_change *change)
{
    const Raftogram__V1__NotificationSettings settings = requested_settings(work);
    SCOPED(buf) words = {};
    if (!keywords_take(work, settings.keywords, &words)) {
        return false;
    }
    work->expected_rows = 4;
    buf_reset(&work->command);
    keywords_encode_command(
        &(struct keywords_change){*change, settings.language[0] != '\0', buf_bytes(&words)},
        &work->command);
    work->command.failed |= buf_failed(&words);
    return work_prepare_encoded(work);
}

static bool encode_set(struct work *work, const struct language_change *change)
{
    if (requested_settings(work).keywords != NULL && change->is_suggestion == 0) {
        return encode_with_keywords(work, change);
    }
    if (requested_settings(work).language[0] == '\0' && change->is_suggestion == 0) {
        return prepare_change(work, &change->set);
    }
    work->expected_rows = 2;
    buf_reset(&work->command);
    language_encode_command(change, &work->command);
    return work_prepare_encoded(work);
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetNotificationsRequest *request = (const void *)work->call->request;
    const Raftogram__V1__NotificationSettings settings = requested_settings(work);
    if (!check_account(work) || !check_hours(work, &settings) ||
        !check_zone(work, bytes_of_text(settings.time_zone)) ||
        !languages_check_tag(work, settings.language)) {
        return false;
    }
    SCOPED(buf) list = {};
    for (size_t i = 0; i < settings.n_hours; i++) {
        const struct notification_hours hours = hours_of(settings.hours[i]);
        notification_hours_add(&list, &hours);
    }
    const struct language_change change = {
        .set = {.operation = NOTIFICATIONS_SET,
                .user_id = caller_id(work),
                .is_mail_off = settings.is_mail_off != 0,
                .time_zone = bytes_of_text(settings.time_zone),
                .hours = buf_bytes(&list)},
        .tag = bytes_of_text(strcasecmp(settings.language, "und") == 0 ? "" : settings.language),
        .is_suggestion = request->is_language_suggestion != 0};
    return buf_failed(&list) ? fail(work, ERR_NOMEM) : encode_set(work, &change);
}

/* ---- StopMail ---- */

/* Only this node checks the seal, since apply has no keyring. The method has no limit, so `is_done`
 * keeps repeats out of the log. Errors: ERR_NOT_FOUND (the code is wrong), those of the store. */
static int check_stop(struct dispatch *dispatch, const struct stop_code *code,
                      uint8_t proof[ACCOUNT_KEY_BYTES], bool *is_done)
{
    struct chat *chat = dispatch->chat;
    const struct reader_key reader = reader_key_of(code->user_id);
    SCOPED(buf) key = {}, memory = {};
    struct account account;
    struct notification_settings settings;
    int rc = chat_get_record(chat, RECORD_KEY(missed_key_record), &key);
    rc = rc == 0 ? chat_find_account(chat, code->user_id, &memory, &account) : rc;
    if (rc == 0) {
        rc = stop_code_check(dispatch, buf_bytes(&key), &account, code, proof);
    }
    buf_reset(&memory);
    rc = rc == 0 ? CHAT_READ(chat, &memory, &settings, notification_settings_record, &reader) : rc;
    *is_done = rc == 0 && settings.is_mail_off != 0;
    return rc;
}

static void stop_caught_up(struct work *work)
{
    const Raftogram__V1__StopMailRequest *request = (const void *)work->call->request;
    uint8_t proof[ACCOUNT_KEY_BYTES];
    struct stop_code code = {0};
    bool is_done = false;
    const int rc = stop_code_parse(request->code, &code)
                       ? check_stop(work->dispatch, &code, proof, &is_done)
                       : ERR_NOT_FOUND;
    struct notifications_change change = {.operation = NOTIFICATIONS_STOP_MAIL,
                                          .user_id = code.user_id,
                                          .proof = {proof, sizeof(proof)}};
    if (rc == ERR_NOT_FOUND) {
        (void)work_refuse(work, COMMAND_MAIL_CODE_INVALID);
    } else if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (is_done) {
        dispatch_finish_work(work, proto_new(&work->arena, work->call->method->output));
    } else if (prepare_change(work, &change)) {
        work_submit(work);
    }
}

static void stop_start(struct work *work)
{
    work_catch_up(work, stop_caught_up);
}

static bool stop_prepare(struct work *work)
{
    work->start = stop_start;
    work->request.may_repeat = true;
    return accounts_check_enabled(work);
}

const struct method_row notifications_methods[] = {
    METHOD(SET_NOTIFICATIONS, "SetNotifications", ANY_CALLER, METHOD_WRITES, set_prepare,
           set_applied),
    METHOD(GET_NOTIFICATIONS, "GetNotifications", ANY_CALLER, 0, get_prepare,
           work_finish_with_outcome, get_read),
    METHOD(STOP_MAIL, "StopMail", ANY_CALLER, METHOD_WRITES | METHOD_OPEN | METHOD_NO_ALLOWANCE,
           stop_prepare, work_respond_empty),
    {0},
};
