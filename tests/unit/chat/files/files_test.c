/* The life of files in the state machine. */
#include "unit/chat/private_fixture.h"

#include "chat/cluster/finalize.h"
#include "chat/files/file_queries.h"

#define QUOTA_BYTES (400 * (uint64_t)FILE_CHUNK_BYTES)
#define RAW(text) ((struct bytes){text, sizeof(text) - 1})

struct upload {
    const char *sender;
    const char *channel;
    uint8_t id[FILE_ID_BYTES];
    uint64_t size;
    int64_t now_ms;
    uint8_t tag[FILE_TAG_BYTES];
    const char *bucket;
    uint64_t attempt;
    uint64_t resumption;
};

static const uint8_t hash[FILE_HASH_BYTES] = {7};

static struct upload upload_of(const char *sender, uint8_t id, uint64_t size)
{
    return (struct upload){sender, "c", {id}, size, NOW_MS, {1}, "bucket/", 0, 0};
}

static enum command_outcome step(struct fixture *f, const struct upload *upload,
                                 enum file_operation operation, uint64_t number, size_t size)
{
    static uint8_t chunk[FILE_CHUNK_BYTES];
    memset(chunk, (uint8_t)(upload->id[0] + number), size);
    struct command command = by(upload->sender, COMMAND_FILE, (struct bytes){chunk, size});
    const struct file_change change = {QUOTA_BYTES,
                                       operation,
                                       {upload->id, FILE_ID_BYTES},
                                       number,
                                       {command.guard.subject, ACCOUNT_KEY_BYTES},
                                       bytes_of_text("plan.pdf"),
                                       bytes_of_text("application/pdf"),
                                       {hash, sizeof(hash)},
                                       {upload->tag, FILE_TAG_BYTES},
                                       bytes_of_text(upload->bucket)};
    struct buf value = {0};
    file_change_encode(&change, &value);
    command.value = buf_bytes(&value);
    command.is_of_bucket = file_operation_is_of_bucket(operation);
    command.channel_id = bytes_of_text(upload->channel);
    command.timestamp_ms = upload->now_ms;
    command.attempt = upload->attempt;
    command.resumption = upload->resumption;
    enum command_outcome outcome = apply(f, command).outcome;
    buf_finish(&value);
    return outcome;
}

/* The last chunk first. */
static enum command_outcome store(struct fixture *f, struct upload upload)
{
    enum command_outcome outcome = step(f, &upload, FILE_BEGIN, upload.size, 0);
    for (uint64_t end = upload.size; end > 0 && outcome == COMMAND_OK;) {
        uint64_t number = (end - 1) / FILE_CHUNK_BYTES;
        outcome = step(f, &upload, FILE_WRITE, number, end - number * FILE_CHUNK_BYTES);
        end = number * FILE_CHUNK_BYTES;
    }
    return outcome == COMMAND_OK ? step(f, &upload, FILE_FINISH, upload.size, 0) : outcome;
}

static struct command in_c(struct command command)
{
    command.channel_id = bytes_of_text("c");
    return command;
}

static struct command attaching(const struct upload *upload)
{
    struct command command = saying(upload->sender, "");
    command.channel_id = bytes_of_text(upload->channel);
    command.file_ids = (struct bytes){upload->id, FILE_ID_BYTES};
    command.timestamp_ms = upload->now_ms;
    return command;
}

static void assert_usage(struct fixture *f, uint64_t count, uint64_t bytes)
{
    struct file_usage usage;
    assert_int_equal(chat_get_file_usage(f->chat, &usage), 0);
    assert_int_equal(usage.count, count);
    assert_int_equal(usage.bytes, bytes);
}

/* Does what the leader does. Returns the number of commands. */
static size_t sweep(struct fixture *f, int64_t now_ms)
{
    for (size_t commands = 0;; commands++) {
        struct obsolete_files found = {0};
        for (int state = FILE_DISCARDED; state <= FILE_ATTACHED; state++) {
            struct file_walk walk = {.state = (enum file_state)state};
            assert_int_equal(chat_find_obsolete_files(f->chat, &walk, (uint64_t)now_ms, &found), 0);
        }
        if (found.count == 0) {
            return commands;
        }
        struct buf encoded = {0};
        struct command command;
        assert_int_equal(obsolete_files_encode(&found, &encoded), 0);
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        command.timestamp_ms = now_ms;
        DONE(f, command);
        buf_finish(&encoded);
        assert_true(commands < 100);
    }
}

static void assert_nothing_left(struct fixture *f)
{
    assert_usage(f, 0, 0);
    assert_int_equal(count_records(f, "ff") + count_records(f, "fc") + count_records(f, "fi") +
                         count_records(f, "fu") + count_records(f, "fo"),
                     0);
}

