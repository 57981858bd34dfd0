/* Each file passes through one temporary file without a name, because an upload may have to start
 * again, and a download or a zip's checksum may fail at its end. */
#include "import/carrier.h"

#include "auth/secret_file.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/proto_builder.h"
#include "base/write.h"
#include "cli/complain.h"
#include "client/credentials.h"
#include "fetch/downloader.h"
#include "import/backup/comeback.h"
#include "import/read/slack_address.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <unistd.h>

#define SLACK_FILES_ORIGIN "https://files.slack.com"
#define ORIGINS_MAX 8
#define CHUNK_BYTES (64 << 10)
#define STALL_MS 30000
#define ATTEMPTS_MAX 3
#define REDIRECTS_MAX 5
#define RETRY_AFTER_S_MAX 60
/* After so many files in a row that it has not responded to, the host is left alone. */
#define SILENCES_MAX 10

struct carrier {
    struct importer *importer;
    struct fetch_origin origins[ORIGINS_MAX];
    size_t origin_count;
    bool has_warned;          /* of a redirect */
    struct buf authorization; /* a header; empty without a token */
    struct downloader *downloader;
    unsigned silences;
    unsigned fetch_silences; /* emoji have another host than files */
    int fd;
};

static int read_origin(const char *url, struct fetch_origin *out)
{
    const char *problem = fetch_check_url(url);
    problem = problem != NULL ? problem : fetch_find_origin(url, out);
    const char *path = problem == NULL ? strpbrk(strstr(url, "://") + 3, "/?") : NULL;
    if (path != NULL && strcmp(path, "/") != 0) {
        problem = "must have no path, as in " SLACK_FILES_ORIGIN;
    }
    if (problem != NULL) {
        complain("-files-origin %s", problem);
        return EXIT_USAGE;
    }
    return 0;
}

static const char *origins_of(const struct arguments *arguments)
{
    return arguments->files_origin != NULL ? arguments->files_origin : SLACK_FILES_ORIGIN;
}

static int read_origins(struct carrier *carrier, const char *list)
{
    for (const char *at = list; carrier->origin_count < ORIGINS_MAX; at++) {
        const size_t size = strcspn(at, ",");
        char *url = strndup(at, size);
        int code = url != NULL ? read_origin(url, &carrier->origins[carrier->origin_count++])
                               : importer_fail_without_memory();
        free(url);
        at += size;
        if (code != 0 || *at == '\0') {
            return code;
        }
    }
    complain("-files-origin must have at most %d hosts", ORIGINS_MAX);
    return EXIT_USAGE;
}

static int read_token(struct carrier *carrier, const char *path)
{
    SCOPED(buf) text = {};
    char error[PATH_MAX + 256];
    if (secret_file_read(path, CREDENTIALS_TOKEN_FILE_BYTES_MAX, &text, error, sizeof(error)) !=
        0) {
        complain("-files-token-file: %s", error);
        return EXIT_USAGE;
    }
    struct bytes token = credentials_find_token(buf_bytes(&text));
    bool is_valid = token.size > 0;
    for (size_t i = 0; i < token.size; i++) {
        uint8_t byte = ((const uint8_t *)token.data)[i];
        is_valid = is_valid && byte > ' ' && byte <= '~';
    }
    buf_append_text(&carrier->authorization, "Authorization: Bearer ");
    buf_append(&carrier->authorization, token.data, token.size);
    if (!is_valid) {
        complain("-files-token-file: %s must hold one token, and nothing else", path);
        return EXIT_USAGE;
    }
    return buf_failed(&carrier->authorization) ? importer_fail_without_memory() : 0;
}

int carrier_create(struct importer *importer, struct carrier **out)
{
    const struct arguments *arguments = importer->arguments;
    struct carrier *carrier = NEW(struct carrier);
    carrier->importer = importer;
    carrier->fd = memfd_create("import", MFD_CLOEXEC);
    int code = 0;
    if (carrier->fd < 0) {
        complain("cannot create a temporary file: %s", strerror(errno));
        code = EXIT_REFUSED;
    }
    code = code != 0 ? code : read_origins(carrier, origins_of(arguments));
    if (code == 0 && arguments->files_token_file != NULL) {
        code = read_token(carrier, arguments->files_token_file);
    }
    if (code == 0 && downloader_create(&carrier->downloader) != 0) {
        code = importer_fail_without_memory();
    }
    if (code != 0) {
        carrier_destroy(carrier);
        return code;
    }
    *out = carrier;
    return 0;
}

void carrier_destroy(struct carrier *carrier)
{
    if (carrier == NULL) {
        return;
    }
    if (carrier->fd >= 0) {
        close(carrier->fd);
    }
    downloader_destroy(carrier->downloader);
    buf_finish(&carrier->authorization);
    free(carrier);
}

