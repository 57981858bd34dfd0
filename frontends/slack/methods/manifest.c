/* apps.manifest.validate. Its response also has `app`, from which the web UI sets an app up. */
#include "manifest/manifest.h"
#include "slack/call.h"

#define TREE_BYTES_PER_BYTE 100 /* as for "{}," */

struct validation {
    json_t *app;
    struct json_error error;
};

static void finish_validation(void *state)
{
    json_decref(((struct validation *)state)->app);
}

static const struct slack_state_kind validation_kind =
    SLACK_STATE_KIND(struct validation, finish_validation);

static void read_manifest(struct slack_call *call)
{
    struct validation *validation = slack_state(call, &validation_kind);
    validation->app =
        manifest_read_app(bytes_of_text(slack_text(call, "manifest")), &validation->error);
}

static void on_read(struct slack_call *call)
{
    const struct validation *validation = slack_state(call, &validation_kind);
    if (validation->app == NULL) {
        slack_fail(call, "invalid_manifest", validation->error.text);
        return;
    }
    (void)slack_put(call, call->result, "errors", json_array());
    (void)slack_put(call, call->result, "app", json_incref(validation->app));
    slack_ok(call);
}

static void validate(struct slack_call *call)
{
    const size_t size = strnlen(slack_text(call, "manifest"), MANIFEST_BYTES_MAX);
    (void)slack_state(call, &validation_kind); /* slack_work() may not create it */
    if (slack_has_room(call, size * TREE_BYTES_PER_BYTE)) {
        slack_work(call, read_manifest, on_read);
    }
}

const struct slack_method slack_manifest_methods[] = {
    {"apps.manifest.validate", validate, .required = {"manifest"}},
    {0},
};
