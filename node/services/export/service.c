/* Describes the selection of an export for its admin event. */
#include "base/percent.h"
#include "base/utc.h"
#include "dispatch/command_rows.h"
#include "services/export/export.h"

#include <string.h>

#define ESCAPED_ID_BYTES_MAX (PERCENT_ESCAPE_BYTES * COMMAND_ID_BYTES_MAX)
#define LIST_BYTES_MAX 1900 /* of people, and of channels; ids beyond it are only counted */
#define TIME_MS_MAX INT64_C(253402300799999) /* the end of the year 9999 */
static_assert(2 * (LIST_BYTES_MAX + 32) + 128 <= ADMIN_EVENT_DETAIL_BYTES_MAX);
static_assert(ESCAPED_ID_BYTES_MAX + 16 <= LIST_BYTES_MAX);

static bool are_ids(char *const *ids, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct bytes id = bytes_of_text(ids[i]);
        if (id.size == 0 || id.size > COMMAND_ID_BYTES_MAX || !bytes_is_utf8(id)) {
            return false;
        }
    }
    return true;
}

/* Returns NULL, or what is wrong. */
static const char *check_request(const Raftogram__V1__ExportRequest *request)
{
    const bool has_hold = request->hold_id[0] != '\0';
    if (strcmp(request->format, "slack") != 0 && strcmp(request->format, "html") != 0) {
        return "format must be slack or html";
    }
    if (!are_ids(request->user_ids, request->n_user_ids) ||
        !are_ids(request->channel_ids, request->n_channel_ids) ||
        !are_ids(&request->hold_id, has_hold)) {
        return "an id must be 1 to 256 bytes of UTF-8";
    }
    return has_hold && request->n_user_ids + request->n_channel_ids > 0
               ? "holdId cannot be combined with userIds or channelIds"
               : NULL;
}

/* Appends " name=a,b", and " more_name=N" if not all of them fit. */
static void append_list(const char *name, const char *more_name, char *const *ids, size_t count,
                        struct buf *out)
{
    const size_t start = out->size;
    for (size_t i = 0; i < count; i++) {
        const size_t before = out->size;
        if (i == 0) {
            buf_printf(out, " %s=", name);
        } else {
            buf_append_byte(out, ',');
        }
        percent_append(out, bytes_of_text(ids[i]));
        if (out->size - start > LIST_BYTES_MAX) {
            buf_cut(out, before);
            buf_printf(out, " %s=%zu", more_name, count - i);
            return;
        }
    }
}

static void append_time(const char *name, int64_t unix_ms, struct buf *out)
{
    const int64_t shown_ms = unix_ms < 0 ? 0 : unix_ms > TIME_MS_MAX ? TIME_MS_MAX : unix_ms;
    buf_printf(out, " %s=%s", name,
               utc_format(shown_ms, shown_ms % 1000 == 0 ? UTC_SECONDS : UTC_MILLISECONDS).text);
}

static void describe(const Raftogram__V1__ExportRequest *request, struct buf *out)
{
    buf_printf(out, "format=%s", request->format);
    if (request->hold_id[0] != '\0') {
        buf_append_text(out, " hold=");
        percent_append(out, bytes_of_text(request->hold_id));
    }
    append_list("users", "moreUsers", request->user_ids, request->n_user_ids, out);
    append_list("channels", "moreChannels", request->channel_ids, request->n_channel_ids, out);
    if (request->since_case == RAFTOGRAM__V1__EXPORT_REQUEST__SINCE_SINCE_UNIX_MS) {
        append_time("since", request->since_unix_ms, out);
    }
    if (request->before_case == RAFTOGRAM__V1__EXPORT_REQUEST__BEFORE_BEFORE_UNIX_MS) {
        append_time("before", request->before_unix_ms, out);
    }
    buf_append_text(out, request->has_private ? " private" : "");
    buf_append_text(out, request->has_deleted ? " deleted" : "");
}

static bool export_prepare(struct work *work)
{
    const Raftogram__V1__ExportRequest *request = (const void *)work->call->request;
    const char *error = check_request(request);
    if (error != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", error);
    }
    SCOPED(buf) detail = {};
    describe(request, &detail);
    command_encode(&(struct command){.kind = COMMAND_EXPORT, .value = buf_bytes(&detail)},
                   &work->command);
    work->command.failed |= buf_failed(&detail);
    return work_prepare_encoded(work);
}

static bool export_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_EXPORT && admin_event_defer(out);
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    return leader_check_has_rights(leader, AUTH_BACKUP) ? NODE_OK : NODE_FORBIDDEN;
}

static const struct method_row methods[] = {
    METHOD(EXPORT, "Export", AUTH_BACKUP, METHOD_WRITES | METHOD_AUDITED | METHOD_TARGET_OPTIONAL,
           export_prepare, work_respond_empty, .request_size = DISPATCH_REQUEST_LARGE,
           .event = export_event, .format = COMMAND_EVIDENCE_FORMAT),
    {0},
};

static const struct command_rule rules[] = {{COMMAND_EXPORT, .check = check}, {0}};

const struct service export_service = {.methods = {methods}, .rules = rules};