static int open_chat(void **state)
{
    static struct fixture fixture;
    fixture_open(&fixture);
    DONE(&fixture, create_command("c", ""));
    *state = &fixture;
    return 0;
}

static int close_chat(void **state)
{
    fixture_close(*state);
    return 0;
}

static void test_a_file_is_stored_whole_and_counts_in_its_channel(void **state)
{
    struct fixture *f = *state;
    const struct upload upload = upload_of("ann", 1, 2 * FILE_CHUNK_BYTES + 5);
    assert_false(chat_has_files(f->chat));
    assert_int_equal(store(f, upload), COMMAND_OK);
    assert_int_equal(store(f, upload), COMMAND_OK); /* every command twice */
    DONE(f, attaching(&upload));
    flush(f);
    fixture_restart(f);
    assert_usage(f, 1, upload.size);
    assert_int_equal(find_channel(f, "c").stored_bytes, upload.size + 3);

    struct message_page *page = read_page(f, "c", 0, 1);
    struct bytes list = message_files(page->messages[0]);
    struct message_file listed;
    assert_true(message_files_next(&list, &listed));
    assert_bytes(listed.name, "plan.pdf");
    assert_int_equal(listed.size_bytes, upload.size);
    assert_memory_equal(listed.sha256, hash, sizeof(hash));
    page_unref(page);

    struct buf memory = {0}, contents = {0};
    struct file file;
    assert_int_equal(chat_find_file(f->chat, upload.id, &memory, &file), 0);
    for (uint64_t i = 0; i < 3; i++) {
        assert_int_equal(chat_read_file_chunk(f->chat, upload.id, &file, i, &contents), 0);
        assert_int_equal(contents.data[contents.size - 1], 1 + i);
    }
    assert_int_equal(contents.size, upload.size);
    buf_finish(&memory);
    buf_finish(&contents);
}

static void test_a_file_with_a_gap_is_never_complete(void **state)
{
    struct fixture *f = *state;
    const struct upload upload = upload_of("ann", 1, 2 * (uint64_t)FILE_CHUNK_BYTES);
    assert_int_equal(step(f, &upload, FILE_BEGIN, 0, 0), COMMAND_OK);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(step(f, &upload, FILE_WRITE, 1, FILE_CHUNK_BYTES), COMMAND_OK);
    }
    assert_int_equal(step(f, &upload, FILE_FINISH, upload.size, 0), COMMAND_UPLOAD_LOST);
    assert_int_equal(apply(f, attaching(&upload)).outcome, COMMAND_FILE_NOT_FOUND);
    assert_int_equal(step(f, &upload, FILE_ABORT, 0, 0), COMMAND_OK);
    assert_nothing_left(f);
    assert_int_equal(step(f, &upload, FILE_WRITE, 0, 1), COMMAND_UPLOAD_LOST);
}

static void test_only_the_uploader_attaches_once_in_its_channel(void **state)
{
    struct fixture *f = *state;
    const struct upload upload = upload_of("ann", 1, 10);
    struct upload elsewhere = upload, stolen = upload;
    elsewhere.channel = "d";
    stolen.sender = "bob";
    DONE(f, create_command("d", ""));
    assert_int_equal(store(f, upload), COMMAND_OK);
    assert_int_equal(apply(f, attaching(&elsewhere)).outcome, COMMAND_FILE_NOT_FOUND);
    assert_int_equal(apply(f, attaching(&stolen)).outcome, COMMAND_FILE_NOT_FOUND);
    assert_int_equal(step(f, &stolen, FILE_ABORT, 0, 0), COMMAND_UPLOAD_LOST);

    struct command message = attaching(&upload);
    message.client_message_id = bytes_of_text("once");
    DONE(f, message);
    assert_true(apply(f, message).deduplicated);
    assert_int_equal(apply(f, attaching(&upload)).outcome, COMMAND_FILE_NOT_FOUND);
    assert_int_equal(step(f, &upload, FILE_ABORT, 0, 0), COMMAND_OK);
    assert_usage(f, 1, 10);
}

static void test_an_upload_without_a_channel_gets_that_of_its_message(void **state)
{
    struct fixture *f = *state;
    struct upload upload = upload_of("ann", 1, 10);
    const struct command message = attaching(&upload);
    upload.channel = "";
    upload.attempt = 3;
    struct upload again = upload, unused = upload;
    again.attempt = 5;
    unused.id[0] = 2;
    assert_int_equal(step(f, &upload, FILE_BEGIN, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &again, FILE_BEGIN, 0, 0), COMMAND_UPLOAD_LOST);
    assert_int_equal(step(f, &again, FILE_WRITE, 0, 10), COMMAND_UPLOAD_LOST);
    assert_int_equal(step(f, &again, FILE_ABORT, 0, 0), COMMAND_UPLOAD_LOST);
    assert_int_equal(store(f, upload), COMMAND_OK);
    assert_int_equal(store(f, unused), COMMAND_OK);
    assert_int_equal(sweep(f, NOW_MS + FILE_UNATTACHED_MS - 1), 0);
    assert_usage(f, 2, 20);

    DONE(f, message);
    assert_int_equal(store(f, again), COMMAND_UPLOAD_LOST);
    assert_int_equal(sweep(f, NOW_MS + FILE_UNATTACHED_MS), 1);
    assert_usage(f, 1, 10);
    DONE(f, in_c(plain("ann", COMMAND_DELETE_CHANNEL)));
    assert_int_equal(sweep(f, NOW_MS), 1);
    assert_nothing_left(f);
}

