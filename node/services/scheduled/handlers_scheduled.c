/* ScheduleMessage, ListScheduled and CancelScheduled. */
#include "base/container.h"
#include "base/errors.h"
#include "base/random.h"
#include "dispatch/access/sender_claims.h"
#include "dispatch/handler.h"
#include "services/accounts/accounts.h"
#include "services/messages/messages.h"
#include "services/scheduled/repeat.h"
#include "services/scheduled/rows.h"
#include "services/scheduled/scheduled.h"

#include <string.h>

#define LISTED_BYTES_MAX (1u << 20) /* of the contents of a page with more than one */

static bool check_account(struct work *work)
{
    const struct principal *caller = work->call->caller.principal;
    return accounts_check_enabled(work) && ((caller != NULL && caller->standing.has_account) ||
                                            work_refuse(work, COMMAND_USER_NOT_FOUND));
}

static const uint8_t *subject_of(const struct work *work)
{
    return work->call->caller.principal->standing.key;
}

/* Apply finds nothing under a malformed id. */
static uint64_t read_removed_id(const char *text)
{
    uint64_t id = 0;
    return scheduled_id_read(text, &id) && id != 0 ? id : UINT64_MAX;
}

static bool prepare_change(struct work *work, const struct scheduled_change *change)
{
    enum { ROWS = 16 };
    SCOPED(buf) value = {};
    scheduled_change_encode(change, &value);
    struct command command = {.kind = COMMAND_SCHEDULED,
                              .value = buf_bytes(&value),
                              .metadata = change->content.metadata,
                              .link_previews = change->content.link_previews};
    work_name_sender(work, &command);
    work->expected_rows += ROWS;
    work->command.failed |= buf_failed(&value);
    return work_prepare_command(work, &command);
}

/* ---- ScheduleMessage ---- */

/* Returns NULL, or one line that says why the request is refused. */
static const char *find_error(const Raftogram__V1__ScheduleMessageRequest *request)
{
    const Raftogram__V1__SendMessageRequest *message = request->message;
    if (message == NULL) {
        return "message is required";
    }
    if (message->kind != RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE) {
        return "only a MESSAGE can be scheduled";
    }
    if (message->is_streaming) {
        return "a streamed answer cannot be scheduled";
    }
    const bool has_place = message->channel_id[0] != '\0' || message->target_sequence != 0 ||
                           message->about_channel_id[0] != '\0';
    return request->is_reminder &&
                   (has_place || message->n_buttons > 0 || message->layout[0] != '\0')
               ? "a reminder has no channel_id, target_sequence, about_channel_id, layout or "
                 "buttons"
               : NULL;
}

static size_t count_given_users(const Raftogram__V1__Mentioned *given)
{
    size_t count = 0;
    for (size_t i = 0; given != NULL && i < given->n_user_ids; i++) {
        count += account_is_id(bytes_of_text(given->user_ids[i]));
    }
    return count;
}

static const char *find_repeat_error(const Raftogram__V1__Repeat *repeat,
                                     const struct command *message)
{
    if ((repeat->n_weekdays > 0) == (repeat->day_of_month > 0)) {
        return "repeat needs either weekdays or day_of_month";
    }
    for (size_t i = 0; i < repeat->n_weekdays; i++) {
        if (repeat->weekdays[i] < 1 || repeat->weekdays[i] > 7) {
            return "repeat.weekdays must be 1 to 7, for Monday to Sunday";
        }
    }
    if (repeat->day_of_month > 31) {
        return "repeat.day_of_month must be 1 to 31";
    }
    if (message->file_ids.size > 0) {
        return "a repeating message cannot have files";
    }
    if (message->client_message_id.size > SERIES_CLIENT_ID_BYTES_MAX) {
        return "the client_message_id of a repeating message has at most 200 bytes";
    }
    return NULL;
}

static bool add_repeat(struct work *work, const Raftogram__V1__Repeat *repeat,
                       const struct command *message, struct scheduled *added)
{
    const char *error = find_repeat_error(repeat, message);
    if (error != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", error);
    }
    if (message->payload.size + message->extras.size + message->link_previews.size >
        SERIES_PAYLOAD_BYTES_MAX) {
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE",
                                 "a repeating message has at most 64 KiB, with its layout, buttons "
                                 "and link previews");
    }
    for (size_t i = 0; i < repeat->n_weekdays; i++) {
        added->weekdays |= 1u << (repeat->weekdays[i] - 1);
    }
    added->day_of_month = repeat->day_of_month;
    added->time_zone = bytes_of_text(repeat->time_zone);
    const int rc = repeat_set_time_of_day(added);
    if (rc == ERR_NOT_FOUND) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "repeat.time_zone is not in this server's tzdata: use an IANA "
                                 "name, such as Europe/Berlin");
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return false;
    }
    if (chat_command_format(work->dispatch->chat) < COMMAND_DAILY_FORMAT) {
        work->request.outcome = NODE_FORMAT_TOO_NEW;
        work->request.lagging = RAFT_NO_MEMBER;
        work_finish_with_outcome(work);
        return false;
    }
    return true;
}

