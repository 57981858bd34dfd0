#include "apps/app_manifest.h"

#include "base/random.h"
#include "base/text_file.h"
#include "cli/complain.h"
#include "manifest/manifest.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#define FILE_BYTES_MAX ((size_t)2 * MANIFEST_BYTES_MAX) /* it may be UTF-16 */

static json_t *read_file(const char *path)
{
    SCOPED(buf) text = {};
    struct json_error error;
    const int rc =
        strcmp(path, "-") == 0
            ? text_file_read_fd(STDIN_FILENO, "standard input", FILE_BYTES_MAX, &text, error.text,
                                sizeof(error.text))
            : text_file_read(path, FILE_BYTES_MAX, &text, error.text, sizeof(error.text));
    json_t *app = rc == 0 ? manifest_read_app(buf_bytes(&text), &error) : NULL;
    if (rc != 0) {
        complain("-manifest: %s", error.text);
    } else if (app == NULL) {
        complain("%s is not a valid Slack app manifest: %s", path, error.text);
    }
    return app;
}

int app_manifest_read(struct app_manifest *manifest, const char *path, const char *bot_id)
{
    json_t *app = manifest->app = read_file(path);
    if (app == NULL) {
        return EXIT_USAGE;
    }
    if ((bot_id != NULL && json_object_set_new(app, "botId", json_string(bot_id)) != 0) ||
        json_string_length(json_object_get(app, "botId")) == 0) {
        complain("give the bot an id in ASCII letters, as in: app add deployer -manifest %s", path);
        return EXIT_USAGE;
    }
    require_memory(json_decode_value(&raftogram__v1__set_commands_request__descriptor, app,
                                     (ProtobufCMessage **)&manifest->commands, NULL) == 0);
    require_memory(json_decode_value(&raftogram__v1__set_app_features_request__descriptor, app,
                                     (ProtobufCMessage **)&manifest->features, NULL) == 0);
    manifest->display_name = json_string_value(json_object_get(app, "displayName"));
    manifest->only_sends = json_is_true(json_object_get(app, "onlySends"));
    const json_t *notes = json_object_get(app, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        (void)fprintf(stderr, "note: %s\n", json_string_value(json_array_get(notes, i)));
    }
    return 0;
}

static int submit(const struct app_manifest *manifest, struct cluster *cluster,
                  const ProtobufCMessage *request, bool is_trial)
{
    const bool is_commands = request->descriptor == manifest->commands->base.descriptor;
    struct answer refusal = {0};
    const struct cluster_call call = {
        .kind = is_trial ? CALL_REPEATABLE : CALL_ONCE,
        .method = is_commands ? "SetCommands" : "SetAppFeatures",
        .what = "app",
        .name = manifest->commands->bot_id,
        .may_be_forbidden = is_trial, /* an app may change only itself */
        .refusal = is_trial ? &refusal : NULL,
        .request = request,
    };
    const int code = cluster_call(cluster, &call, NULL);
    if (refusal.code == 0 || strcmp(refusal.reason, "USER_NOT_FOUND") == 0) {
        return code;
    }
    complain("nothing was changed: %s (%s)", refusal.message,
             refusal.reason[0] != '\0' ? refusal.reason : answer_code_name(refusal.code));
    if (manifest->app != NULL && strcmp(refusal.reason, "COMMAND_TAKEN") == 0) {
        complain("to update that app instead, use raftogramctl app set BOT -manifest FILE");
    }
    return EXIT_REFUSED;
}

/* A bot cannot be removed again. So the requests are first made for one that does not exist, which
 * is the last thing that a node objects to. */
int app_manifest_check(const struct app_manifest *manifest, struct cluster *cluster)
{
    uint64_t unique;
    char nobody[32];
    random_bytes(&unique, sizeof(unique));
    (void)snprintf(nobody, sizeof(nobody), "trial-%016" PRIx64, unique);
    Raftogram__V1__SetCommandsRequest commands = *manifest->commands;
    Raftogram__V1__SetAppFeaturesRequest features = *manifest->features;
    commands.bot_id = features.bot_id = nobody;
    commands.validate_only = true;
    const int code = manifest->is_new ? submit(manifest, cluster, &commands.base, true) : 0;
    return code == 0 && features.features != NULL ? submit(manifest, cluster, &features.base, true)
                                                  : code;
}

int app_manifest_apply(const struct app_manifest *manifest, struct cluster *cluster)
{
    const int code = submit(manifest, cluster, &manifest->commands->base, false);
    return code == 0 ? submit(manifest, cluster, &manifest->features->base, false) : code;
}

void app_manifest_finish(struct app_manifest *manifest)
{
    protobuf_c_message_free_unpacked((ProtobufCMessage *)manifest->commands, NULL);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)manifest->features, NULL);
    json_decref(manifest->app);
}
