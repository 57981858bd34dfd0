/* SetAppFeatures and ListApps. */
#include "chat/app_features/features.h"
#include "chat/apps/extras.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/apps/apps.h"

#include <stdlib.h>
#include <string.h>

/* ---- SetAppFeatures ---- */

/* These return NULL, or one line that says why the request is refused. */
static const char *list_shortcuts(const Raftogram__V1__AppFeatures *given, struct buf *out)
{
    if (given->n_shortcuts > APP_SHORTCUTS_MAX) {
        return "an app has at most 20 shortcuts";
    }
    for (size_t i = 0; i < given->n_shortcuts; i++) {
        const Raftogram__V1__Shortcut *row = given->shortcuts[i];
        const struct app_shortcut shortcut = {
            row->is_for_message != 0, bytes_of_text(row->callback_id), bytes_of_text(row->name),
            bytes_of_text(row->description)};
        if (!extras_is_action_id(shortcut.callback_id) || !auth_is_subject(shortcut.name)) {
            return "shortcuts: each needs a callback_id of up to 255 characters, and a name of up "
                   "to 256 bytes without control characters";
        }
        app_shortcut_add(out, &shortcut);
    }
    return NULL;
}

static const char *list_prompts(const Raftogram__V1__AppFeatures *given, struct buf *out)
{
    if (given->n_prompts > APP_PROMPTS_MAX) {
        return "an app has at most 4 prompts";
    }
    for (size_t i = 0; i < given->n_prompts; i++) {
        if (given->prompts[i]->title[0] == '\0' || given->prompts[i]->message[0] == '\0') {
            return "prompts: each needs a title and a message";
        }
        account_list_add(out, bytes_of_text(given->prompts[i]->title));
        account_list_add(out, bytes_of_text(given->prompts[i]->message));
    }
    return NULL;
}

static const char *list_events(const Raftogram__V1__AppFeatures *given, struct buf *out)
{
    for (size_t i = 0; i < given->n_events; i++) {
        if (i == APP_EVENTS_MAX || !app_is_optional_event(given->events[i])) {
            return "events: at most ten, of " APP_OPTIONAL_EVENTS;
        }
        account_list_add(out, bytes_of_text(given->events[i]));
    }
    return NULL;
}

static const char *list_muted_events(const Raftogram__V1__AppFeatures *given, struct buf *out)
{
    for (size_t i = 0; i < given->n_muted_events; i++) {
        if (i == APP_MUTED_EVENTS_MAX || !app_is_default_event(given->muted_events[i])) {
            return "muted_events: at most 11, of " APP_DEFAULT_EVENTS;
        }
        buf_append_byte(out, APP_MUTED_SIGN);
        account_list_add(out, bytes_of_text(given->muted_events[i]));
    }
    return NULL;
}

static const char *encode_change(struct features_change change,
                                 const Raftogram__V1__AppFeatures *given, struct buf *out)
{
    SCOPED(buf) shortcuts = {};
    SCOPED(buf) prompts = {};
    SCOPED(buf) events = {};
    const char *error = list_shortcuts(given, &shortcuts);
    if (error == NULL) {
        error = list_prompts(given, &prompts);
    }
    if (error == NULL) {
        error = list_events(given, &events);
    }
    if (error == NULL) {
        error = list_muted_events(given, &events);
    }
    change.features = (struct app_features){
        given->has_home != 0,  given->is_assistant != 0, bytes_of_text(given->description),
        buf_bytes(&shortcuts), buf_bytes(&prompts),      buf_bytes(&events)};
    if (buf_failed(&shortcuts) || buf_failed(&prompts) || buf_failed(&events)) {
        out->failed = true;
    } else if (error == NULL && !app_features_are_valid(&change.features)) {
        error = "features: the texts must be at most 8 KiB together";
    } else if (error == NULL) {
        features_change_encode(&change, out);
    }
    return error;
}