static bool prepare_addition(struct work *work, const struct command *message)
{
    const Raftogram__V1__ScheduleMessageRequest *request = (const void *)work->call->request;
    if (message->payload.size + message->extras.size + message->metadata.size +
            message->link_previews.size >
        SCHEDULED_CONTENT_BYTES_MAX) {
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE",
                                 "a scheduled message has at most 3064 KiB");
    }
    uint8_t seed[SCHEDULED_SEED_BYTES];
    random_bytes(seed, sizeof(seed));
    struct scheduled_change change = {
        .added = {.user_id = message->author_id,
                  .send_ms = (uint64_t)request->send_unix_ms,
                  .channel_id = bytes_of_text(request->message->channel_id),
                  .client_message_id = message->client_message_id,
                  .target_sequence = message->target_sequence,
                  .thread = message->thread,
                  .file_ids = message->file_ids,
                  .mentions = message->mentions,
                  .has_given_mentions = request->message->mentioned != NULL,
                  .given_user_count = count_given_users(request->message->mentioned),
                  .about_channel_id = bytes_of_text(request->message->about_channel_id),
                  .seed = {seed, sizeof(seed)}},
        .content = {message->payload, message->extras, message->metadata, message->link_previews},
        .claims.on_about_channel = message->about_reach,
    };
    if (request->repeat != NULL && !add_repeat(work, request->repeat, message, &change.added)) {
        return false;
    }
    if (request->replaces_scheduled_id[0] != '\0') {
        change.removed_id = read_removed_id(request->replaces_scheduled_id);
    }
    if (!request->is_reminder) {
        change.claims.on_channel = claims_pack(sender_claims_on(work, message->channel_id));
    }
    return prepare_change(work, &change);
}

/* It comes after the permissions, so that those answer as for a send. */
static void schedule_start(struct work *work)
{
    if (check_account(work)) {
        work_submit(work);
    }
}

static bool prepare_message(struct work *work)
{
    const Raftogram__V1__ScheduleMessageRequest *request = (const void *)work->call->request;
    const char *error = find_error(request);
    if (!accounts_check_enabled(work)) {
        return false;
    }
    if (error != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", error);
    }
    Raftogram__V1__SendMessageRequest message = *request->message;
    if (strcmp(message.author_id, work->call->caller.principal->subject) != 0) {
        return work_fail(work, DISPATCH_PERMISSION_DENIED, "AUTHOR_MISMATCH",
                         "nobody can schedule a message for somebody else");
    }
    if (request->is_reminder) {
        message.channel_id = message.author_id; /* as in scheduled_message() */
        work->further_right =
            scheduled_reminder_right(work->dispatch, work->call->caller.principal);
    }
    work->start = schedule_start;
    return messages_prepare_send(work, &message, prepare_addition);
}

static bool schedule_prepare(struct work *work)
{
    return layouts_prepare(work, prepare_message);
}

static void respond(struct work *work, Raftogram__V1__Scheduled *scheduled)
{
    Raftogram__V1__ScheduleMessageResponse response =
        RAFTOGRAM__V1__SCHEDULE_MESSAGE_RESPONSE__INIT;
    response.scheduled = scheduled;
    dispatch_finish_work(work, &response.base);
}

static void respond_from_request(struct work *work)
{
    const Raftogram__V1__ScheduleMessageRequest *request = (const void *)work->call->request;
    Raftogram__V1__Scheduled scheduled = RAFTOGRAM__V1__SCHEDULED__INIT;
    scheduled.scheduled_id = scheduled_id_write(&work->arena, work->request.result.sequence);
    scheduled.message = request->message;
    scheduled.send_unix_ms = request->send_unix_ms;
    scheduled.is_reminder = request->is_reminder;
    if (request->repeat != NULL) {
        scheduled.series_case = RAFTOGRAM__V1__SCHEDULED__SERIES_REPEAT;
        scheduled.repeat = request->repeat;
    }
    respond(work, &scheduled);
}

/* No copy of the text outlives a scheduled message, so afterwards the repeat's own stands in. */
static void respond_to_repeat(struct catch_up *catch_up, const struct dispatch_status *status)
{
    struct work *work = CONTAINER_OF(catch_up, struct work, catch_up);
    SCOPED(scheduled_row) row = {};
    (void)status; /* without a leader, what this node knows decides */
    if (scheduled_row_load(work, work->request.result.sequence, &row) == 0) {
        respond(work, &row.scheduled);
    } else {
        respond_from_request(work);
    }
}

