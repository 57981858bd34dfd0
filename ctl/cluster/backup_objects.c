/* A new attempt begins with the first object that is not complete. */
#include "cluster/backup_objects.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/sha256.h"
#include "base/write.h"
#include "cli/complain.h"
#include "cli/stop.h"
#include "client/transfer.h"
#include "json/json.h"

#define ROUNDS 2 /* one download can be wrong, although its object is right */

struct fetch {
    struct backup_objects_item *items[BACKUP_OBJECTS_MAX];
    size_t count;
    size_t first;            /* of the current request */
    size_t next;             /* that is not complete */
    uint64_t received_bytes; /* of that one */
    uint64_t offset;         /* in the file, as a measure of progress */
    SHA256_CTX hash;
    bool is_last_round;
    int fd;
    int write_error; /* an errno */
};

static void begin_object(struct fetch *fetch)
{
    fetch->received_bytes = 0;
    sha256_begin(&fetch->hash);
}

static int pack(void *context, bool is_first, struct buf *out, bool *is_last)
{
    struct fetch *fetch = context;
    Raftogram__V1__BucketObject objects[BACKUP_OBJECTS_MAX];
    Raftogram__V1__BucketObject *list[BACKUP_OBJECTS_MAX];
    char keys[BACKUP_OBJECTS_MAX][FILE_OBJECT_KEY_BYTES + 1];
    Raftogram__V1__BackupFilesRequest request = RAFTOGRAM__V1__BACKUP_FILES_REQUEST__INIT;
    fetch->first = fetch->next;
    begin_object(fetch);
    request.objects = list;
    request.n_objects = fetch->count - fetch->first;
    for (size_t i = 0; i < request.n_objects; i++) {
        const struct backup_objects_item *item = fetch->items[fetch->first + i];
        file_object_write_key(&item->object, keys[i]);
        list[i] = &objects[i];
        raftogram__v1__bucket_object__init(list[i]);
        objects[i].key = keys[i];
        objects[i].size_bytes = item->size_bytes;
    }
    json_pack_protobuf(&request.base, out);
    *is_last = true;
    return stop_is_wanted() ? EXIT_REFUSED : 0;
}

static int take_chunk(struct fetch *fetch, const Raftogram__V1__BackupFilesChunk *chunk)
{
    const struct bytes data = {chunk->data.data, chunk->data.len};
    if (fetch->next == fetch->count || fetch->first + chunk->position != fetch->next ||
        data.size > fetch->items[fetch->next]->size_bytes - fetch->received_bytes) {
        complain("the node has sent a part of a file that was not requested");
        return EXIT_REFUSED;
    }
    struct backup_objects_item *item = fetch->items[fetch->next];
    fetch->offset = item->offset + fetch->received_bytes;
    fetch->write_error = lseek(fetch->fd, (off_t)fetch->offset, SEEK_SET) < 0
                             ? errno
                             : write_all(fetch->fd, data.data, data.size);
    if (fetch->write_error != 0) {
        return EXIT_REFUSED;
    }
    sha256_add(&fetch->hash, data);
    fetch->received_bytes += data.size;
    if (chunk->is_missing || fetch->received_bytes == item->size_bytes) {
        uint8_t sha256[SHA256_DIGEST_LENGTH];
        sha256_end(&fetch->hash, sha256);
        if (memcmp(sha256, item->sha256, sizeof(sha256)) == 0) {
            item->state = BACKUP_OBJECT_FETCHED;
        } else if (fetch->is_last_round) {
            item->state = BACKUP_OBJECT_LOST;
        }
        fetch->next++;
        begin_object(fetch);
    }
    return 0;
}

static int take(void *context, ProtobufCMessage *response)
{
    const int code = stop_is_wanted() ? EXIT_REFUSED : take_chunk(context, (const void *)response);
    protobuf_c_message_free_unpacked(response, NULL);
    return code;
}

static bool is_done(const void *context)
{
    const struct fetch *fetch = context;
    return fetch->next == fetch->count;
}

static int run_round(struct cluster *cluster, const struct arguments *arguments,
                     struct fetch *fetch)
{
    struct answer refusal = {0};
    const struct transfer transfer = {.path = "/raftogram.v1.Cluster/BackupFiles",
                                      .name = "in S3",
                                      .refusal = &refusal,
                                      .response = &raftogram__v1__backup_files_chunk__descriptor,
                                      .pack = pack,
                                      .take = take,
                                      .is_done = is_done,
                                      .offset = &fetch->offset,
                                      .context = fetch};
    const int code = transfer_run(cluster, arguments, &transfer);
    if (fetch->write_error != 0) {
        errno = fetch->write_error;
        return ERR_IO;
    }
    if (refusal.code != GRPC_STATUS_OK) {
        complain("the node does not send files from S3: %s",
                 refusal.code == GRPC_STATUS_UNIMPLEMENTED ? "its release is too old"
                                                           : refusal.message);
    }
    return code == 0 && is_done(fetch) ? 0 : ERR_CLOSED;
}

int backup_objects_fetch(struct cluster *cluster, const struct arguments *arguments,
                         struct backup_objects_item *items, size_t count, int fd)
{
    CHECK(count <= BACKUP_OBJECTS_MAX);
    int rc = 0;
    for (int round = 1; rc == 0 && round <= ROUNDS; round++) {
        struct fetch fetch = {.fd = fd, .is_last_round = round == ROUNDS};
        for (size_t i = 0; i < count; i++) {
            if (items[i].size_bytes == 0) {
                items[i].state = BACKUP_OBJECT_FETCHED;
            } else if (items[i].state == BACKUP_OBJECT_WANTED) {
                fetch.items[fetch.count++] = &items[i];
            }
        }
        rc = fetch.count > 0 ? run_round(cluster, arguments, &fetch) : 0;
    }
    return rc;
}
