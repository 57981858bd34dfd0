/* SetPreference and ListPreferences: what clients keep for the caller, on all of their devices. */
#include "base/cluster_time.h"
#include "chat/attention/preferences.h"
#include "chat/import/origin.h"
#include "dispatch/handler.h"

#include <stdlib.h>
#include <string.h>

static bool check_logins(struct work *work)
{
    if (work->call->caller.principal != NULL) {
        return true;
    }
    return work_fail(work, DISPATCH_FAILED_PRECONDITION, "AUTH_REQUIRED",
                     "preferences need logins: set auth.mode to required");
}

static struct bytes subject_of(const struct work *work)
{
    return bytes_of_text(work->call->caller.principal->subject);
}

/* ---- SetPreference ---- */

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetPreferenceRequest *request = (const void *)work->call->request;
    if (!check_logins(work)) {
        return false;
    }
    const struct command command = {
        .kind = COMMAND_SET_PREFERENCE,
        .author_id = subject_of(work),
        .key = bytes_of_text(request->key),
        .value = bytes_of_text(request->value),
    };
    work->request.may_repeat = true;
    work->expected_rows = 2;
    return work_refuse_command(work, &command) && work_prepare_command(work, &command);
}

/* ---- ListPreferences ---- */

static bool list_prepare(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    return check_logins(work);
}

struct listing {
    struct arena *arena;
    Raftogram__V1__ListPreferencesResponse *response;
};

static int add_row(void *context, const struct preference *preference)
{
    const struct listing *listing = context;
    Raftogram__V1__Preference *row = PROTO_ADD(listing->arena, listing->response, preferences);
    row->key = arena_text(listing->arena, preference->key);
    row->value = arena_text(listing->arena, preference->value);
    return 0;
}

/* The web UI stores "auto" to ask whether its user has come from Slack, and then the result. */
static int resolve_marks(struct work *work, Raftogram__V1__Preference *row)
{
    if (strcmp(row->key, "web.marks") != 0 || strcmp(row->value, "auto") != 0) {
        return 0;
    }
    enum origin origin = ORIGIN_UNKNOWN;
    const int rc =
        chat_find_origin(work->dispatch->chat, subject_of(work), cluster_time_ms(), &origin);
    if (origin != ORIGIN_UNKNOWN) {
        row->value = (char *)(origin == ORIGIN_SLACK ? "auto:slack" : "auto:markdown");
    }
    return rc;
}

static int compare_rows(const void *a, const void *b)
{
    return strcmp((*(Raftogram__V1__Preference *const *)a)->key,
                  (*(Raftogram__V1__Preference *const *)b)->key);
}

static void list_read(struct work *work)
{
    Raftogram__V1__ListPreferencesResponse response =
        RAFTOGRAM__V1__LIST_PREFERENCES_RESPONSE__INIT;
    int rc = chat_walk_preferences(work->dispatch->chat, subject_of(work), add_row,
                                   &(struct listing){&work->arena, &response});
    for (size_t i = 0; rc == 0 && i < response.n_preferences; i++) {
        rc = resolve_marks(work, response.preferences[i]);
    }
    if (response.n_preferences > 0) {
        qsort((void *)response.preferences, response.n_preferences, sizeof(void *), compare_rows);
    }
    work_respond(work, rc, &response.base);
}

const struct method_row preference_methods[] = {
    METHOD(SET_PREFERENCE, "SetPreference", ANY_CALLER, METHOD_WRITES, set_prepare,
           work_respond_empty),
    METHOD(LIST_PREFERENCES, "ListPreferences", ANY_CALLER, 0, list_prepare,
           work_finish_with_outcome, list_read),
    {0},
};
