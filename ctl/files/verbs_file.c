/* The subcommand file: downloads a file, or describes it. */
#include "accounts/accounts.h"
#include "base/progress.h"
#include "base/proto_builder.h"
#include "base/write.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "client/transfer.h"
#include "files/bucket.h"
#include "files/destination.h"
#include "files/file_usage.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "verbs.h"
#include "json/json.h"

#include <string.h>
#include <unistd.h>

struct download {
    char *file_id;
    bool is_info_only;
    struct destination *destination; /* NULL: stdout */
    Raftogram__V1__File *file;       /* NULL until the first response */
    uint64_t offset;
    EVP_MD_CTX *digest;
    struct progress progress;
};

static int pack_request(void *context, bool is_first, struct buf *out, bool *is_last)
{
    const struct download *download = context;
    Raftogram__V1__DownloadFileRequest request = RAFTOGRAM__V1__DOWNLOAD_FILE_REQUEST__INIT;
    request.file_id = download->file_id;
    request.offset = download->offset;
    request.length = download->is_info_only ? 1 : 0;
    json_pack_protobuf(&request.base, out);
    *is_last = true;
    return 0;
}

static int begin(struct download *download)
{
    int code = transfer_digest_begin(&download->digest);
    if (code == 0 && download->destination != NULL) {
        code = destination_begin(download->destination, download->file->name);
    }
    if (code == 0) {
        progress_begin(&download->progress, "saving", download->file->size);
    }
    return code;
}

static int save(struct download *download, struct bytes data)
{
    if (download->file == NULL || data.size > download->file->size - download->offset) {
        complain("file \"%s\": the node sent more data than it announced", download->file_id);
        return EXIT_REFUSED;
    }
    EVP_DigestUpdate(download->digest, data.data, data.size);
    download->offset += data.size;
    progress_show(&download->progress, download->offset);
    if (download->destination != NULL) {
        return destination_write(download->destination, data);
    }
    int error = write_all(STDOUT_FILENO, data.data, data.size);
    if (error != 0) {
        complain("stdout: %s", strerror(error));
        return EXIT_REFUSED;
    }
    return 0;
}

static int take_response(void *context, ProtobufCMessage *message)
{
    struct download *download = context;
    SCOPED_PROTO Raftogram__V1__DownloadFileResponse *response = (void *)message;
    int code = 0;
    if (download->file == NULL && response->file != NULL) {
        download->file = response->file;
        response->file = NULL;
        code = download->is_info_only ? 0 : begin(download);
    }
    if (code == 0 && !download->is_info_only) {
        code = save(download, (struct bytes){response->data.data, response->data.len});
    }
    return code;
}

static bool is_done(const void *context)
{
    const struct download *download = context;
    return download->file != NULL &&
           (download->is_info_only || download->offset == download->file->size);
}

/* The caller frees download->file. */
static int fetch(struct cluster *cluster, const struct arguments *arguments,
                 struct download *download)
{
    const struct transfer transfer = {
        .path = "/raftogram.v1.Messenger/DownloadFile",
        .name = download->file_id,
        .response = &raftogram__v1__download_file_response__descriptor,
        .pack = pack_request,
        .take = take_response,
        .is_done = is_done,
        .offset = &download->offset,
        .context = download,
    };
    int code = transfer_run(cluster, arguments, &transfer);
    progress_end(&download->progress);
    if (code == 0 && !download->is_info_only &&
        !transfer_digest_matches(download->digest, download->file->sha256)) {
        complain("file \"%s\" arrived with a wrong SHA-256: %s", download->file_id,
                 download->destination != NULL ? "nothing was saved" : "discard the output");
        code = EXIT_REFUSED;
    }
    EVP_MD_CTX_free(download->digest);
    return code;
}

/* `path` is NULL if the file was not saved. */
static void print_json(const Raftogram__V1__File *file, const char *path)
{
    SCOPED(buf) before = {};
    if (path != NULL) {
        buf_append_text(&before, "\"path\":");
        json_append_string(&before, bytes_of_text(path));
        buf_append_byte(&before, ',');
    }
    output_json(&file->base, buf_text(&before));
}

static void print_table(const Raftogram__V1__File *file, const char *path)
{
    char size[PROGRESS_SIZE_BYTES];
    progress_size(file->size, size);
    const char *const rows[][2] = {
        {"name", file->name},     {"type", file->content_type}, {"size", size},
        {"sha256", file->sha256}, {"saved as", path},
    };
    SCOPED(table) table = TABLE("FIELD", "VALUE");
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]) && rows[i][1] != NULL; i++) {
        table_add_text(&table, rows[i][0]);
        table_add_text(&table, rows[i][1]);
    }
    table_print(&table);
}

