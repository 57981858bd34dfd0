/* The section `backups`. */
#include "config/tables.h"

#include <string.h>

#define KEEP_MAX 1000

static const struct config_key keep_keys[] = {
    NUMBER("last", struct config_backups, keep_last, CONFIG_COUNT, 1, KEEP_MAX, CONFIG_RESTART,
           CONFIG_ALL),
    NUMBER("daily", struct config_backups, keep_daily, CONFIG_COUNT, 0, KEEP_MAX, CONFIG_RESTART,
           CONFIG_ALL),
    NUMBER("weekly", struct config_backups, keep_weekly, CONFIG_COUNT, 0, KEEP_MAX, CONFIG_RESTART,
           CONFIG_ALL),
};
static const struct config_section keep_section = SECTION_OF(keep_keys);

static const struct config_key keys[] = {
    {
        .name = "dir",
        .kind = CONFIG_STRING,
        .is_path = true,
        .url_key = "backups.s3",
        .offset = offsetof(struct config_backups, dir),
        .text_size = SIZE_OF(struct config_backups, dir),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_OWN,
    },
    {
        .name = "s3",
        .kind = CONFIG_SECTION,
        .offset = offsetof(struct config_backups, s3),
        .section = &config_backups_s3_section,
    },
    NUMBER("every", struct config_backups, every_ns, CONFIG_DURATION, NS_PER_S, 365 * DAY_NS,
           CONFIG_RESTART, CONFIG_ALL),
    NUMBER("verify_every", struct config_backups, verify_every_ns, CONFIG_DURATION, 0, 365 * DAY_NS,
           CONFIG_RESTART, CONFIG_ALL),
    PATH_AT("key_file", struct config_backups, key_file, false, CONFIG_RESTART, CONFIG_CONTENTS),
    {
        .name = "unencrypted",
        .kind = CONFIG_BOOL,
        .offset = offsetof(struct config_backups, allows_unencrypted),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_FREE,
    },
    {.name = "keep", .kind = CONFIG_SECTION, .section = &keep_section},
};
const struct config_section config_backups_section = SECTION_OF(keys);

void config_set_backups_defaults(struct config_backups *backups)
{
    *backups = (struct config_backups){
        .s3 = {.region = CONFIG_S3_REGION_DEFAULT},
        .every_ns = 3600 * NS_PER_S,
        .verify_every_ns = 7 * DAY_NS,
        .keep_last = 6,
        .keep_daily = 7,
        .keep_weekly = 4,
    };
}

/* Passes over slashes and "." components. */
static const char *next_component(const char *path)
{
    while (path[0] == '/' || (path[0] == '.' && (path[1] == '/' || path[1] == '\0'))) {
        path++;
    }
    return path;
}

/* The node empties or replaces its own folders (storage/data_dir.h). */
static bool is_in_nodes_folder(const char *dir, const char *data_dir)
{
    static const char *const folders[] = {"log",    "store",     "snapshots", "incoming",
                                          "backup", "compacted", "search"};
    if ((dir[0] == '/') != (data_dir[0] == '/')) {
        return false;
    }
    size_t size;
    for (;; dir += size, data_dir += size) {
        dir = next_component(dir);
        data_dir = next_component(data_dir);
        size = strcspn(dir, "/");
        if (data_dir[0] == '\0') {
            break;
        }
        if (strcspn(data_dir, "/") != size || memcmp(dir, data_dir, size) != 0) {
            return false;
        }
    }
    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        if (strlen(folders[i]) == size && memcmp(dir, folders[i], size) == 0) {
            return true;
        }
    }
    return false;
}

int config_check_backups(struct config_reader *reader, struct config *config)
{
    struct config_backups *backups = &config->backups;
    if (is_in_nodes_folder(backups->dir, config->cluster.data_dir)) {
        return config_reader_fail(reader, config_reader_line(reader, backups->dir), "backups.dir",
                                  "the node uses this folder of its data_dir itself, and empties "
                                  "it; choose another, best on another disk");
    }
    if (backups->dir[0] != '\0' && backups->s3.endpoint[0] != '\0') {
        return config_reader_fail(reader, config_reader_line(reader, backups->dir), "backups.dir",
                                  "backups.s3 is set too, and backups have one destination; "
                                  "remove one of them");
    }
    if (backups->verify_every_ns > 0 && backups->verify_every_ns < NS_PER_S) {
        return config_reader_fail(reader, config_reader_line(reader, &backups->verify_every_ns),
                                  "backups.verify_every", "must be at least 1s, or 0 for never");
    }
    /* Every later message about the file would put the key into the log. */
    if (strstr(backups->key_file, "AGE-SECRET-KEY-1") != NULL) {
        return config_reader_fail(reader, config_reader_line(reader, backups->key_file),
                                  "backups.key_file",
                                  "is the key itself; save it in a file, and name that file here");
    }
    return config_check_s3(reader, "backups.s3", &backups->s3);
}
