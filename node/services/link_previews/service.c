/* SetLinkPreviews, and the lifetime of the service. */
#include "chat/link_previews/setting.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/link_previews/link_previews_internal.h"
#include "services/outbound/outbound.h"

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetLinkPreviewsRequest *request = (const void *)work->call->request;
    if (!accounts_check_enabled(work)) {
        return false;
    }
    link_previews_encode_command(request->is_enabled, &work->command);
    return work_prepare_encoded(work);
}

static bool set_event(const struct command *command, struct admin_event *out)
{
    return command->kind == COMMAND_LINK_PREVIEWS;
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    return auth_accounts_of(leader->rules)->is_enabled &&
                   leader_check_has_rights(leader, AUTH_USERS)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

static const struct method_row methods[] = {
    METHOD(SET_LINK_PREVIEWS, "SetLinkPreviews", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_TARGET_OPTIONAL, set_prepare, work_respond_empty,
           .format = COMMAND_DAILY_FORMAT, .event = set_event,
           .activity = "Changing the organization"),
    {0},
};

static const struct command_rule rules[] = {
    {COMMAND_LINK_PREVIEWS, .check = check, .is_of_accounts = true},
    {0},
};

static const struct refusal_row refusals[] = {
    {COMMAND_LINK_PREVIEWS_DISABLED, DISPATCH_FAILED_PRECONDITION, "LINK_PREVIEWS_DISABLED",
     "link previews are off: an admin can turn them on"},
    {0},
};

/* ---- metrics ---- */

struct counts {
    uint64_t running;
    uint64_t made;
    uint64_t refused;
    uint64_t failed;
};

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_GAUGE, counts, running, "link_previews_running", NULL,
                  "Link previews that this node is fetching."),
    METRIC_ROW_AS(METRIC_COUNTER, counts, made, "link_previews_made_total", NULL,
                  "Link previews that this node has made."),
    METRIC_ROW_AS(METRIC_COUNTER, counts, refused, "link_previews_refused_total", NULL,
                  "Links that led to an address or port that is not allowed."),
    METRIC_ROW_AS(METRIC_COUNTER, counts, failed, "link_previews_failed_total", NULL,
                  "Links that had no preview for another reason."),
};

static void read_metrics(void *state, void *figures)
{
    const struct link_previews *self = state;
    *(struct counts *)figures =
        (struct counts){self->running, self->made, self->refused, self->failed};
}

/* ---- lifetime ---- */

void link_previews_set_hosts(struct dispatch *dispatch, struct outbound_targets *hosts)
{
    struct link_previews *self = dispatch_state_of(dispatch, &link_previews_service);
    pthread_mutex_lock(&self->hosts_lock);
    outbound_targets_release(self->hosts);
    self->hosts = hosts;
    pthread_mutex_unlock(&self->hosts_lock);
}

static int start(struct dispatch *dispatch, void *state)
{
    struct link_previews *self = state;
    self->dispatch = dispatch;
    preview_admission_init(&self->admission);
    pthread_mutex_init(&self->hosts_lock, NULL);
    self->metrics =
        (struct metric_source){.rows = metric_rows,
                               .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
                               .size = sizeof(struct counts),
                               .read = read_metrics,
                               .context = self};
    dispatch_add_metrics(dispatch, &self->metrics);
    return 0;
}

static void stop(void *state)
{
    struct link_previews *self = state;
    dispatch_remove_metrics(self->dispatch, &self->metrics);
}

static void finish(void *state)
{
    struct link_previews *self = state;
    outbound_targets_release(self->hosts);
    pthread_mutex_destroy(&self->hosts_lock);
    preview_admission_finish(&self->admission);
}

const struct service link_previews_service = {
    .methods = {methods, preview_link_methods},
    .rules = rules,
    .refusals = refusals,
    .state_size = sizeof(struct link_previews),
    .start = start,
    .stop = stop,
    .finish = finish,
};
