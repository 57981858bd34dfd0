/* Uploads and downloads, above a node whose outcomes the test chooses. */
#include "unit/dispatch/dispatch_testing.h"

#include "base/hex.h"
#include "base/sha256.h"
#include "chat/files/file_queries.h"
#include "services/files/files_state.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SIZE = 3 * FILE_CHUNK_BYTES - 100 };

static uint8_t contents[SIZE];
static unsigned changes; /* under the watch */

static void changed(void *context)
{
    (void)context;
    CHANGE(changes++);
}

static int open_testing(void **state)
{
    static struct testing testing;
    testing_open(&testing);
    (void)apply(&testing.chat, create_command("c", ""));
    for (size_t i = 0; i < SIZE; i++) {
        contents[i] = (uint8_t)(i % 251);
    }
    *state = &testing;
    return 0;
}

static int close_testing(void **state)
{
    testing_close(*state);
    return 0;
}

static struct dispatch_upload *start(struct testing *testing, uint64_t announced, size_t size)
{
    const struct dispatch_upload_head head = {
        .channel_id = bytes_of_text("c"), .name = bytes_of_text("a.bin"), .size = announced};
    struct dispatch_upload *upload;
    struct dispatch_status status;
    assert_int_equal(dispatch_upload_open(testing->dispatch, &nobody, &head,
                                          &(struct dispatch_upload_events){changed, NULL}, &upload,
                                          &status),
                     0);
    assert_int_equal(dispatch_upload_write(upload, (struct bytes){contents, size}), size);
    return upload;
}

static struct file_change change_of(const struct node_request *request, size_t *payload_size)
{
    struct command command;
    struct file_change change;
    assert_int_equal(
        command_decode((struct bytes){request->command, request->command_size}, &command), 0);
    assert_int_equal(file_change_decode(command.value, &change), 0);
    *payload_size = command.payload.size;
    return change;
}

/* Skips the commands that only keep a slow upload alive. */
static struct node_request *take(struct testing *testing, enum file_operation operation)
{
    for (;;) {
        struct node_request *request = take_request(testing);
        size_t size;
        uint64_t found = change_of(request, &size).operation;
        command_stamp_quota(request->command, request->command_size, TESTING_FILE_BYTES_MAX);
        if (found != FILE_WRITE || size > 0) {
            assert_int_equal(found, operation);
            return request;
        }
        apply_request(testing, request);
    }
}

/* The entry is applied, but its node does not learn that. */
static void lose_outcome(struct testing *testing, struct node_request *request)
{
    struct command command;
    assert_int_equal(
        command_decode((struct bytes){request->command, request->command_size}, &command), 0);
    assert_int_equal(apply(&testing->chat, command).outcome, COMMAND_OK);
    end_request(request, NODE_COMMIT_UNKNOWN);
}

static const Raftogram__V1__File *await_end(struct dispatch_upload *upload,
                                            struct dispatch_status *status)
{
    const Raftogram__V1__File *file = NULL;
    for (;;) {
        unsigned seen;
        CHANGE(seen = changes);
        if (dispatch_upload_poll(upload, &file, status) >= DISPATCH_UPLOAD_STORED) {
            return file;
        }
        AWAIT(changes != seen);
    }
}

static void assert_aborted(struct testing *testing)
{
    struct file_usage usage;
    apply_request(testing, take(testing, FILE_ABORT));
    assert_int_equal(chat_get_file_usage(testing->chat.chat, &usage), 0);
    assert_int_equal(usage.count + usage.bytes, 0);
}

static void assert_piece(struct testing *testing, const char *id, size_t offset, size_t length,
                         size_t expected)
{
    char body[160];
    struct answered answered;
    snprintf(body, sizeof(body), "{\"fileId\":\"%s\",\"offset\":%zu,\"length\":%zu}", id, offset,
             length);
    submit(testing, &answered, DISPATCH_DOWNLOAD_FILE, body);
    end_request(take_request(testing), NODE_OK);
    Raftogram__V1__DownloadFileResponse *response = assert_ok(&answered);
    assert_int_equal(response->data.len, expected);
    assert_true(expected == 0 || memcmp(response->data.data, contents + offset, expected) == 0);
    free_message(response);
}

