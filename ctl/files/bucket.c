/* Calls MoveFiles, VerifyFiles and OwnFiles. */
#include "files/bucket.h"

#include "accounts/accounts.h"
#include "base/progress.h"
#include "base/proto_builder.h"
#include "chat/files/file.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/plural.h"
#include "cli/prompt.h"
#include "client/pager.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* One call may send the largest file over a slow link. */
#define MOVE_TIMEOUT_MS 120000

struct moved {
    uint64_t file_count;
    uint64_t bytes;
    uint64_t damaged_count;
};

static void add(struct moved *moved, const Raftogram__V1__MoveFilesResponse *response)
{
    moved->file_count += response->file_count;
    moved->bytes += response->bytes;
    moved->damaged_count += response->n_damaged_file_ids;
    for (size_t i = 0; i < response->n_damaged_file_ids; i++) {
        complain("file %s is not moved: its bytes are missing or damaged",
                 response->damaged_file_ids[i]);
    }
}

static void print_moved(const struct moved *moved, const struct arguments *arguments)
{
    char text[128];
    if (arguments->is_json) {
        (void)snprintf(text, sizeof(text),
                       "{\"fileCount\":\"%" PRIu64 "\",\"bytes\":\"%" PRIu64
                       "\",\"damagedCount\":\"%" PRIu64 "\"}\n",
                       moved->file_count, moved->bytes, moved->damaged_count);
        output_json_text(text);
        return;
    }
    progress_size(moved->bytes, text);
    accounts_say(stdout, "Moved %" PRIu64 " file%s (%s) %s.", moved->file_count,
                 plural(moved->file_count), text,
                 strcmp(arguments->operands[1], "s3") == 0 ? "to S3" : "into the store");
}

int bucket_move(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__MoveFilesRequest request = RAFTOGRAM__V1__MOVE_FILES_REQUEST__INIT;
    request.to = arguments->operands[1];
    if (strcmp(request.to, "s3") != 0 && strcmp(request.to, "store") != 0) {
        complain("file move is followed by s3 or store; see raftogramctl file -h");
        return EXIT_USAGE;
    }
    if (!arguments->has_timeout) {
        cluster_set_timeout(cluster, MOVE_TIMEOUT_MS);
    }
    struct moved moved = {0};
    struct progress progress = {0};
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.kind = CALL_REPEATABLE,
                                    .method = "MoveFiles",
                                    .request = &request.base,
                                    .reports_retries = true,
                                    .attempt_ms_min = MOVE_TIMEOUT_MS}};
    progress_begin(&progress, "moving", 0);
    while (pager_next(&pager)) {
        add(&moved, pager.page);
        progress_show(&progress, moved.bytes);
    }
    progress_end(&progress);
    if (pager.code != 0) {
        return pager.code;
    }
    print_moved(&moved, arguments);
    return moved.damaged_count == 0 ? EXIT_DONE : EXIT_REFUSED;
}

struct verified {
    uint64_t file_count;
    uint64_t bytes;
    uint64_t damaged_count;
    uint64_t missing_count; /* among them */
    char token[FILE_ID_HEX_BYTES + 1];
};

static void add_page(struct verified *verified, const Raftogram__V1__VerifyFilesResponse *page)
{
    verified->file_count += page->file_count;
    verified->bytes += page->bytes;
    verified->damaged_count += page->n_damaged_files;
    for (size_t i = 0; i < page->n_damaged_files; i++) {
        const Raftogram__V1__DamagedFile *file = page->damaged_files[i];
        verified->missing_count += file->is_missing ? 1 : 0;
        complain("file %s is %s: %s", file->file_id, file->is_missing ? "missing" : "damaged",
                 file->path);
    }
    (void)snprintf(verified->token, sizeof(verified->token), "%s", page->next_page_token);
}

/* Continues at the token. Returns an exit code, which says nothing about damage. */
static int verify_rest(struct cluster *cluster, const struct arguments *arguments, bool is_quick,
                       struct verified *verified)
{
    Raftogram__V1__VerifyFilesRequest request = RAFTOGRAM__V1__VERIFY_FILES_REQUEST__INIT;
    request.page_token = verified->token;
    request.is_quick = is_quick;
    if (!arguments->has_timeout) {
        cluster_set_timeout(cluster, MOVE_TIMEOUT_MS);
    }
    struct progress progress = {0};
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.kind = CALL_READ,
                                    .method = "VerifyFiles",
                                    .request = &request.base,
                                    .reports_retries = true,
                                    .attempt_ms_min = MOVE_TIMEOUT_MS}};
    progress_begin(&progress, "verifying", 0);
    while (pager_next(&pager)) {
        add_page(verified, pager.page);
        progress_show(&progress, verified->bytes);
    }
    progress_end(&progress);
    return pager.code;
}

static int report_damage(const struct verified *verified)
{
    if (verified->damaged_count == 0) {
        return EXIT_DONE;
    }
    complain("%" PRIu64 " of %" PRIu64
             " files in S3 cannot be downloaded: restore their objects from a copy or the earlier "
             "versions of the bucket, or delete their messages. The node has logged the channel "
             "and sequence of each as file_unreadable",
             verified->damaged_count, verified->file_count);
    return EXIT_REFUSED;
}

int bucket_verify(struct cluster *cluster, const struct arguments *arguments)
{
    struct verified verified = {0};
    char text[192];
    const int code =
        verify_rest(cluster, arguments, (arguments->options & OPTION(QUICK)) != 0, &verified);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        (void)snprintf(text, sizeof(text),
                       "{\"fileCount\":\"%" PRIu64 "\",\"bytes\":\"%" PRIu64
                       "\",\"damagedCount\":\"%" PRIu64 "\",\"missingCount\":\"%" PRIu64 "\"}\n",
                       verified.file_count, verified.bytes, verified.damaged_count,
                       verified.missing_count);
        output_json_text(text);
    } else {
        progress_size(verified.bytes, text);
        accounts_say(stdout, "Checked %" PRIu64 " file%s (%s) in S3.", verified.file_count,
                     plural(verified.file_count), text);
    }
    return report_damage(&verified);
}

static int confirm_owning(const struct arguments *arguments)
{
    if (prompt_has_yes(arguments)) {
        return 0;
    }
    accounts_say(stderr, "This lets this cluster delete objects from the bucket for good. If it is "
                         "a restored or copied one, the original must be gone, or loses files.");
    return prompt_require_yes(arguments, "nothing was changed");
}

int bucket_own(struct cluster *cluster, const struct arguments *arguments)
{
    int code = confirm_owning(arguments);
    if (code != 0) {
        return code;
    }
    SCOPED_PROTO Raftogram__V1__OwnFilesResponse *response = NULL;
    code = CLUSTER_CALL(cluster, CALL_REPEATABLE, "OwnFiles", NULL, &response,
                        .attempt_ms_min = MOVE_TIMEOUT_MS);
    if (code != 0) {
        return code;
    }
    struct verified verified = {0};
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        accounts_say(stdout, "This cluster now deletes the objects of its removed files from %s.",
                     response->bucket);
    }
    if (response->check != NULL) {
        add_page(&verified, response->check);
    }
    code = verified.token[0] != '\0' ? verify_rest(cluster, arguments, true, &verified) : 0;
    return code != 0 ? code : report_damage(&verified);
}
