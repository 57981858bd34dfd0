/* Little-endian numbers of 64 bits: flags, the members, and a checksum over both. The flags are
 * written as 0. In the files of earlier releases, their upper bits seed the checksum. */
#include "driver/requests/format_file.h"

#include "base/checksum.h"
#include "base/errors.h"

#include <stdio.h>

#define FILE_NAME "formats"

enum {
    SEED_SHIFT = 8,
    MEMBER_BYTES = 32,
    BODY_BYTES = 8 + CLUSTER_MEMBERS_MAX * MEMBER_BYTES,
    FILE_BYTES = BODY_BYTES + 8,
};

static uint64_t checksum_of(const uint8_t *body)
{
    return checksum64_seed(load_u64(body) >> SEED_SHIFT, body, BODY_BYTES);
}

int format_file_read(struct data_dir *dir, struct format_file *out)
{
    char data[FILE_BYTES + 1];
    size_t size;
    int rc = data_dir_read_file(dir, FILE_NAME, data, sizeof(data), &size);
    if (rc != 0) {
        return rc;
    }
    const uint8_t *at = (const uint8_t *)data;
    if (size != FILE_BYTES || checksum_of(at) != load_u64(at + BODY_BYTES)) {
        return ERR_CORRUPT;
    }
    at += 8;
    for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++, at += MEMBER_BYTES) {
        out->members[i] = (struct member_format){load_u64(at), load_u64(at + 8), load_u64(at + 16),
                                                 load_u64(at + 24)};
    }
    /* Its writer may have been killed before it synced, and what is unchanged is not saved again.
     */
    return dir->fs->ops->sync_dir(dir->fs, dir->path);
}

int format_file_write(struct data_dir *dir, const struct format_file *file)
{
    uint8_t data[FILE_BYTES];
    store_u64(data, 0);
    uint8_t *at = data + 8;
    for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++, at += MEMBER_BYTES) {
        store_u64(at, file->members[i].name);
        store_u64(at + 8, file->members[i].incarnation);
        store_u64(at + 16, file->members[i].admitted);
        store_u64(at + 24, file->members[i].format);
    }
    store_u64(at, checksum_of(data));
    int rc = data_dir_write_file(dir, FILE_NAME, (struct bytes){data, sizeof(data)});
    if (rc != 0) {
        char path[PATH_MAX];
        snprintf(path, sizeof(path), "%s/" FILE_NAME, dir->path);
        (void)dir->fs->ops->remove(dir->fs, path);
    }
    return rc;
}