static bool set_prepare(struct work *work)
{
    static const Raftogram__V1__AppFeatures none = RAFTOGRAM__V1__APP_FEATURES__INIT;
    const Raftogram__V1__SetAppFeaturesRequest *request = (const void *)work->call->request;
    if (!accounts_check_enabled(work)) {
        return false;
    }
    const struct dispatch_caller *caller = &work->call->caller;
    const struct bytes subject = bytes_of_text(caller->principal->subject);
    struct features_change change = {
        .bot_id = request->bot_id[0] != '\0' ? bytes_of_text(request->bot_id) : subject};
    if (!account_is_id(change.bot_id)) {
        return work_refuse_field(work, "INVALID_FIELD", "bot_id must be the id of a bot");
    }
    work->further_right = bytes_equal(change.bot_id, subject) ? 0 : AUTH_USERS;
    change.is_by_admin = work->further_right != 0 ||
                         access_is_granted(work->dispatch, caller, AUTH_USERS, (struct bytes){0});
    SCOPED(buf) value = {};
    const char *error =
        encode_change(change, request->features != NULL ? request->features : &none, &value);
    const struct command command = {.kind = COMMAND_APP_FEATURES, .value = buf_bytes(&value)};
    work->command.failed |= buf_failed(&value);
    return error == NULL ? work_prepare_command(work, &command)
                         : work_refuse_field(work, "INVALID_FIELD", error);
}

static void set_applied(struct work *work)
{
    const Raftogram__V1__SetAppFeaturesRequest *request = (const void *)work->call->request;
    if (!work_refuse_result(work)) {
        Raftogram__V1__SetAppFeaturesResponse response =
            RAFTOGRAM__V1__SET_APP_FEATURES_RESPONSE__INIT;
        response.has_muted_events =
            request->features != NULL && request->features->n_muted_events > 0;
        dispatch_finish_work(work, &response.base);
    }
}

static bool set_event(const struct command *command, struct admin_event *out)
{
    struct features_change change;
    if (command->kind != COMMAND_APP_FEATURES ||
        features_change_decode(command->value, &change) != 0) {
        return false;
    }
    out->target = change.bot_id;
    return true;
}

/* ---- ListApps ---- */

static int fill_features(struct work *work, const char *bot_id, Raftogram__V1__AppFeatures *out)
{
    struct arena *arena = &work->arena;
    SCOPED(buf) record = {};
    struct app_features stored;
    const int rc = CHAT_READ(work->dispatch->chat, &record, &stored, app_features_record,
                             bytes_of_text(bot_id));
    if (rc != 0) {
        return rc;
    }
    out->has_home = stored.has_home != 0;
    out->is_assistant = stored.is_assistant != 0;
    out->description = arena_text(arena, stored.description);
    for (struct app_shortcut each; app_shortcut_next(&stored.shortcuts, &each);) {
        Raftogram__V1__Shortcut *shortcut = PROTO_ADD(arena, out, shortcuts);
        shortcut->callback_id = arena_text(arena, each.callback_id);
        shortcut->name = arena_text(arena, each.name);
        shortcut->description = arena_text(arena, each.description);
        shortcut->is_for_message = each.is_for_message;
    }
    for (struct bytes title, message; account_list_next(&stored.prompts, &title) &&
                                      account_list_next(&stored.prompts, &message);) {
        Raftogram__V1__SuggestedPrompt *prompt = PROTO_ADD(arena, out, prompts);
        prompt->title = arena_text(arena, title);
        prompt->message = arena_text(arena, message);
    }
    for (struct bytes name; account_list_next(&stored.events, &name);) {
        char *text = arena_text(arena, name);
        if (text[0] == APP_MUTED_SIGN) {
            PROTO_ADD_VALUE(arena, out, muted_events, text + 1);
        } else {
            PROTO_ADD_VALUE(arena, out, events, text);
        }
    }
    return 0;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp((*(const Raftogram__V1__App *const *)a)->bot_id,
                  (*(const Raftogram__V1__App *const *)b)->bot_id);
}

static void respond_list(struct work *work, const struct app_listing *listing)
{
    Raftogram__V1__ListAppsResponse response = RAFTOGRAM__V1__LIST_APPS_RESPONSE__INIT;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < listing->usable_count; i++) {
        Raftogram__V1__App *app = PROTO_ADD(&work->arena, &response, apps);
        app->bot_id = listing->ids[i];
        rc = fill_features(work, app->bot_id, PROTO_SET(&work->arena, app, features));
    }
    if (response.n_apps > 0) {
        qsort((void *)response.apps, response.n_apps, sizeof(void *), compare_ids);
    }
    work_respond(work, rc, &response.base);
}

static void list_read(struct work *work)
{
    app_listing_load(work, respond_list);
}

const struct method_row app_features_methods[] = {
    METHOD(SET_APP_FEATURES, "SetAppFeatures", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_FOR_APPS, set_prepare, set_applied,
           .event = set_event, .activity = "Setting up a bot"),
    METHOD(LIST_APPS, "ListApps", ANY_CALLER, 0, accounts_prepare_read, work_finish_with_outcome,
           list_read),
    {0},
};
