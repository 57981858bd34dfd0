/* The section `files`, with `files.s3`. */
#include "config/tables.h"

static const struct config_key keys[] = {
    NUMBER("max_bytes", struct config_files, max_bytes, CONFIG_SIZE, 1, 256 * MIB, CONFIG_RESTART,
           CONFIG_ALL),
    NUMBER("quota", struct config_files, quota_bytes, CONFIG_SIZE, 0, UINT64_MAX, CONFIG_RESTART,
           CONFIG_ALL),
    NUMBER("quota_per_user", struct config_files, quota_per_user_bytes, CONFIG_SIZE, 0, UINT64_MAX,
           CONFIG_RESTART, CONFIG_ALL),
    {
        .name = "previews",
        .kind = CONFIG_BOOL,
        .offset = offsetof(struct config_files, has_previews),
        .reload = CONFIG_RESTART,
        .scope = CONFIG_ALL,
    },
    {
        .name = "s3",
        .kind = CONFIG_SECTION,
        .offset = offsetof(struct config_files, s3),
        .section = &config_files_s3_section,
    },
};
const struct config_section config_files_section = SECTION_OF(keys);

void config_set_files_defaults(struct config_files *files)
{
    *files = (struct config_files){
        .max_bytes = 25 * MIB,
        .has_previews = true,
        .s3 = {.region = CONFIG_S3_REGION_DEFAULT, .keep_deleted_ns = 7 * DAY_NS},
    };
}

int config_check_files(struct config_reader *reader, struct config_files *files)
{
    return config_check_s3(reader, "files.s3", &files->s3);
}
