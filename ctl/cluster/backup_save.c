/* Saves a backup: beside its name first, then synced, read again and renamed, so that no incomplete
 * file ever has the name. The loop's thread writes, so that a slow disk slows the stream. */
#include "cluster/backup_save.h"

#include "backup/backup.h"
#include "base/errors.h"
#include "base/progress.h"
#include "base/sync_folder.h"
#include "base/unnamed_file.h"
#include "base/write.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"
#include "cli/temporary.h"
#include "cli/text.h"
#include "cluster/backup_complete.h"
#include "json/json.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define BACKUP_PATH "/raftogram.v1.Cluster/Backup"
#define PARTIAL_SUFFIX ".partial"
#define CANCEL_MS_MAX 2000

struct save {
    const char *path;
    char partial[PATH_MAX];
    int fd;
    bool wants_s3_files;
    struct backup_completed completed;
    struct rpc_client_call *call;
    atomic_bool is_closed;
    /* The loop's thread while the stream is open, else the main thread. */
    Raftogram__V1__BackupHeader *header;
    bool is_spooled; /* `fd` is a temporary file in place of stdout */
    uint64_t bytes;
    int write_error; /* an errno */
    struct progress progress;
    struct answer end;
};

static bool is_stdout(const struct save *save)
{
    return strcmp(save->path, "-") == 0;
}

static bool needs_s3_files(const struct save *save)
{
    return save->wants_s3_files && save->header->bucket_files != NULL;
}

/* ---- the stream, on the loop's thread ---- */

static void take_header(struct save *save, Raftogram__V1__BackupChunk *chunk)
{
    save->header = chunk->header;
    chunk->header = NULL;
    progress_end(&save->progress);
    progress_begin(&save->progress, "saving", save->header->size_bytes);
    /* Only the store tells which objects to add. */
    if (is_stdout(save) && needs_s3_files(save)) {
        save->is_spooled = true;
        save->fd = unnamed_file_create(temporary_folder());
        save->write_error = save->fd < 0 ? errno : 0;
    }
}

static void on_message(void *context, struct bytes message)
{
    struct save *save = context;
    SCOPED_PROTO Raftogram__V1__BackupChunk *chunk =
        raftogram__v1__backup_chunk__unpack(NULL, message.size, message.data);
    if (chunk == NULL || save->write_error != 0) {
        rpc_client_cancel(save->call);
        return;
    }
    if (chunk->header != NULL && save->header == NULL) {
        take_header(save, chunk);
    }
    if (save->write_error == 0) {
        save->write_error = write_all(save->fd, chunk->data.data, chunk->data.len);
    }
    save->bytes += chunk->data.len;
    progress_show(&save->progress, save->bytes);
    if (save->write_error != 0) {
        rpc_client_cancel(save->call);
    }
}

static void on_closed(void *context, const struct rpc_result *result)
{
    struct save *save = context;
    answer_of_result(result, &save->end);
    atomic_store(&save->is_closed, true);
    stop_wake();
}

/* ---- the main thread ---- */

static bool open_stream(struct save *save, struct cluster *cluster, size_t index)
{
    struct rpc_channel *channel = cluster_channel(cluster, index, &save->end);
    const struct rpc_client_options options = {.path = BACKUP_PATH, .deadline_ns = UINT64_MAX};
    const struct rpc_client_events events = {
        .on_message = on_message, .on_closed = on_closed, .context = save};
    if (channel == NULL || rpc_stream_open(channel, &options, &events, &save->call) != 0) {
        return false;
    }
    /* The request has no fields. */
    (void)rpc_stream_send(save->call, (struct bytes){"", 0}, false);
    rpc_stream_close_send(save->call);
    return true;
}

/* Reads the stream of one node to its end. False: it has sent nothing, and another may. */
static bool read_node(struct save *save, struct cluster *cluster, size_t index)
{
    save->end = (struct answer){.code = GRPC_STATUS_RESOURCE_EXHAUSTED, .message = "out of memory"};
    atomic_store(&save->is_closed, false);
    progress_begin(&save->progress, "the node copies its store", 0);
    if (!open_stream(save, cluster, index)) {
        return false;
    }
    while (!atomic_load(&save->is_closed) && !stop_is_wanted()) {
        stop_wait(-1);
    }
    if (!atomic_load(&save->is_closed)) {
        rpc_client_cancel(save->call);
        for (int i = 0; i < CANCEL_MS_MAX / 100 && !atomic_load(&save->is_closed); i++) {
            stop_wait(100);
        }
        if (!atomic_load(&save->is_closed)) {
            /* The loop's thread hangs in a write: nothing can be ended in order. */
            if (!is_stdout(save)) {
                unlink(save->partial);
            }
            _exit(EXIT_REFUSED);
        }
    }
    progress_end(&save->progress);
    rpc_client_release(save->call);
    save->call = NULL;
    return save->header != NULL || save->end.code == GRPC_STATUS_OK;
}

