/* Reads, writes and lists the ownership markers. */
#include "services/files/marker_objects.h"

#include "base/errors.h"
#include "base/hex.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define KEY_PREFIX "owner-"

static const uint8_t no_cluster[CLUSTER_ID_BYTES];

static struct s3_object object_of(const uint8_t *cluster_id)
{
    struct s3_object object = {.key = KEY_PREFIX};
    hex_write(cluster_id, CLUSTER_ID_BYTES, object.key + strlen(KEY_PREFIX));
    return object;
}

static int get_hex(struct bucket_waiter *waiter, const uint8_t *cluster_id, uint8_t *out,
                   size_t size, bool *is_found)
{
    const struct s3_object object = object_of(cluster_id);
    int rc = ERR_CORRUPT;
    for (int reads = 0; reads < S3_READS_MAX && rc == ERR_CORRUPT; reads++) {
        struct s3_call *get = NULL;
        char text[CLUSTER_ID_HEX_BYTES + 1] = "";
        s3_get(waiter->bucket->s3, object.key, 0, 2 * size, &waiter->events, &get);
        rc = bucket_read(waiter, get, (uint8_t *)text, 2 * size);
        s3_close(get);
        rc = rc == 0 && !hex_read(text, size, out) ? ERR_CORRUPT : rc;
    }
    *is_found = rc == 0;
    return s3_is_damage(rc) ? 0 : rc;
}

static int put_hex(struct bucket_waiter *waiter, const uint8_t *cluster_id, struct bytes value)
{
    const struct s3_object object = object_of(cluster_id);
    const size_t size = 2 * value.size + 1;
    struct s3_call *put = NULL;
    char text[CLUSTER_ID_HEX_BYTES + 1];
    uint8_t digest[FILE_HASH_BYTES];
    *hex_write(value.data, value.size, text) = '\n';
    struct file_hash *hash = file_hash_create();
    file_hash_add(hash, (struct bytes){text, size});
    file_hash_end(hash, digest);
    free(hash);
    const int fd = memfd_create("s3-marker", MFD_CLOEXEC);
    if (fd < 0) {
        return ERR_IO;
    }
    int rc = ERR_IO;
    if (write(fd, text, size) == (ssize_t)size) {
        s3_put(waiter->bucket->s3, object.key, fd, size, digest, &waiter->events, &put);
        rc = bucket_await(waiter, put);
    }
    s3_close(put);
    close(fd);
    return rc;
}

int marker_get_owner(struct bucket_waiter *waiter, uint8_t cluster_id[CLUSTER_ID_BYTES],
                     bool *is_found)
{
    return get_hex(waiter, no_cluster, cluster_id, CLUSTER_ID_BYTES, is_found);
}

int marker_get_token(struct bucket_waiter *waiter, const uint8_t *cluster_id,
                     uint8_t token[FILE_TAG_BYTES], bool *is_found)
{
    return get_hex(waiter, cluster_id, token, FILE_TAG_BYTES, is_found);
}

int marker_put_owner(struct bucket_waiter *waiter, const uint8_t *cluster_id)
{
    return put_hex(waiter, no_cluster, (struct bytes){cluster_id, CLUSTER_ID_BYTES});
}

int marker_put_token(struct bucket_waiter *waiter, const uint8_t *cluster_id, const uint8_t *token)
{
    return put_hex(waiter, cluster_id, (struct bytes){token, FILE_TAG_BYTES});
}

int marker_list_others(struct bucket_waiter *waiter, const uint8_t *cluster_id,
                       struct marker_list *out)
{
    struct s3_object object = object_of(no_cluster);
    int rc = 0;
    *out = (struct marker_list){0};
    for (size_t i = 0; i < MARKER_LISTED_MAX && object.key[0] != '\0'; i++) {
        struct s3_call *list = NULL;
        uint8_t *id = out->cluster_ids[out->count];
        s3_list(waiter->bucket->s3, object.key, strlen(KEY_PREFIX), &waiter->events, &list);
        rc = bucket_await(waiter, list);
        object = rc == 0 ? s3_listed(list) : (struct s3_object){0};
        s3_close(list);
        if (i == 0 && s3_is_refusal(rc)) {
            return 0;
        }
        if (hex_read(object.key + strlen(KEY_PREFIX), CLUSTER_ID_BYTES, id) &&
            memcmp(id, cluster_id, CLUSTER_ID_BYTES) != 0) {
            out->count++;
            out->has_rival |= object.size_bytes == (uint64_t)2 * FILE_TAG_BYTES;
        }
    }
    return rc;
}