char *carrier_name(const struct source_file *file, char out[UPLOAD_NAME_BYTES_MAX + 1])
{
    return importer_fit(file->name, out, UPLOAD_NAME_BYTES_MAX + 1);
}

static void give_up(struct carried *out, const char *reason, const char *detail)
{
    (void)snprintf(out->reason, sizeof(out->reason), "%s%.100s", reason, detail);
}

#define FILES_OFF "files, because files.quota is 0"
#define REFUSED "files that the cluster refuses with "
#define TOO_LARGE "files over files.max_bytes"

static enum slack_trust trust_of(const struct carrier *carrier, const char *url, bool is_redirect)
{
    struct fetch_origin target;
    enum slack_trust most = SLACK_FOREIGN;
    const bool is_valid = fetch_find_origin(url, &target) == NULL;
    for (size_t i = 0; is_valid && i < carrier->origin_count; i++) {
        const enum slack_trust trust =
            slack_trust_host(carrier->origins[i].text, target.text, is_redirect);
        most = trust > most ? trust : most;
    }
    return most;
}

static bool has_token(const struct carrier *carrier)
{
    return carrier->authorization.size > 0;
}

/* Returns why there is no use in trying; NULL if there is. */
static const char *find_obstacle(const struct carrier *carrier, const struct source_file *file)
{
    bool is_remote = file->path[0] == '\0';
    /* Their addresses lead to a web page. */
    if (is_remote && strcmp(file->content_type, "application/vnd.slack-docs") == 0) {
        return "canvases, which stay in Slack";
    }
    if (is_remote && strcmp(file->content_type, "application/vnd.slack-list") == 0) {
        return "lists, which stay in Slack";
    }
    if (is_remote && file->url[0] == '\0') {
        return "files that the export does not have";
    }
    if (carrier->importer->file_bytes_max == 0) {
        return FILES_OFF;
    }
    if (file->size_bytes > carrier->importer->file_bytes_max) {
        return TOO_LARGE;
    }
    if (is_remote && !has_token(carrier) && slack_find_token(file->url).size == 0) {
        return "files that need -files-token-file";
    }
    if (is_remote && trust_of(carrier, file->url, false) != SLACK_WITH_TOKEN) {
        return "files on another host than -files-origin";
    }
    return NULL;
}

static int fail_temporary(void)
{
    complain("cannot write a temporary file: %s", strerror(errno));
    return EXIT_REFUSED;
}

static int empty_temporary(struct carrier *carrier)
{
    return ftruncate(carrier->fd, 0) == 0 && lseek(carrier->fd, 0, SEEK_SET) == 0
               ? 0
               : fail_temporary();
}

static int unpack(struct carrier *carrier, const struct source_file *file, uint64_t *size,
                  struct carried *out)
{
    struct export_error error;
    struct export_file *packed;
    if (export_file_open(carrier->importer->contents->archive, file->path, &packed, &error) != 0) {
        give_up(out, "files that cannot be read from the export", "");
        return 0;
    }
    char chunk[CHUNK_BYTES];
    int code = empty_temporary(carrier);
    for (size_t got = 1; got > 0 && code == 0; *size += got) {
        if (export_file_read(packed, chunk, sizeof(chunk), &got, &error) != 0) {
            give_up(out, "files that are damaged in the export", "");
            break;
        }
        code = write_all(carrier->fd, chunk, got) == 0 ? 0 : fail_temporary();
    }
    export_file_close(packed);
    return code;
}

static int take_from_backup(struct carrier *carrier, const struct source_file *file,
                            struct carried *out)
{
    const char *obstacle = NULL;
    int code = empty_temporary(carrier);
    code = code != 0
               ? code
               : comeback_copy_file(carrier->importer->comeback, file, carrier->fd, &obstacle);
    if (obstacle != NULL) {
        give_up(out, obstacle, "");
    }
    return code;
}

static bool is_html(const struct source_file *file)
{
    const char *dot = strrchr(file->name, '.');
    return strstr(file->content_type, "html") != NULL ||
           (dot != NULL && strncasecmp(dot, ".htm", 4) == 0);
}

static void judge_download(const struct carrier *carrier, int rc, const struct download *download,
                           const struct source_file *file, bool is_redirected, struct carried *out)
{
    /* Slack responds to a token that is revoked, or lacks the scope files:read, with its login
     * page. */
    const bool is_login_page = download->status == 200 && download->is_html &&
                               (is_redirected || !is_html(file)) &&
                               download->size != file->size_bytes;
    const bool is_refused = is_login_page || download->status == 401 || download->status == 403;
    char status[16];
    (void)snprintf(status, sizeof(status), "%d", download->status);
    if (rc == ERR_FULL) {
        give_up(out, TOO_LARGE, "");
    } else if (rc != 0) {
        give_up(out, "files whose download failed: ", download->error);
    } else if (is_refused && !has_token(carrier)) {
        give_up(out, "files whose link is refused, as after its token was revoked; ",
                "export again, or pass -files-token-file");
    } else if (download->status / 100 == 3) {
        give_up(out, "files for which the host redirects elsewhere or too often; ",
                "check the token and -files-origin");
    } else if (download->status != 200) {
        give_up(out, "files for which the host responds with status ", status);
    } else if (is_login_page) {
        give_up(out, "files for which the host sends a web page; check the token", "");
    }
}