/* Tries the nodes that answer in the order in which they were given. */
static int read_cluster(struct save *save, struct cluster *cluster,
                        const struct arguments *arguments)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t count = cluster_ask_all(cluster, arguments->timeout_ms, answers);
    struct answer last = answers[0].answer;
    size_t tried = 0;
    bool has_begun = false;
    for (size_t i = 0; i < count && !has_begun && !stop_is_wanted(); i++) {
        if (answers[i].status != NULL || !answers[i].answer.is_unconnected) {
            has_begun = read_node(save, cluster, i) ||
                        (cluster_confirm_login(cluster, &save->end) && read_node(save, cluster, i));
            last = save->end;
            tried = i;
            if (strcmp(last.reason, "LOGIN_NOT_RECENT") == 0) {
                break; /* every node would say so */
            }
        }
    }
    char address[ADDRESS_BYTES_MAX + 1];
    snprintf(address, sizeof(address), "%s", answers[tried].address);
    cluster_free_answers(answers, count);
    if (stop_is_wanted() && last.code != GRPC_STATUS_OK) {
        complain("interrupted: nothing was saved");
        return EXIT_REFUSED;
    }
    if (save->write_error != 0 && save->is_spooled) {
        complain(
            "cannot write a temporary file in %s: %s; set TMPDIR to a folder with space for the "
            "store; " BACKUP_COMPLETE_ADVICE,
            temporary_folder(), strerror(save->write_error));
        return EXIT_REFUSED;
    }
    if (save->write_error != 0) {
        complain("%s: %s", is_stdout(save) ? "stdout" : save->path, strerror(save->write_error));
        return EXIT_REFUSED;
    }
    if (last.code != GRPC_STATUS_OK || save->header == NULL ||
        save->bytes != save->header->size_bytes) {
        bool is_refusal = answer_classify(&last) == ANSWER_REFUSED;
        complain("%s: no backup: %s%s%s%s", address,
                 last.message[0] != '\0' ? last.message : "the stream ended early",
                 last.reason[0] != '\0' ? " (" : "", last.reason,
                 last.reason[0] != '\0' ? ")" : "");
        return is_refusal ? EXIT_REFUSED : EXIT_UNAVAILABLE;
    }
    return 0;
}

/* ---- the file ---- */

static int refuse_file(const char *path, int error)
{
    complain("%s: %s", path, strerror(error));
    return EXIT_REFUSED;
}