static void test_a_refused_batch_attaches_nothing(void **state)
{
    struct fixture *f = *state;
    const struct upload upload = upload_of("ann", 1, 10);
    const struct command twice[] = {attaching(&upload), attaching(&upload)};
    assert_int_equal(store(f, upload), COMMAND_OK);
    for (size_t count = 2; count > 0; count--) {
        struct buf encoded = {0};
        struct command_batch batch;
        struct command command;
        command_batch_begin(&batch, &encoded);
        for (size_t i = 0; i < count; i++) {
            command_batch_add(&batch, &twice[i]);
        }
        command_batch_end(&batch, &twice[0].guard);
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        const struct command_result result = apply(f, command);
        assert_int_equal(result.outcome, count == 2 ? COMMAND_FILE_NOT_FOUND : COMMAND_OK);
        assert_int_equal(result.item, count - 1);
        buf_finish(&encoded);
    }
}

static void test_only_members_upload_to_a_private_channel(void **state)
{
    struct fixture *f = *state;
    struct upload upload = upload_of("bob", 1, 10);
    upload.channel = ROOM;
    DONE(f, creation(ROOM, LIST("ann"), 0));
    assert_int_equal(store(f, upload), COMMAND_CHANNEL_NOT_FOUND);
    upload.sender = "ann";
    assert_int_equal(store(f, upload), COMMAND_OK);
    DONE(f, attaching(&upload));
    assert_int_equal(sweep(f, NOW_MS), 0);
    DONE(f, removal("ann", "ann"));
    assert_int_equal(sweep(f, NOW_MS), 1);
    assert_nothing_left(f);
}

static void test_the_quota_holds_for_known_and_unknown_sizes(void **state)
{
    struct fixture *f = *state;
    const struct upload large = upload_of("ann", 1, 0), streamed = upload_of("bob", 2, 0);
    assert_int_equal(step(f, &large, FILE_BEGIN, QUOTA_BYTES + 1, 0), COMMAND_FILE_QUOTA);
    assert_int_equal(step(f, &large, FILE_BEGIN, QUOTA_BYTES - 5, 0), COMMAND_OK);
    assert_int_equal(step(f, &streamed, FILE_BEGIN, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &streamed, FILE_WRITE, 0, 6), COMMAND_FILE_QUOTA);
    assert_int_equal(step(f, &streamed, FILE_WRITE, 0, 5), COMMAND_OK);
    assert_usage(f, 2, QUOTA_BYTES);
}

static void test_a_caller_has_twenty_unattached_files(void **state)
{
    struct fixture *f = *state;
    const struct upload early = upload_of("ann", 100, 0), first = upload_of("ann", 0, 0);
    assert_int_equal(step(f, &early, FILE_BEGIN, 0, 0), COMMAND_OK);
    for (uint8_t i = 0; i < FILE_UNATTACHED_MAX; i++) {
        assert_int_equal(store(f, upload_of("ann", i, 0)), COMMAND_OK);
    }
    assert_int_equal(store(f, upload_of("ann", 101, 0)), COMMAND_TOO_MANY_UPLOADS);
    assert_int_equal(step(f, &early, FILE_FINISH, 0, 0), COMMAND_TOO_MANY_UPLOADS);
    assert_int_equal(store(f, upload_of("bob", 102, 0)), COMMAND_OK);
    DONE(f, attaching(&first));
    assert_int_equal(step(f, &early, FILE_FINISH, 0, 0), COMMAND_OK);
}

static void test_uploads_expire_by_log_time(void **state)
{
    struct fixture *f = *state;
    struct upload slow = upload_of("ann", 1, 10), whole = upload_of("ann", 2, 10);
    assert_int_equal(store(f, whole), COMMAND_OK);
    assert_int_equal(step(f, &slow, FILE_BEGIN, 10, 0), COMMAND_OK);
    slow.now_ms += 5000;
    assert_int_equal(step(f, &slow, FILE_WRITE, 0, 0), COMMAND_OK);
    assert_int_equal(sweep(f, slow.now_ms + FILE_SILENT_MS - 1), 0);
    assert_int_equal(sweep(f, slow.now_ms + FILE_SILENT_MS), 1);
    assert_usage(f, 1, 10);
    whole.now_ms += FILE_UNATTACHED_MS;
    assert_int_equal(sweep(f, whole.now_ms - 1), 0);
    assert_int_equal(apply(f, attaching(&whole)).outcome, COMMAND_FILE_NOT_FOUND);
    assert_int_equal(sweep(f, whole.now_ms), 1);
    assert_nothing_left(f);
}

