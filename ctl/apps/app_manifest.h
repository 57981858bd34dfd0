/* The file of -manifest, as the requests that set an app up. Each function returns 0, or an exit
 * code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_APP_MANIFEST_H
#define RAFTOGRAM_CTL_APP_MANIFEST_H

#include "client/cluster.h"
#include "raftogram/v1/apps.pb-c.h"
#include "json/json.h"

/* Zeroed at first. Finish it in any case. */
struct app_manifest {
    json_t *app; /* of manifest_read_app() */
    const char *display_name;
    Raftogram__V1__SetCommandsRequest *commands;
    Raftogram__V1__SetAppFeaturesRequest *features;
    bool only_sends; /* see manifest_read_app() */
    bool is_new;     /* the bot is yet to be created */
};

/* Prints what is not supported. `path` may be "-", and `bot_id` NULL for the manifest's own. */
[[nodiscard]] int app_manifest_read(struct app_manifest *manifest, const char *path,
                                    const char *bot_id);
/* Finds out whether the cluster would refuse a later step, and changes nothing. */
[[nodiscard]] int app_manifest_check(const struct app_manifest *manifest, struct cluster *cluster);
[[nodiscard]] int app_manifest_apply(const struct app_manifest *manifest, struct cluster *cluster);
void app_manifest_finish(struct app_manifest *manifest);

#endif