/* Opens the partial file and locks it: one save at a time writes beside the name. */
static int lock_partial(struct save *save, int open_flags)
{
    save->fd = open(save->partial, open_flags | O_CREAT | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (save->fd < 0) {
        return refuse_file(save->partial, errno);
    }
    struct stat opened;
    struct stat named;
    /* A share may have no locks. The file is still checked before it gets its name. */
    const bool is_taken = flock(save->fd, LOCK_EX | LOCK_NB) != 0 && errno != ENOLCK &&
                          errno != ENOTSUP && errno != ENOSYS;
    if (is_taken || fstat(save->fd, &opened) != 0 || lstat(save->partial, &named) != 0 ||
        opened.st_ino != named.st_ino) {
        complain("%s: another raftogramctl writes it", save->partial);
        return EXIT_REFUSED;
    }
    return 0;
}

/* A partial file that is there is replaced, not reused: somebody else may be able to read it. */
static int open_partial(struct save *save)
{
    struct stat target;
    if (lstat(save->path, &target) == 0 && !S_ISREG(target.st_mode)) {
        complain("%s is no regular file: name another, or - for stdout", save->path);
        return EXIT_REFUSED;
    }
    int length = snprintf(save->partial, sizeof(save->partial), "%s" PARTIAL_SUFFIX, save->path);
    if (length >= (int)sizeof(save->partial)) {
        return refuse_file(save->path, ENAMETOOLONG);
    }
    int code = lock_partial(save, 0);
    if (code != 0) {
        return code;
    }
    if (unlink(save->partial) != 0) {
        return refuse_file(save->partial, errno);
    }
    close(save->fd);
    return lock_partial(save, O_EXCL);
}

static int look(void *context)
{
    progress_advance(context, SNAPSHOT_CHUNK_BYTES);
    return stop_is_wanted() ? ERR_CLOSED : 0;
}

/* Reads what the disk has. */
static int check_partial(const struct save *save)
{
    char error[BACKUP_ERROR_BYTES_MAX] = "interrupted";
    struct backup_file backup;
    int rc = backup_open(fs_posix(), save->partial, &backup, error, sizeof(error));
    if (rc == 0) {
        struct progress progress = {0};
        const struct backup_watch watch = {.look = look, .context = &progress};
        progress_begin(&progress, "checking", backup.bytes);
        rc = backup_check_chunks(&backup, &watch, error, sizeof(error));
        progress_end(&progress);
        backup_close(&backup);
    }
    if (rc != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    return 0;
}

static int sync_folder_of(const char *path)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof(copy), "%s", path);
    return sync_folder(dirname(copy));
}

static int finish_file(struct save *save)
{
    /* A share may report a failed write only at a close. Closing a copy keeps the lock. */
    const int copy = fsync(save->fd) == 0 ? dup(save->fd) : -1;
    if (copy < 0 || close(copy) != 0) {
        return refuse_file(save->partial, errno);
    }
    int code = check_partial(save);
    if (code == 0 && rename(save->partial, save->path) != 0) {
        return refuse_file(save->path, errno);
    }
    int error = code == 0 ? sync_folder_of(save->path) : 0;
    return error == 0 ? code : refuse_file(save->path, error);
}

int backup_write_file(const char *path, int (*write)(void *context, int fd), void *context)
{
    struct save save = {.path = path, .fd = -1};
    int code = open_partial(&save);
    if (code == 0) {
        code = write(context, save.fd);
        if (code == 0) {
            code = finish_file(&save);
        }
        if (code != 0) {
            unlink(save.partial);
        }
    }
    if (save.fd >= 0) {
        close(save.fd);
    }
    return code;
}

struct saving {
    struct save *save;
    struct cluster *cluster;
    const struct arguments *arguments;
};

/* Makes the header describe the completed backup. */
static int add_s3_files(const struct saving *saving)
{
    struct save *save = saving->save;
    const struct backup_completed *completed = &save->completed;
    const int code = backup_complete(saving->cluster, saving->arguments,
                                     save->is_spooled ? temporary_folder() : save->path, save->fd,
                                     save->is_spooled, &save->completed);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__BucketFiles *files = save->header->bucket_files;
    save->header->format = completed->format;
    save->header->size_bytes = completed->size_bytes;
    files->file_count = completed->file_count;
    files->bytes = completed->file_bytes;
    files->missing_object_count = completed->lost_count;
    files->objects_case = completed->lost_count > 0
                              ? RAFTOGRAM__V1__BUCKET_FILES__OBJECTS_MISSING_OBJECT_COUNT
                              : RAFTOGRAM__V1__BUCKET_FILES__OBJECTS__NOT_SET;
    return 0;
}

static int write_stream(void *context, int fd)
{
    const struct saving *saving = context;
    struct save *save = saving->save;
    save->fd = fd;
    (void)snprintf(save->partial, sizeof(save->partial), "%s" PARTIAL_SUFFIX, save->path);
    const int code = read_cluster(save, saving->cluster, saving->arguments);
    return code == 0 && needs_s3_files(save) ? add_s3_files(saving) : code;
}

static int report(const struct save *save, bool is_json)
{
    const struct backup_completed *completed = &save->completed;
    const Raftogram__V1__BucketFiles *files = save->header->bucket_files;
    backup_print(save->header, completed->file_count - completed->lost_count,
                 is_stdout(save) ? NULL : save->path, is_json, "",
                 is_stdout(save) ? stderr : stdout);
    if (files != NULL && files->missing_object_count > 0) {
        complain("files are missing from S3 (%" PRIu64
                 "), and this backup cannot restore them: raftogramctl file verify lists them",
                 files->missing_object_count);
    }
    return completed->lost_count > 0 ? EXIT_INCOMPLETE : EXIT_DONE;
}