static int run_info(struct cluster *cluster, const struct arguments *arguments,
                    struct download *download)
{
    download->is_info_only = true;
    int code = fetch(cluster, arguments, download);
    if (code == 0) {
        (arguments->is_json ? print_json : print_table)(download->file, NULL);
    }
    return code;
}

static int run_get(struct cluster *cluster, const struct arguments *arguments,
                   struct download *download)
{
    const char *target = arguments->operand_count > 2 ? arguments->operands[2] : NULL;
    if (target != NULL && strcmp(target, "-") == 0) {
        if (isatty(STDOUT_FILENO) == 1) {
            complain("a file may contain control characters: redirect stdout, or pipe it to less");
            return EXIT_USAGE;
        }
        return fetch(cluster, arguments, download);
    }
    struct destination destination;
    download->destination = &destination;
    int code = destination_open(&destination, target, (arguments->options & OPTION(FORCE)) != 0);
    code = code != 0 ? code : fetch(cluster, arguments, download);
    code = code != 0 ? code : destination_commit(&destination);
    if (code == 0) {
        (arguments->is_json ? print_json : print_table)(download->file, destination.path);
    }
    destination_close(&destination);
    download->destination = NULL;
    return code;
}

static int run_file(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct action actions[] = {
        {"usage", "no argument", 0, 0, OPTION(LIMIT), file_usage_list},
        {"purge", "USER", 1, 1, OPTION(SINCE) | OPTION(YES), file_usage_purge},
        {"move", "s3 or store", 1, 1, 0, bucket_move},
        {"verify", "no argument", 0, 0, OPTION(QUICK), bucket_verify},
        {"own", "no argument", 0, 0, OPTION(YES), bucket_own},
    };
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action != NULL) {
        return action_run(action, cluster, arguments);
    }
    bool is_get = strcmp(arguments->operands[0], "get") == 0 && arguments->operand_count > 1 &&
                  (arguments->options & ~OPTION(FORCE)) == 0;
    bool is_info = strcmp(arguments->operands[0], "info") == 0 && arguments->operand_count == 2 &&
                   arguments->options == 0;
    /* An empty path is most likely an unset variable, and must not let the uploader choose. */
    bool has_empty = false;
    for (size_t i = 1; i < arguments->operand_count; i++) {
        has_empty = has_empty || arguments->operands[i][0] == '\0';
    }
    if ((!is_get && !is_info) || has_empty) {
        complain("file wants %s; see raftogramctl file -h", verb_file.synopsis);
        return EXIT_USAGE;
    }
    struct download download = {.file_id = arguments->operands[1]};
    int code = (is_get ? run_get : run_info)(cluster, arguments, &download);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)download.file, NULL);
    return code;
}

const struct verb verb_file = {
    .name = "file",
    .synopsis = "get ID [PATH|-] [-force] | info ID | usage [-limit N] | purge USER [-since T] "
                "[-yes] | move TO | verify [-quick] | own",
    .summary = "Downloads a file, frees the quota, or moves files",
    .help = "  get ID      saves the file under its own name in the current directory\n"
            "  PATH        another directory, or the name to save it under; - writes to stdout\n"
            "  -force      replace an existing file\n"
            "  info ID     shows its name, type, size and SHA-256\n"
            "  usage       who holds the file quota, largest first (-limit N); needs `users`\n"
            "  purge USER  deletes a person's files in all channels, for good; their messages\n"
            "              stay. -since TIME spares earlier files. Needs `users`\n"
            "  move s3     moves all files from the store to the bucket of files.s3, while they\n"
            "              are served; `move store` moves them back. Run it again to resume\n"
            "  verify      reads every file in S3, and lists the missing and damaged ones\n"
            "  -quick      read only the last byte of each\n"
            "  own         makes this cluster the only one that deletes objects, and checks\n"
            "              them as -quick does. These three need `operate`\n"
            "  -yes        purge and own do not ask; needed without a terminal\n"
            "\n"
            "history, tail and search show the ids. If its node is lost, a download resumes at\n"
            "another. The file appears only when it is complete and its SHA-256 is correct.\n"
            "-timeout limits the time without progress. In a file's own name, slashes, control\n"
            "characters and a leading dot, dash or tilde become underscores.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl file get 5f0c9e1ab2d34c7788a1e6f09b3d2c41 ~/Downloads\n"
            "  raftogramctl file get 5f0c9e1ab2d34c7788a1e6f09b3d2c41 - | tar -tz\n",
    .operands_min = 1,
    .operands_max = 3,
    .options = OPTION(FORCE) | OPTION(LIMIT) | OPTION(SINCE) | OPTION(QUICK) | OPTION(YES),
    .first_operand = "get|info|usage|purge|move|verify|own",
    .run = run_file,
};