static void test_an_upload_repeats_what_a_lost_leader_has_left_open(void **state)
{
    struct testing *testing = *state;
    struct dispatch_upload *upload = start(testing, 0, SIZE);
    dispatch_upload_end(upload);
    lose_outcome(testing, take(testing, FILE_BEGIN));
    apply_request(testing, take(testing, FILE_BEGIN));
    end_request(take(testing, FILE_WRITE), NODE_OVERLOADED);
    lose_outcome(testing, take(testing, FILE_WRITE));
    for (int i = 0; i < 3; i++) {
        apply_request(testing, take(testing, FILE_WRITE));
    }
    lose_outcome(testing, take(testing, FILE_FINISH));
    apply_request(testing, take(testing, FILE_FINISH));

    struct dispatch_status status;
    const Raftogram__V1__File *file = await_end(upload, &status);
    uint8_t hash[FILE_HASH_BYTES];
    char hex[2 * FILE_HASH_BYTES + 1];
    sha256((struct bytes){contents, SIZE}, hash);
    hex_write(hash, sizeof(hash), hex);
    assert_non_null(file);
    assert_string_equal(file->sha256, hex);
    assert_string_equal(file->content_type, "application/octet-stream");
    assert_piece(testing, file->file_id, 0, 0, SIZE);
    assert_piece(testing, file->file_id, FILE_CHUNK_BYTES - 1, 2, 2);
    assert_piece(testing, file->file_id, SIZE - 1, 9, 1);
    assert_piece(testing, file->file_id, SIZE, 0, 0);
    dispatch_upload_close(upload);
}

static void test_a_closed_upload_is_removed_after_its_last_chunk(void **state)
{
    struct testing *testing = *state;
    struct dispatch_upload *upload = start(testing, SIZE, FILE_CHUNK_BYTES + 1);
    apply_request(testing, take(testing, FILE_BEGIN));
    struct node_request *chunk = take(testing, FILE_WRITE);
    dispatch_upload_close(upload);
    apply_request(testing, chunk);
    assert_aborted(testing);
}

static void test_a_file_that_nobody_was_told_of_is_removed(void **state)
{
    struct testing *testing = *state;
    struct dispatch_upload *upload = start(testing, 0, 0);
    dispatch_upload_end(upload);
    apply_request(testing, take(testing, FILE_BEGIN));
    apply_request(testing, take(testing, FILE_FINISH));
    dispatch_upload_close(upload);
    assert_aborted(testing);
}

static struct dispatch_upload *start_attempt(struct testing *testing)
{
    const struct dispatch_upload_head head = {.channel_id = bytes_of_text("c"),
                                              .name = bytes_of_text("a.bin"),
                                              .key = bytes_of_text("k")};
    struct dispatch_upload *upload;
    struct dispatch_status status;
    assert_int_equal(dispatch_upload_open(testing->dispatch, &nobody, &head,
                                          &(struct dispatch_upload_events){changed, NULL}, &upload,
                                          &status),
                     0);
    dispatch_upload_end(upload);
    return upload;
}

/* Returns how many files there are afterwards. */
static uint64_t store_attempt(struct testing *testing, struct dispatch_upload *upload)
{
    struct dispatch_status status;
    struct file_usage usage;
    apply_request(testing, take(testing, FILE_BEGIN));
    apply_request(testing, take(testing, FILE_FINISH));
    assert_non_null(await_end(upload, &status));
    dispatch_upload_close(upload);
    assert_int_equal(chat_get_file_usage(testing->chat.chat, &usage), 0);
    return usage.count;
}

static void test_a_file_is_replaced_after_an_attempt_that_could_not_remove_it(void **state)
{
    struct testing *testing = *state;
    assert_int_equal(store_attempt(testing, start_attempt(testing)), 1);
    struct dispatch_upload *second = start_attempt(testing);
    struct node_request *abort = take(testing, FILE_ABORT);
    dispatch_upload_close(second);
    end_request(abort, NODE_OVERLOADED);
    struct dispatch_upload *third = start_attempt(testing);
    apply_request(testing, take(testing, FILE_ABORT));
    assert_int_equal(store_attempt(testing, third), 1);
}

static void test_an_attempt_that_begins_after_its_replacement_removes_itself(void **state)
{
    struct testing *testing = *state;
    struct dispatch_status status;
    struct file_usage usage;
    struct dispatch_upload *first = start_attempt(testing);
    struct node_request *late = take(testing, FILE_BEGIN);
    struct dispatch_upload *second = start_attempt(testing);
    apply_request(testing, take(testing, FILE_ABORT));
    assert_int_equal(store_attempt(testing, second), 1);
    apply_request(testing, late);
    apply_request(testing, take(testing, FILE_ABORT));
    assert_null(await_end(first, &status));
    assert_string_equal(status.reason, "UPLOAD_LOST");
    dispatch_upload_close(first);
    assert_int_equal(chat_get_file_usage(testing->chat.chat, &usage), 0);
    assert_int_equal(usage.count, 1);
}