static void test_apply_sweeps_no_file_that_is_needed(void **state)
{
    struct fixture *f = *state;
    struct upload upload = upload_of("ann", 1, 10);
    assert_int_equal(store(f, upload), COMMAND_OK);
    DONE(f, attaching(&upload));
    upload.now_ms += 2 * (int64_t)FILE_UNATTACHED_MS;
    assert_int_equal(step(f, &upload, FILE_SWEEP, 0, 0), COMMAND_OK);
    assert_usage(f, 1, 10);
}

static void test_a_deleted_file_frees_its_quota_at_once_and_its_space_in_steps(void **state)
{
    struct fixture *f = *state;
    const struct upload upload =
        upload_of("ann", 1, (FILE_SWEPT_CHUNKS_MAX + 1) * (uint64_t)FILE_CHUNK_BYTES);
    struct chat_stats stats;
    assert_int_equal(store(f, upload), COMMAND_OK);
    flush(f);
    DONE(f, attaching(&upload));
    DONE(f, in_c(about("ann", MESSAGE_DELETE, 1)));
    chat_get_stats(f->chat, &stats);
    assert_true(stats.overlay_bytes < FILE_CHUNK_BYTES); /* a message holds no contents */
    assert_usage(f, 0, 0);
    struct message_page *page = read_page(f, "c", 0, 1);
    assert_int_equal(message_files(page->messages[0]).size, 0);
    page_unref(page);
    assert_int_equal(sweep(f, NOW_MS), 2);
    assert_nothing_left(f);
    flush(f);
    chat_get_stats(f->chat, &stats);
    assert_int_equal(stats.overlay_bytes, 0);
}

static void test_files_go_with_trimmed_messages_and_deleted_channels(void **state)
{
    struct fixture *f = *state;
    struct command limit = in_c(plain("ann", COMMAND_UPDATE_CHANNEL));
    limit.has_retention = true;
    limit.retention.max_bytes = 2500;
    DONE(f, limit);
    for (uint8_t i = 0; i < 5; i++) {
        const struct upload upload = upload_of("ann", i, 1000);
        assert_int_equal(store(f, upload), COMMAND_OK);
        DONE(f, attaching(&upload));
        flush(f);
    }
    assert_int_equal(find_channel(f, "c").first_sequence, 4);
    assert_int_equal(sweep(f, NOW_MS), 1);
    assert_usage(f, 2, 2000);

    const struct upload waiting = upload_of("ann", 9, 1);
    assert_int_equal(store(f, waiting), COMMAND_OK);
    DONE(f, in_c(plain("ann", COMMAND_DELETE_CHANNEL)));
    DONE(f, create_command("c", ""));
    assert_int_equal(apply(f, attaching(&waiting)).outcome, COMMAND_FILE_NOT_FOUND);
    assert_int_equal(sweep(f, NOW_MS), 1);
    assert_nothing_left(f);
}

static void test_chunks_beside_messages_are_flushed_early(void **state)
{
    struct fixture *f = *state;
    flush(f);
    assert_int_equal(store(f, upload_of("ann", 1, 3 * (uint64_t)FILE_CHUNK_BYTES)), COMMAND_OK);
    assert_true(chat_flush_deadline_ns(f->chat, 1) > 1);
    send_many(f, "c", 0, 1);
    assert_true(chat_flush_deadline_ns(f->chat, 1) <= 1);
}

static void test_names_have_no_control_characters(void **state)
{
    (void)state;
    assert_true(file_is_name(RAW("../a \"b\" \xe2\x80\xaf\xc3\xa9.png")));
    const struct bytes refused[] = {RAW(""),     RAW("a\nb"),      RAW("a\0b"),
                                    RAW("\x7f"), RAW("a\xc2\x9b"), RAW("caf\xe9")};
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        assert_false(file_is_name(refused[i]));
    }
}

/* ---- files in S3 ---- */

static enum command_outcome store_object(struct fixture *f, const struct upload *upload)
{
    size_t sums_size = file_count_chunks(upload->size) * FILE_SUM_BYTES;
    enum command_outcome outcome = step(f, upload, FILE_BEGIN_OBJECT, 0, 0);
    outcome = outcome == COMMAND_OK ? step(f, upload, FILE_NAME_OBJECT, upload->size, 0) : outcome;
    return outcome == COMMAND_OK ? step(f, upload, FILE_FINISH_OBJECT, upload->size, sums_size)
                                 : outcome;
}