/* Repeats a request while the host is busy. `*rc` is the result of downloader_get(). */
static int request_file(struct carrier *carrier, const char *url, enum slack_trust trust,
                        uint64_t bytes_max, int *rc, struct download *out)
{
    const struct fetch_request request = {
        .url = url,
        .headers = {trust == SLACK_WITH_TOKEN && has_token(carrier)
                        ? buf_text(&carrier->authorization)
                        : NULL},
        .response_bytes_max = bytes_max,
        .timeout_ms = STALL_MS,
    };
    for (unsigned attempt = 1;; attempt++) {
        int code = empty_temporary(carrier);
        if (code != 0) {
            return code;
        }
        *rc = downloader_get(carrier->downloader, &request, carrier->fd, out);
        bool is_busy = *rc == 0 && (out->status == 429 || out->status >= 500);
        if ((*rc != ERR_IO && !is_busy) || attempt == ATTEMPTS_MAX) {
            return 0;
        }
        uint64_t wait_s = out->retry_after_s > 0 ? out->retry_after_s : attempt - 1;
        sleep(wait_s < RETRY_AFTER_S_MAX ? (unsigned)wait_s : RETRY_AFTER_S_MAX);
    }
}

/* The rest of the address may be a secret. */
static void warn_of_redirect(struct carrier *carrier, const char *url)
{
    struct fetch_origin target;
    if (!carrier->has_warned && fetch_check_url(url) == NULL &&
        fetch_find_origin(url, &target) == NULL) {
        carrier->has_warned = true;
        complain("warning: the file host redirects to %s, which does not get the token. If that is "
                 "a login page, check the token. If you trust it with the token, run the import "
                 "again with -files-origin %s,%s",
                 target.text, origins_of(carrier->importer->arguments), target.text);
    }
}

static int download(struct carrier *carrier, const struct source_file *file, uint64_t *size,
                    struct carried *out)
{
    if (carrier->silences == SILENCES_MAX) {
        give_up(out, "files that were not tried, because the host does not respond", "");
        return 0;
    }
    struct download result = {0};
    int rc = 0;
    const uint64_t bytes_max = carrier->importer->file_bytes_max;
    int code = request_file(carrier, file->url, SLACK_WITH_TOKEN, bytes_max, &rc, &result);
    unsigned redirects = 0;
    for (; code == 0 && rc == 0 && result.status / 100 == 3 && redirects < REDIRECTS_MAX;
         redirects++) {
        char url[sizeof(result.location)];
        memcpy(url, result.location, sizeof(url));
        const enum slack_trust trust = trust_of(carrier, url, true);
        if (trust == SLACK_FOREIGN) {
            warn_of_redirect(carrier, url);
            break;
        }
        code = request_file(carrier, url, trust, bytes_max, &rc, &result);
        if (trust == SLACK_WITHOUT_TOKEN && (result.status == 401 || result.status == 403)) {
            warn_of_redirect(carrier, url);
        }
    }
    if (code != 0) {
        return code;
    }
    carrier->silences = result.status == 0 ? carrier->silences + 1 : 0;
    judge_download(carrier, rc, &result, file, redirects > 0, out);
    *size = result.size;
    return 0;
}

static int upload(struct carrier *carrier, const char *channel_id, const struct source_file *file,
                  uint64_t size, struct carried *out)
{
    struct importer *importer = carrier->importer;
    char name[UPLOAD_NAME_BYTES_MAX + 1];
    struct answer refusal;
    const struct upload request = {
        .channel_id = channel_id,
        .path = "a temporary file",
        .name = carrier_name(file, name),
        .claimed_type = file->content_type,
        .fd = carrier->fd,
        .size = size,
        .duration_ms = file->duration_ms,
        .is_import = true,
        .refusal = &refusal,
    };
    SCOPED_PROTO Raftogram__V1__File *stored = NULL;
    int code = upload_run(importer->cluster, importer->arguments, &request, &stored);
    if (code != 0) {
        return code;
    }
    if (stored == NULL) {
        give_up(out, REFUSED, refusal.reason);
        return 0;
    }
    importer_fit(stored->file_id, out->file_id, sizeof(out->file_id));
    return 0;
}