static void schedule_applied(struct work *work)
{
    Raftogram__V1__ScheduleMessageRequest *request = (void *)work->call->request;
    const struct command_result *result = &work->request.result;
    if (work_refuse_result(work)) {
        return;
    }
    if (result->items.size == sizeof(uint64_t)) {
        request->send_unix_ms = (int64_t)load_u64(result->items.data);
    }
    work->catch_up.done = respond_to_repeat;
    if (!result->deduplicated || !catch_up_await(work->dispatch, &work->catch_up)) {
        respond_from_request(work);
    }
}

/* ---- CancelScheduled ---- */

static bool cancel_prepare(struct work *work)
{
    const Raftogram__V1__CancelScheduledRequest *request = (const void *)work->call->request;
    if (!check_account(work)) {
        return false;
    }
    if (request->scheduled_id[0] == '\0') {
        return work_refuse_field(work, "INVALID_FIELD", "scheduled_id is required");
    }
    work->expected_rows = 0;
    return prepare_change(
        work, &(struct scheduled_change){.removed_id = read_removed_id(request->scheduled_id)});
}

/* ---- ListScheduled ---- */

struct listing {
    Raftogram__V1__ListScheduledResponse response;
    size_t id_count;
    size_t size_bytes;
    uint64_t ids[SCHEDULED_MAX];
    struct scheduled_row rows[SCHEDULED_MAX];
};

static void listing_finish(struct listing *listing)
{
    for (size_t i = 0; i < listing->id_count; i++) {
        scheduled_row_finish(&listing->rows[i]);
    }
}

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ListScheduledRequest *request = (const void *)work->call->request;
    uint64_t id;
    if (!check_account(work)) {
        return false;
    }
    work->request.kind = NODE_REQUEST_READ;
    return request->after_scheduled_id[0] == '\0' ||
           scheduled_id_read(request->after_scheduled_id, &id) ||
           work_refuse_field(work, "INVALID_FIELD", "after_scheduled_id must be a scheduled_id");
}

static int take_id(void *context, struct bytes key, struct bytes value)
{
    struct listing *listing = context;
    struct key_parts parts;
    (void)value;
    if (!record_key_parse(&scheduled_record, key, &parts)) {
        return ERR_CORRUPT;
    }
    listing->ids[listing->id_count++] = parts.number;
    return 0;
}

static int add_row(struct work *work, struct listing *listing, size_t position)
{
    const Raftogram__V1__ListScheduledRequest *request = (const void *)work->call->request;
    Raftogram__V1__ListScheduledResponse *response = &listing->response;
    struct scheduled_row *row = &listing->rows[position];
    const int rc = scheduled_row_load(work, listing->ids[position], row);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc; /* it has just been sent */
    }
    listing->size_bytes += row->content.size;
    response->has_more = response->n_scheduled == work_clamp_limit(request->limit) ||
                         (response->n_scheduled > 0 && listing->size_bytes > LISTED_BYTES_MAX);
    if (response->has_more) {
        return 0;
    }
    PROTO_ADD_VALUE(&work->arena, response, scheduled, &row->scheduled);
    return request->with_files ? scheduled_row_add_files(work, row, response) : 0;
}

static void list_read(struct work *work)
{
    const Raftogram__V1__ListScheduledRequest *request = (const void *)work->call->request;
    SCOPED(listing) listing = {.response = RAFTOGRAM__V1__LIST_SCHEDULED_RESPONSE__INIT};
    uint64_t after_id = 0;
    (void)scheduled_id_read(request->after_scheduled_id, &after_id);
    const struct record_key after = RECORD_KEY(scheduled_record, subject_of(work), after_id);
    int rc = chat_walk_records(work->dispatch->chat, &after,
                               RECORD_PREFIX(scheduled_record, subject_of(work)), SCHEDULED_MAX,
                               take_id, &listing);
    for (size_t i = 0; rc == 0 && i < listing.id_count && !listing.response.has_more; i++) {
        rc = add_row(work, &listing, i);
    }
    work_respond(work, rc, &listing.response.base);
}

const struct method_row scheduled_methods[] = {
    METHOD(SCHEDULE_MESSAGE, "ScheduleMessage", AUTH_SEND, METHOD_WRITES | METHOD_CHANNEL_OPTIONAL,
           schedule_prepare, schedule_applied, .action = CHANNEL_WRITE,
           .activity = "Changing what is scheduled"),
    METHOD(LIST_SCHEDULED, "ListScheduled", ANY_CALLER, 0, list_prepare, work_finish_with_outcome,
           list_read),
    METHOD(CANCEL_SCHEDULED, "CancelScheduled", ANY_CALLER, METHOD_WRITES | METHOD_NO_ALLOWANCE,
           cancel_prepare, work_respond_empty, .activity = "Changing what is scheduled"),
    {0},
};
