/* Opens the search index in the data_dir, or removes it if search is off. */
#include "base/errors.h"
#include "daemon/reserve.h"
#include "search/search.h"

#include <stdio.h>
#include <string.h>

/* What the volume has beyond the reserve and the log's next segment. */
static uint64_t spare_bytes(void *context)
{
    struct daemon *daemon = context;
    struct node_volume volume;
    if (!daemon_measure_volume(daemon, &volume)) {
        return UINT64_MAX;
    }
    uint64_t segment = wal_segment_bytes(daemon->boot.wal);
    uint64_t needed = node_volume_reserve(volume.total_bytes, segment) + segment;
    return volume.free_bytes > needed ? volume.free_bytes - needed : 0;
}

int daemon_open_search(struct daemon *daemon, char *error, size_t error_size)
{
    const struct config_search *config = &daemon->config->search;
    char dir[PATH_MAX];
    snprintf(dir, sizeof(dir), "%s/search", daemon->boot.dir.path);
    if (!config->is_enabled) {
        /* Nothing would erase deleted text from it. */
        int rc = search_remove(dir);
        if (rc != 0) {
            snprintf(error, error_size, "%s: cannot remove the search index: remove it by hand",
                     dir);
        }
        return rc;
    }
    SCOPED(buf) patterns = {};
    for (size_t i = 0; i < config->channel_count; i++) {
        buf_append(&patterns, config->channels[i], strlen(config->channels[i]) + 1);
    }
    SCOPED(buf) languages = {};
    for (size_t i = 0; i < config->language_count; i++) {
        buf_append(&languages, config->languages[i], strlen(config->languages[i]) + 1);
    }
    const struct search_options options = {
        .chat = daemon->boot.chat,
        .dir = dir,
        .patterns = buf_bytes(&patterns),
        .languages = buf_bytes(&languages),
        .spare_bytes = spare_bytes,
        .context = daemon,
    };
    return buf_failed(&patterns) || buf_failed(&languages) ? ERR_NOMEM
                                                           : search_open(&options, &daemon->search);
}