static void change_bucket(struct fixture *f, struct file_change change, int64_t now_ms)
{
    struct buf value = {0};
    file_change_encode(&change, &value);
    const struct command command = {.kind = COMMAND_FILE,
                                    .timestamp_ms = now_ms,
                                    .value = buf_bytes(&value),
                                    .is_of_bucket = true};
    DONE(f, command);
    buf_finish(&value);
}

static void note_deleted(struct fixture *f, const struct upload *upload)
{
    const struct file_object object =
        file_object_of(upload->id, (struct bytes){upload->tag, FILE_TAG_BYTES});
    const struct file_change change = {.operation = FILE_OBJECTS_DELETED,
                                       .ids = {&object, sizeof(object)},
                                       .bucket = bytes_of_text(upload->bucket)};
    change_bucket(f, change, upload->now_ms);
}

static void assert_objects(struct fixture *f, uint64_t named, uint64_t waiting, uint64_t bytes)
{
    struct buf memory = {0};
    struct file_bucket bucket;
    assert_int_equal(chat_get_file_bucket(f->chat, &memory, &bucket), 0);
    assert_int_equal(bucket.object_count, named);
    assert_int_equal(bucket.waiting_count, waiting);
    assert_int_equal(bucket.bytes, bytes);
    buf_finish(&memory);
}

static void test_an_object_is_listed_until_it_is_deleted(void **state)
{
    struct fixture *f = *state;
    struct upload upload = upload_of("ann", 1, FILE_CHUNK_BYTES + 5);
    struct upload other = upload_of("ann", 2, 1);
    other.bucket = "other/";
    assert_int_equal(store_object(f, &upload), COMMAND_OK);
    assert_int_equal(store_object(f, &upload), COMMAND_OK); /* every command twice */
    assert_int_equal(store_object(f, &other), COMMAND_OTHER_BUCKET);
    assert_usage(f, 1, upload.size);
    assert_objects(f, 1, 0, upload.size);
    DONE(f, attaching(&upload));
    DONE(f, in_c(about("ann", MESSAGE_DELETE, 1)));
    assert_int_equal(sweep(f, NOW_MS), 1);
    assert_nothing_left(f);
    assert_objects(f, 1, 1, 0);
    note_deleted(f, &upload);
    assert_objects(f, 1, 0, 0); /* an earlier attempt of its PUT may still arrive */
    upload.now_ms += (int64_t)FILE_LATE_PUT_MS;
    note_deleted(f, &upload);
    note_deleted(f, &upload);
    assert_objects(f, 0, 0, 0);
    assert_int_equal(count_records(f, "fd") + count_records(f, "fs"), 0);
    assert_int_equal(store_object(f, &other), COMMAND_OK);
}

static void test_an_old_object_is_deleted_only_once(void **state)
{
    struct fixture *f = *state;
    struct upload upload = upload_of("ann", 1, 5);
    assert_int_equal(store_object(f, &upload), COMMAND_OK);
    upload.now_ms += (int64_t)FILE_LATE_PUT_MS;
    assert_int_equal(sweep(f, upload.now_ms), 1);
    note_deleted(f, &upload);
    assert_objects(f, 0, 0, 0);
}

/* Returns whether the cluster owns the bucket afterward. */
static bool mark(struct fixture *f, enum file_operation operation, uint64_t seen, uint64_t next)
{
    const struct file_change change = {.operation = operation,
                                       .ids = {&seen, seen != 0 ? sizeof(seen) : 0},
                                       .tag = {&next, sizeof(next)},
                                       .bucket = bytes_of_text(upload_of("ann", 1, 5).bucket)};
    struct buf memory = {0};
    struct file_bucket bucket;
    change_bucket(f, change, NOW_MS);
    assert_int_equal(chat_get_file_bucket(f->chat, &memory, &bucket), 0);
    buf_finish(&memory);
    return bucket.owner.size > 0;
}

static void test_only_a_token_of_another_cluster_ends_the_ownership(void **state)
{
    struct fixture *f = *state;
    const struct upload upload = upload_of("ann", 1, 5);
    assert_int_equal(store_object(f, &upload), COMMAND_OK);
    assert_true(mark(f, FILE_CHECK_MARKER, 0, 1));
    for (uint64_t next = 2; next < 2 * FILE_TOKENS_MAX; next++) {
        assert_true(mark(f, FILE_CHECK_MARKER, 1, next)); /* every PUT fails */
    }
    assert_true(mark(f, FILE_CHECK_MARKER, FILE_TOKENS_MAX + 9, 1000)); /* one arrives late */
    assert_false(mark(f, FILE_CHECK_MARKER, 5000, 1001));
    assert_false(mark(f, FILE_CHECK_MARKER, 1000, 1002));
    assert_true(mark(f, FILE_OWN_BUCKET, 5000, 1003));
    assert_true(mark(f, FILE_CHECK_MARKER, 5000, 1004)); /* that PUT has failed too */
}