static void test_a_refused_chunk_ends_the_upload(void **state)
{
    struct testing *testing = *state;
    struct dispatch_status status;
    struct dispatch_upload *upload = start(testing, 0, FILE_CHUNK_BYTES);
    apply_request(testing, take(testing, FILE_BEGIN));
    end_request(take(testing, FILE_WRITE), NODE_DISK_FULL);
    assert_null(await_end(upload, &status));
    assert_status(&status, DISPATCH_RESOURCE_EXHAUSTED, "DISK_FULL");
    assert_non_null(strstr(status.message, "copy of the store")); /* the disk may be half empty */
    assert_aborted(testing);
    dispatch_upload_close(upload);
}

static void test_a_body_that_is_shorter_than_announced_is_refused(void **state)
{
    struct testing *testing = *state;
    struct dispatch_status status;
    struct dispatch_upload *upload = start(testing, 10, 9);
    apply_request(testing, take(testing, FILE_BEGIN));
    dispatch_upload_end(upload);
    assert_null(await_end(upload, &status));
    assert_status(&status, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD");
    assert_aborted(testing);
    dispatch_upload_close(upload);
}

static void test_the_removal_of_an_open_upload_is_repeated(void **state)
{
    struct testing *testing = *state;
    const struct dispatch_upload_head head = {.action = DISPATCH_UPLOAD_CREATE,
                                              .channel_id = bytes_of_text("c"),
                                              .name = bytes_of_text("a.bin"),
                                              .size = SIZE};
    struct dispatch_upload *upload;
    struct dispatch_status status;
    assert_int_equal(dispatch_upload_open(testing->dispatch, &nobody, &head,
                                          &(struct dispatch_upload_events){changed, NULL}, &upload,
                                          &status),
                     0);
    struct node_request *beginning = take(testing, FILE_BEGIN);
    dispatch_upload_close(upload);
    apply_request(testing, beginning);
    end_request(take(testing, FILE_ABORT), NODE_COMMIT_UNKNOWN);
    assert_aborted(testing);
}

static void test_an_upload_is_pressed_while_the_spool_is_short(void **state)
{
    struct testing *testing = *state;
    struct spools *spools = &files_state_of(testing->dispatch)->spools;
    struct dispatch_upload *upload = start(testing, 0, SIZE);
    struct node_request *beginning = take(testing, FILE_BEGIN);
    atomic_store(&spools->bytes, SPOOL_SHORT_BYTES);
    assert_false(dispatch_upload_is_pressed(upload));
    atomic_store(&spools->bytes, SPOOL_SHORT_BYTES + 1);
    assert_true(dispatch_upload_is_pressed(upload));
    dispatch_upload_close(upload);
    apply_request(testing, beginning);
    assert_aborted(testing);
}

static void test_the_spool_of_a_parked_upload_presses_nobody(void **state)
{
    (void)state;
    static struct spools spools = {.bytes = SPOOL_SHORT_BYTES + 100};
    static struct uploads uploads = {.spools = &spools, .lock = PTHREAD_MUTEX_INITIALIZER};
    struct dispatch_upload running = {.uploads = &uploads, .size_bytes = FILE_CHUNK_BYTES};
    struct dispatch_upload other = {.keeps_spool = true, .kept_bytes = 100};
    list_init(&uploads.all);
    list_push_back(&uploads.all, &other.link);
    assert_true(dispatch_upload_is_pressed(&running));
    other.is_closed = true;
    assert_false(dispatch_upload_is_pressed(&running));
    other.kept_bytes--;
    assert_true(dispatch_upload_is_pressed(&running));
    list_remove(&other.link);
}

/* Uploads that no thread serves. Each letter of `owners` is one, of as many bytes as its position.
 * The last one asks. Returns the position of the evicted one, or 0. */
static size_t evict(const char *owners, enum upload_resource resource, uint64_t wanted)
{
    static struct dispatch_upload all[16];
    struct uploads uploads = {.changed = PTHREAD_COND_INITIALIZER,
                              .spool_changed = PTHREAD_COND_INITIALIZER,
                              .count = strlen(owners) - 1};
    list_init(&uploads.all);
    for (size_t i = 0; i <= uploads.count; i++) {
        all[i] = (struct dispatch_upload){.uploads = &uploads,
                                          .owner = (uint32_t)tolower(owners[i]),
                                          .pool = isupper(owners[i]) ? all : NULL,
                                          .events = {.changed = changed},
                                          .size_bytes = i + 1,
                                          .holds_spool = true,
                                          .is_closed = owners[i] == 'z',
                                          .spool = {.size_bytes = i + 1}};
        if (i < uploads.count) {
            list_push_back(&uploads.all, &all[i].link);
        }
    }
    struct dispatch_upload *evicted = upload_evict_for(&all[uploads.count], resource, wanted);
    if (evicted == NULL) {
        return 0;
    }
    assert_status(&evicted->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
    return evicted->size_bytes;
}

static void test_only_the_owner_who_holds_the_most_is_evicted(void **state)
{
    assert_int_equal(evict("abbbac", UPLOAD_NODE_SLOTS, 1), 2);
    assert_int_equal(evict("abbbaa", UPLOAD_NODE_SLOTS, 1), 0); /* they would only swap places */
    assert_int_equal(evict("abbbab", UPLOAD_NODE_SLOTS, 1), 0);
    assert_int_equal(evict("abcd", UPLOAD_NODE_SLOTS, 1), 0);
    assert_int_equal(evict("AAAbbc", UPLOAD_POOL_SLOTS, 1), 4); /* capitals: another pool */
    assert_int_equal(evict("aaabbc", UPLOAD_SPOOL_FILES, 1), 1);
    assert_int_equal(evict("aaabbc", UPLOAD_SPOOL_BYTES, 1), 5);
    assert_int_equal(evict("aaabba", UPLOAD_SPOOL_BYTES, 2), 5);
    assert_int_equal(evict("aaabba", UPLOAD_SPOOL_BYTES, 3), 0);
}

/* The uploads of `z` are cancelled, and wait for their last command. */
static void test_cancelled_uploads_do_not_keep_others_from_a_slot(void **state)
{
    assert_int_equal(evict("zzzaab", UPLOAD_NODE_SLOTS, 1), 1);
    assert_int_equal(evict("zzZaab", UPLOAD_NODE_SLOTS, 1), 3); /* `Z` is still open */
    assert_int_equal(evict("zzzaaz", UPLOAD_NODE_SLOTS, 1), 0);
    assert_int_equal(evict("zzzaab", UPLOAD_POOL_SLOTS, 1), 4); /* they have returned the memory */
}

static void test_uploads_do_not_keep_a_move_out_of_the_spool(void **state)
{
    struct spools spools = {0};
    struct spool upload;
    struct spool move;
    struct dispatch_status status;
    spools_init(&spools, ".");
    atomic_store(&spools.bytes, SPOOL_BYTES_MAX);
    spool_init(&upload, &spools, &nobody);
    spool_init(&move, &spools, NULL);
    assert_false(spool_append(&upload, bytes_of_text("abc"), &status));
    assert_int_equal(upload.shortage, SPOOL_LACKS_BYTES);
    assert_true(spool_append(&move, bytes_of_text("abc"), &status));
    spool_close(&upload);
    spool_close(&move);
    spools_finish(&spools);
}

/* As on NFS, for the rest of this thread's life. */
static bool refuse_unnamed_files(void)
{
    const uint32_t low_half = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? 4 : 0;
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[2]) + low_half),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_TMPFILE & ~O_DIRECTORY, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EOPNOTSUPP),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog program = {sizeof(steps) / sizeof(steps[0]), steps};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static void test_a_spool_has_no_name_also_without_o_tmpfile(void **state)
{
    char directory[] = "spool_test.XXXXXX";
    struct spools spools = {0};
    struct spool spool;
    struct dispatch_status status;
    if (!refuse_unnamed_files()) {
        skip();
    }
    assert_non_null(mkdtemp(directory));
    spools_init(&spools, directory);
    spool_init(&spool, &spools, NULL);
    int unnamed_fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    bool is_written = spool_append(&spool, bytes_of_text("abc"), &status);
    assert_int_equal(rmdir(directory), 0);
    assert_int_equal(unnamed_fd, -1);
    assert_true(is_written);
    spool_close(&spool);
    spools_finish(&spools);
}