int backup_save(struct cluster *cluster, const struct arguments *arguments, const char *path)
{
    struct save save = {.path = path,
                        .fd = -1,
                        .wants_s3_files = (arguments->options & OPTION(WITHOUT_S3_FILES)) == 0};
    struct saving saving = {&save, cluster, arguments};
    if (is_stdout(&save) && isatty(STDOUT_FILENO) == 1) {
        complain("a backup is no text for a terminal: redirect stdout, or name a file");
        return EXIT_USAGE;
    }
    if (is_stdout(&save)) {
        output_make_private();
    }
    int code = stop_catch();
    if (code == 0) {
        code = is_stdout(&save) ? write_stream(&saving, STDOUT_FILENO)
                                : backup_write_file(path, write_stream, &saving);
    }
    if (code == 0) {
        code = report(&save, arguments->is_json);
    }
    if (save.is_spooled && save.fd >= 0) {
        close(save.fd);
    }
    raftogram__v1__backup_header__free_unpacked(save.header, NULL);
    return code;
}

int backup_save_to(struct cluster *cluster, const struct arguments *arguments, const char *name,
                   int fd)
{
    struct save save = {.path = name, .fd = fd};
    const int code = read_cluster(&save, cluster, arguments);
    raftogram__v1__backup_header__free_unpacked(save.header, NULL);
    return code;
}

/* ---- what a backup is ---- */

static void print_json(const Raftogram__V1__BackupHeader *header, uint64_t included_count,
                       const char *path, const char *members, FILE *file)
{
    SCOPED(buf) text = {};
    buf_append_text(&text, "{");
    if (path != NULL) {
        buf_append_text(&text, "\"file\":");
        json_append_string(&text, bytes_of_text(path));
        buf_printf(&text, ",%s%s", members, members[0] != '\0' ? "," : "");
    }
    if (header->bucket_files != NULL) {
        buf_printf(&text, "\"includedBucketFileCount\":\"%" PRIu64 "\",", included_count);
    }
    SCOPED(buf) fields = {};
    json_encode(&header->base, JSON_NAMES_CAMEL, &fields);
    buf_append_text(&text, buf_text(&fields) + 1);
    fprintf(file, "%s\n", buf_text(&text));
}

static void print_bucket(const Raftogram__V1__BucketFiles *files, uint64_t included_count,
                         FILE *file)
{
    if (included_count > 0 || files->file_count == 0) {
        fprintf(file,
                "files in S3 %" PRIu64 ", of which %" PRIu64 " have their contents in this file\n",
                files->file_count, included_count);
        return;
    }
    char size[PROGRESS_SIZE_BYTES];
    SCOPED(buf) bucket = {};
    text_append_printable(&bucket, bytes_of_text(files->bucket));
    progress_size(files->bytes, size);
    fprintf(file, "files in S3 %" PRIu64 " (%s), descriptions only: back up %s separately\n",
            files->file_count, size, buf_text(&bucket));
}

void backup_print(const Raftogram__V1__BackupHeader *header, uint64_t included_count,
                  const char *path, bool is_json, const char *members, FILE *file)
{
    if (is_json) {
        print_json(header, included_count, path, members, file);
        return;
    }
    char taken[64];
    char size[PROGRESS_SIZE_BYTES];
    output_format_time(header->taken_unix_ms, taken, sizeof(taken));
    progress_size(header->size_bytes, size);
    if (path != NULL) {
        SCOPED(buf) shown = {};
        text_append_printable(&shown, bytes_of_text(path));
        fprintf(file, "file        %s\n", buf_text(&shown));
    }
    fprintf(file,
            "taken       %s\n"
            "cluster     %s\n"
            "index       %" PRIu64 " (term %" PRIu64 ")\n"
            "channels    %" PRIu64 "\n"
            "messages    %" PRIu64 "\n"
            "keys        %" PRIu64 "\n"
            "state hash  %s\n"
            "size        %s\n",
            taken, header->cluster_id, header->index, header->term, header->channel_count,
            header->message_count, header->value_count, header->state_hash, size);
    if (header->bucket_files != NULL) {
        print_bucket(header->bucket_files, included_count, file);
    }
}