static void test_an_abandoned_object_stays_listed_and_never_comes_back(void **state)
{
    struct fixture *f = *state;
    struct upload upload = upload_of("ann", 1, 5);
    assert_int_equal(step(f, &upload, FILE_BEGIN_OBJECT, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &upload, FILE_NAME_OBJECT, QUOTA_BYTES + 1, 0), COMMAND_FILE_QUOTA);
    assert_int_equal(step(f, &upload, FILE_FINISH_OBJECT, 0, 0), COMMAND_UPLOAD_LOST);
    assert_int_equal(step(f, &upload, FILE_NAME_OBJECT, 5, 0), COMMAND_OK);
    upload.now_ms += FILE_SILENT_MS;
    assert_int_equal(sweep(f, upload.now_ms), 1);
    note_deleted(f, &upload);
    assert_objects(f, 1, 0, 0);
    assert_int_equal(store_object(f, &upload), COMMAND_UPLOAD_LOST);
    upload.now_ms += (int64_t)FILE_LATE_PUT_MS;
    note_deleted(f, &upload);
    assert_objects(f, 0, 0, 0);
}

static void test_no_file_is_completed_in_a_bucket_that_the_cluster_has_left(void **state)
{
    struct fixture *f = *state;
    const struct upload moved = upload_of("ann", 1, 5);
    const struct upload uploaded = upload_of("ann", 2, 5);
    const struct file_change own = {.operation = FILE_OWN_BUCKET, .bucket = bytes_of_text("new/")};
    assert_int_equal(store(f, moved), COMMAND_OK);
    assert_int_equal(step(f, &moved, FILE_COPY_OUT, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &uploaded, FILE_BEGIN_OBJECT, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &uploaded, FILE_NAME_OBJECT, 5, 0), COMMAND_OK);
    change_bucket(f, own, NOW_MS);
    assert_int_equal(step(f, &moved, FILE_MOVE_OUT, 0, FILE_SUM_BYTES), COMMAND_OTHER_BUCKET);
    assert_int_equal(step(f, &uploaded, FILE_FINISH_OBJECT, 5, FILE_SUM_BYTES),
                     COMMAND_OTHER_BUCKET);
    assert_int_equal(step(f, &uploaded, FILE_FINISH_OBJECT, 5, FILE_SUM_BYTES),
                     COMMAND_OTHER_BUCKET);
    assert_int_equal(apply(f, attaching(&uploaded)).outcome, COMMAND_FILE_NOT_FOUND);
    assert_int_equal(count_records(f, "fc"), 1);
    assert_objects(f, 2, 0, 0);
}

static void test_kept_objects_stop_only_their_owner_until_they_are_deleted(void **state)
{
    struct fixture *f = *state;
    const struct upload begun = upload_of("ann", 100, 0);
    const struct upload next = upload_of("ann", 101, 1);
    const struct upload other = upload_of("bob", 102, 0);
    assert_int_equal(step(f, &begun, FILE_BEGIN_OBJECT, 0, 0), COMMAND_OK);
    struct upload upload = upload_of("ann", 1, QUOTA_BYTES);
    assert_int_equal(store_object(f, &upload), COMMAND_OK);
    DONE(f, attaching(&upload));
    DONE(f, in_c(about("ann", MESSAGE_DELETE, 1)));
    assert_int_equal(sweep(f, NOW_MS), 1);
    for (upload.id[0] = 2; upload.id[0] <= FILE_KEPT_SHARES; upload.id[0]++) {
        assert_int_equal(step(f, &upload, FILE_BEGIN_OBJECT, 0, 0), COMMAND_OK);
        assert_int_equal(step(f, &upload, FILE_NAME_OBJECT, upload.size, 0), COMMAND_OK);
        assert_int_equal(step(f, &upload, FILE_ABORT, 0, 0), COMMAND_OK);
    }
    assert_int_equal(store_object(f, &next), COMMAND_FILE_QUOTA);
    assert_int_equal(step(f, &begun, FILE_NAME_OBJECT, 0, 0), COMMAND_FILE_QUOTA);
    assert_int_equal(store_object(f, &other), COMMAND_OK);
    assert_int_equal(store(f, upload_of("ann", 103, 1)), COMMAND_OK);
    for (upload.id[0] = 1; upload.id[0] <= FILE_KEPT_SHARES; upload.id[0]++) {
        note_deleted(f, &upload);
        note_deleted(f, &upload);
        assert_int_equal(store_object(f, &next), COMMAND_OK);
    }
    assert_int_equal(count_records(f, "fk"), 0);
}

