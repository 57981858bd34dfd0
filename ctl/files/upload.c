/* The requests of UploadFile. An upload that breaks starts again from its first byte. */
#include "files/upload.h"

#include "cli/complain.h"
#include "cli/field.h"
#include "client/transfer.h"
#include "files/content_type.h"
#include "json/json.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define CHUNK_BYTES (64 << 10)

struct sending {
    const struct upload *upload;
    uint64_t offset;
    EVP_MD_CTX *digest;
    Raftogram__V1__File *file;
};

static int pack_request(void *context, bool is_first, struct buf *out, bool *is_last)
{
    struct sending *sending = context;
    const struct upload *upload = sending->upload;
    if (is_first) {
        sending->offset = 0;
        if (transfer_digest_begin(&sending->digest) != 0) {
            return EXIT_REFUSED;
        }
    }
    uint8_t chunk[CHUNK_BYTES];
    uint64_t left = upload->size - sending->offset;
    ssize_t got = pread(upload->fd, chunk, left < sizeof(chunk) ? left : sizeof(chunk),
                        (off_t)sending->offset);
    if (got < 0) {
        complain("%s: %s", upload->path, strerror(errno));
        return EXIT_REFUSED;
    }
    if (got == 0 && left > 0) {
        complain("%s was truncated during the upload: nothing was sent", upload->path);
        return EXIT_REFUSED;
    }
    size_t size = (size_t)got;
    Raftogram__V1__UploadFileRequest request = RAFTOGRAM__V1__UPLOAD_FILE_REQUEST__INIT;
    request.data = field_of_bytes((struct bytes){chunk, size});
    if (is_first) {
        const struct bytes start = {
            chunk, size < CONTENT_TYPE_PROBE_BYTES ? size : CONTENT_TYPE_PROBE_BYTES};
        request.channel_id = field_of_text(upload->channel_id);
        request.name = field_of_text(upload->name);
        request.content_type =
            field_of_text(content_type_of(upload->name, upload->claimed_type, start));
        request.size = upload->size;
        request.duration_ms = upload->duration_ms;
        request.is_import = upload->is_import;
    }
    json_pack_protobuf(&request.base, out);
    EVP_DigestUpdate(sending->digest, chunk, size);
    sending->offset += size;
    if (upload->progress != NULL) {
        progress_show(upload->progress, sending->offset);
    }
    *is_last = sending->offset == upload->size;
    return 0;
}

static int take_file(void *context, ProtobufCMessage *response)
{
    struct sending *sending = context;
    protobuf_c_message_free_unpacked((ProtobufCMessage *)sending->file, NULL);
    sending->file = (Raftogram__V1__File *)response;
    return 0;
}

static bool has_file(const void *context)
{
    const struct sending *sending = context;
    return sending->file != NULL;
}

int upload_run(struct cluster *cluster, const struct arguments *arguments,
               const struct upload *upload, Raftogram__V1__File **out)
{
    struct sending sending = {.upload = upload};
    const struct transfer transfer = {
        .path = "/raftogram.v1.Messenger/UploadFile",
        .name = upload->name,
        .refusal = upload->refusal,
        .response = &raftogram__v1__file__descriptor,
        .pack = pack_request,
        .take = take_file,
        .is_done = has_file,
        .offset = &sending.offset,
        .context = &sending,
    };
    int code = transfer_run(cluster, arguments, &transfer);
    if (code == 0 && sending.file != NULL &&
        !transfer_digest_matches(sending.digest, sending.file->sha256)) {
        complain("%s arrived with a wrong SHA-256: nothing was sent", upload->name);
        code = EXIT_REFUSED;
    }
    EVP_MD_CTX_free(sending.digest);
    if (code != 0) {
        protobuf_c_message_free_unpacked((ProtobufCMessage *)sending.file, NULL);
        return code;
    }
    *out = sending.file;
    return 0;
}