int carrier_carry(struct carrier *carrier, const char *channel_id, const struct source_file *file,
                  struct carried *out)
{
    *out = (struct carried){0};
    const char *obstacle = find_obstacle(carrier, file);
    struct importer *importer = carrier->importer;
    /* With files off, a dry run tells how large files.quota has to be. */
    if (obstacle == NULL || strcmp(obstacle, FILES_OFF) == 0) {
        importer->report.added.file_bytes += file->size_bytes;
    }
    if (obstacle != NULL) {
        give_up(out, obstacle, "");
        return 0;
    }
    uint64_t size = 0;
    int code = 0;
    if (importer->comeback != NULL) {
        size = file->size_bytes;
        code = take_from_backup(carrier, file, out);
    } else if (file->path[0] != '\0') {
        code = unpack(carrier, file, &size, out);
    } else if (importer->is_dry_run) {
        size = file->size_bytes;
        importer->report.downloads++;
    } else {
        importer->report.has_used_link_token |= slack_find_token(file->url).size > 0;
        code = download(carrier, file, &size, out);
    }
    if (code != 0 || out->reason[0] != '\0') {
        return code;
    }
    char name[UPLOAD_NAME_BYTES_MAX + 1];
    report_tally(&importer->report, &importer->report.altered,
                 "names of files that were cut to 255 bytes",
                 strlen(file->name) > UPLOAD_NAME_BYTES_MAX, carrier_name(file, name));
    if (!importer->is_dry_run) {
        return upload(carrier, channel_id, file, size, out);
    }
    if (size > importer->file_bytes_left) {
        give_up(out, REFUSED, "FILE_QUOTA");
    } else {
        importer->file_bytes_left -= size;
    }
    return 0;
}

/* ---- emoji ---- */

static int read_temporary(struct carrier *carrier, struct buf *out)
{
    char chunk[CHUNK_BYTES];
    for (ssize_t got = 1; got > 0 && !buf_failed(out);) {
        got = pread(carrier->fd, chunk, sizeof(chunk), (off_t)out->size);
        if (got < 0) {
            return fail_temporary();
        }
        buf_append(out, chunk, (size_t)got);
    }
    return buf_failed(out) ? importer_fail_without_memory() : 0;
}

static int fail_fetch(struct fetched *out, const char *problem, const char *detail)
{
    (void)snprintf(out->problem, sizeof(out->problem), "%s%.100s", problem, detail);
    return 0;
}

static int fetch(struct carrier *carrier, const char *url, bool with_token, size_t bytes_max,
                 struct fetched *out)
{
    *out = (struct fetched){0};
    if (carrier->fetch_silences == SILENCES_MAX) {
        return fail_fetch(out, "it was not tried, because the host does not respond", "");
    }
    struct download result = {0};
    char location[sizeof(result.location)];
    for (unsigned redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
        if (fetch_check_url(url) != NULL || trust_of(carrier, url, true) == SLACK_FOREIGN) {
            return fail_fetch(out, "it is on another host than -files-origin", "");
        }
        int rc = 0;
        const enum slack_trust trust =
            with_token && redirects == 0 ? SLACK_WITH_TOKEN : SLACK_WITHOUT_TOKEN;
        const int code = request_file(carrier, url, trust, bytes_max, &rc, &result);
        if (code != 0) {
            return code;
        }
        out->is_too_large = rc == ERR_FULL;
        carrier->fetch_silences = rc == ERR_IO ? carrier->fetch_silences + 1 : 0;
        if (rc != 0) {
            return fail_fetch(out, "the download failed: ", result.error);
        }
        if (result.status / 100 != 3) {
            break;
        }
        url = memcpy(location, result.location, sizeof(location));
    }
    char status[16];
    (void)snprintf(status, sizeof(status), "%d", result.status);
    return result.status == 200 ? read_temporary(carrier, &out->body)
                                : fail_fetch(out, "the host responds with status ", status);
}

int carrier_fetch(struct carrier *carrier, const char *url, size_t bytes_max, struct fetched *out)
{
    return fetch(carrier, url, trust_of(carrier, url, false) == SLACK_WITH_TOKEN, bytes_max, out);
}

int carrier_fetch_emoji_list(struct carrier *carrier, size_t bytes_max, struct fetched *out)
{
    const char *host = NULL;
    for (size_t i = 0; i < carrier->origin_count && host == NULL; i++) {
        host = slack_api_host(carrier->origins[i].text);
    }
    char url[sizeof(carrier->origins[0].text) + sizeof("https:///api/emoji.list")];
    (void)snprintf(url, sizeof(url), "%s%s/api/emoji.list", host != NULL ? "https://" : "",
                   host != NULL ? host : carrier->origins[0].text);
    const int code = fetch(carrier, url, true, bytes_max, out);
    out->may_lack_api = host == NULL;
    return code;
}