static void test_kept_objects_are_limited_by_count_and_without_logins_by_the_quota(void **state)
{
    const uint8_t person[ACCOUNT_KEY_BYTES] = {1};
    const uint8_t everybody[ACCOUNT_KEY_BYTES] = {0};
    struct kept_objects kept = {.count = FILE_KEPT_MAX - 1, .bytes = FILE_KEPT_SHARES};
    assert_true(kept_objects_are_full(&kept, person, 1, 2));
    assert_false(kept_objects_are_full(&kept, everybody, 1, 2));
    kept.count++;
    assert_true(kept_objects_are_full(&kept, everybody, 1, 2));
}

static void test_a_file_always_has_one_whole_copy_while_it_moves(void **state)
{
    struct fixture *f = *state;
    const size_t count = FILE_SWEPT_CHUNKS_MAX + 2;
    const struct upload first = upload_of("ann", 1, count * FILE_CHUNK_BYTES);
    struct upload second = first;
    second.tag[0]++;
    assert_int_equal(store(f, first), COMMAND_OK);
    assert_int_equal(step(f, &first, FILE_COPY_OUT, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &second, FILE_COPY_OUT, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &first, FILE_COPY_OUT, 0, 0), COMMAND_UPLOAD_LOST);
    assert_int_equal(step(f, &first, FILE_MOVE_OUT, 0, count * FILE_SUM_BYTES),
                     COMMAND_UPLOAD_LOST);
    assert_int_equal(step(f, &second, FILE_MOVE_OUT, 0, 0), COMMAND_UPLOAD_LOST);
    assert_int_equal(step(f, &second, FILE_MOVE_OUT, 0, count * FILE_SUM_BYTES), COMMAND_OK);
    assert_int_equal(count_records(f, "fc"), 2);
    assert_objects(f, 2, 1, first.size);
    assert_int_equal(step(f, &second, FILE_COPY_IN, 3, FILE_CHUNK_BYTES), COMMAND_UPLOAD_LOST);
    for (size_t i = 1; i < count; i++) {
        assert_int_equal(step(f, &second, FILE_MOVE_IN, 0, 0), COMMAND_UPLOAD_LOST);
        assert_int_equal(step(f, &second, FILE_COPY_IN, i, FILE_CHUNK_BYTES), COMMAND_OK);
    }
    assert_int_equal(step(f, &second, FILE_MOVE_IN, 0, 0), COMMAND_OK);
    assert_int_equal(step(f, &second, FILE_MOVE_OUT, 0, count * FILE_SUM_BYTES),
                     COMMAND_UPLOAD_LOST);
    assert_int_equal(count_records(f, "fc"), count);
    assert_objects(f, 2, 2, 0);
    assert_usage(f, 1, first.size);
}

#define TIME "\0\0\0\0\0\0\0\0"
#define ID "0123456789abcdef"
#define NO_GUARD TIME TIME TIME TIME

/* Once released they never change. */
static void test_the_bytes_of_format_7(void **state)
{
    (void)state;
    struct buf value = {0}, encoded = {0};
    file_change_encode(&(struct file_change){.operation = FILE_WRITE, .ids = RAW(ID), .number = 3},
                       &value);
    command_encode(&(struct command){.kind = COMMAND_FILE,
                                     .value = buf_bytes(&value),
                                     .channel_id = RAW("c"),
                                     .payload = RAW("xy")},
                   &encoded);
    command_stamp_quota(encoded.data, encoded.size, 9);
    assert_true(bytes_equal(buf_bytes(&encoded),
                            RAW("\x07\x21" TIME "\x1f\0\0\0\x09\0\0\0\0\0\0\0\x02\x10" ID
                                "\x03\0\0\0\0\x01\0\0\0c\x02\0\0\0xy" NO_GUARD)));
    buf_reset(&encoded);
    command_encode(&(struct command){.kind = COMMAND_SEND_MESSAGE,
                                     .channel_id = RAW("c"),
                                     .file_ids = RAW(ID)},
                   &encoded);
    assert_true(
        bytes_equal(buf_bytes(&encoded), RAW("\x07\x02" TIME "\x01\0\0\x80"
                                             "c\0\0\0\0" TIME "\x02\0\0\0\x23\x01" ID NO_GUARD)));
    buf_finish(&value);
    buf_finish(&encoded);
}

/* ---- open uploads ---- */

static struct upload open_upload(struct fixture *f, uint64_t size)
{
    struct upload upload = upload_of("ann", 1, size);
    struct buf encoded = {0};
    struct command finalize;
    finalize_encode_command(COMMAND_SAFE_FORMAT, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &finalize), 0);
    DONE(f, finalize);
    buf_finish(&encoded);
    upload.resumption = 1;
    assert_int_equal(step(f, &upload, FILE_BEGIN, size, 0), COMMAND_OK);
    return upload;
}