#define WITH_NODE(test) cmocka_unit_test_setup_teardown(test, open_testing, close_testing)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_NODE(test_an_upload_repeats_what_a_lost_leader_has_left_open),
        WITH_NODE(test_a_closed_upload_is_removed_after_its_last_chunk),
        WITH_NODE(test_a_file_that_nobody_was_told_of_is_removed),
        WITH_NODE(test_a_file_is_replaced_after_an_attempt_that_could_not_remove_it),
        WITH_NODE(test_an_attempt_that_begins_after_its_replacement_removes_itself),
        WITH_NODE(test_a_refused_chunk_ends_the_upload),
        WITH_NODE(test_a_body_that_is_shorter_than_announced_is_refused),
        WITH_NODE(test_the_removal_of_an_open_upload_is_repeated),
        WITH_NODE(test_an_upload_is_pressed_while_the_spool_is_short),
        cmocka_unit_test(test_the_spool_of_a_parked_upload_presses_nobody),
        cmocka_unit_test(test_only_the_owner_who_holds_the_most_is_evicted),
        cmocka_unit_test(test_cancelled_uploads_do_not_keep_others_from_a_slot),
        cmocka_unit_test(test_uploads_do_not_keep_a_move_out_of_the_spool),
        cmocka_unit_test(test_a_spool_has_no_name_also_without_o_tmpfile),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
