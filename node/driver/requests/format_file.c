/* Little-endian numbers of 64 bits: flags, the members, and a checksum over both. */
#include "driver/requests/format_file.h"

#include "base/checksum.h"
#include "base/errors.h"

#include <stdio.h>

#define FILE_NAME "formats"

enum {
    HAS_WAY_BACK = 1,
    IS_NATIVE = 2,
    MEMBER_BYTES = 32,
    BODY_BYTES = 8 + CLUSTER_MEMBERS_MAX * MEMBER_BYTES,
    FILE_BYTES = BODY_BYTES + 8,
};

int format_file_read(struct data_dir *dir, struct format_file *out)
{
    char data[FILE_BYTES + 1];
    size_t size;
    int rc = data_dir_read_file(dir, FILE_NAME, data, sizeof(data), &size);
    if (rc != 0) {
        return rc;
    }
    const uint8_t *at = (const uint8_t *)data;
    if (size != FILE_BYTES || checksum64(at, BODY_BYTES) != load_u64(at + BODY_BYTES)) {
        return ERR_CORRUPT;
    }
    out->has_way_back = (load_u64(at) & HAS_WAY_BACK) != 0;
    out->is_native = (load_u64(at) & IS_NATIVE) != 0;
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
    store_u64(data, (file->has_way_back ? HAS_WAY_BACK : 0) | (file->is_native ? IS_NATIVE : 0));
    uint8_t *at = data + 8;
    for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++, at += MEMBER_BYTES) {
        store_u64(at, file->members[i].name);
        store_u64(at + 8, file->members[i].incarnation);
        store_u64(at + 16, file->members[i].admitted);
        store_u64(at + 24, file->members[i].format);
    }
    store_u64(at, checksum64(data, BODY_BYTES));
    int rc = data_dir_write_file(dir, FILE_NAME, (struct bytes){data, sizeof(data)});
    if (rc != 0) {
        char path[PATH_MAX];
        snprintf(path, sizeof(path), "%s/" FILE_NAME, dir->path);
        (void)dir->fs->ops->remove(dir->fs, path);
    }
    return rc;
}