static void test_an_open_upload_takes_bytes_in_order_from_its_newest_request(void **state)
{
    struct fixture *f = *state;
    const struct upload older = open_upload(f, FILE_CHUNK_BYTES + 5);
    struct upload newer = older;
    newer.resumption = 2;
    assert_usage(f, 1, 0);
    assert_int_equal(step(f, &older, FILE_WRITE, 10, 10), COMMAND_WRONG_OFFSET);
    assert_int_equal(step(f, &older, FILE_WRITE, 0, 10), COMMAND_OK);
    assert_int_equal(step(f, &newer, FILE_WRITE, 0, 0), COMMAND_WRONG_OFFSET);
    assert_int_equal(step(f, &older, FILE_WRITE, 0, 10), COMMAND_OK); /* a repetition */
    assert_int_equal(step(f, &newer, FILE_WRITE, 10, 0), COMMAND_OK);
    assert_int_equal(step(f, &older, FILE_WRITE, 10, 10), COMMAND_UPLOAD_TAKEN_OVER);
    assert_int_equal(step(f, &newer, FILE_WRITE, 10, FILE_CHUNK_BYTES - 9), COMMAND_REFUSED);
    assert_int_equal(step(f, &newer, FILE_FINISH, 10, 0), COMMAND_UPLOAD_LOST);
    assert_usage(f, 1, 10);
    assert_int_equal(step(f, &newer, FILE_WRITE, 10, FILE_CHUNK_BYTES - 10), COMMAND_OK);
    assert_int_equal(step(f, &newer, FILE_WRITE, FILE_CHUNK_BYTES, 6), COMMAND_REFUSED);
    assert_int_equal(apply(f, attaching(&newer)).outcome, COMMAND_FILE_NOT_FOUND);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(step(f, &newer, FILE_WRITE, FILE_CHUNK_BYTES, 5), COMMAND_OK);
    }
    assert_int_equal(step(f, &older, FILE_WRITE, FILE_CHUNK_BYTES, 5), COMMAND_UPLOAD_TAKEN_OVER);
    assert_int_equal(count_records(f, "fo"), 0);
    DONE(f, attaching(&newer));
}

static void test_an_open_upload_expires_a_day_after_its_last_command(void **state)
{
    struct fixture *f = *state;
    const int64_t day_ms = INT64_C(24) * 3600 * 1000;
    struct upload upload = open_upload(f, 100);
    upload.now_ms += day_ms - 1;
    assert_int_equal(sweep(f, upload.now_ms), 0);
    assert_int_equal(step(f, &upload, FILE_WRITE, 0, 10), COMMAND_OK);
    assert_int_equal(sweep(f, upload.now_ms + day_ms - 1), 0);
    assert_int_equal(sweep(f, upload.now_ms + day_ms), 1);
    assert_nothing_left(f);
}

#define WITH_CHAT(test) cmocka_unit_test_setup_teardown(test, open_chat, close_chat)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_CHAT(test_a_file_is_stored_whole_and_counts_in_its_channel),
        WITH_CHAT(test_a_file_with_a_gap_is_never_complete),
        WITH_CHAT(test_only_the_uploader_attaches_once_in_its_channel),
        WITH_CHAT(test_an_upload_without_a_channel_gets_that_of_its_message),
        WITH_CHAT(test_a_refused_batch_attaches_nothing),
        WITH_CHAT(test_only_members_upload_to_a_private_channel),
        WITH_CHAT(test_the_quota_holds_for_known_and_unknown_sizes),
        WITH_CHAT(test_a_caller_has_twenty_unattached_files),
        WITH_CHAT(test_uploads_expire_by_log_time),
        WITH_CHAT(test_an_open_upload_takes_bytes_in_order_from_its_newest_request),
        WITH_CHAT(test_an_open_upload_expires_a_day_after_its_last_command),
        WITH_CHAT(test_apply_sweeps_no_file_that_is_needed),
        WITH_CHAT(test_a_deleted_file_frees_its_quota_at_once_and_its_space_in_steps),
        WITH_CHAT(test_files_go_with_trimmed_messages_and_deleted_channels),
        WITH_CHAT(test_chunks_beside_messages_are_flushed_early),
        WITH_CHAT(test_an_object_is_listed_until_it_is_deleted),
        WITH_CHAT(test_an_old_object_is_deleted_only_once),
        WITH_CHAT(test_only_a_token_of_another_cluster_ends_the_ownership),
        WITH_CHAT(test_an_abandoned_object_stays_listed_and_never_comes_back),
        WITH_CHAT(test_no_file_is_completed_in_a_bucket_that_the_cluster_has_left),
        WITH_CHAT(test_kept_objects_stop_only_their_owner_until_they_are_deleted),
        cmocka_unit_test(test_kept_objects_are_limited_by_count_and_without_logins_by_the_quota),
        WITH_CHAT(test_a_file_always_has_one_whole_copy_while_it_moves),
        cmocka_unit_test(test_names_have_no_control_characters),
        cmocka_unit_test(test_the_bytes_of_format_7),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
