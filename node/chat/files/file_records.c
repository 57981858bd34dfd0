/* The records of files, in the store and in S3. */
#include "base/cluster.h"
#include "chat/files/bucket.h"
#include "chat/messages/message_checks.h"
#include "chat/records/checker.h"
#include "chat/records/checking.h"
#include "store/store.h"

#define KEY_FILE KEY_ID("id", FILE_ID_BYTES)
#define FILE_ON_ERASURE POLICY_CHANGED("removed if no message has it, or with its message")
#define OBJECT_IS_KEPT POLICY_KEPT("it goes once the object is deleted from S3")

static const struct record_field file_fields[] = {
    RECORD_NUMBER(file, state),
    RECORD_FIELD(file, owner, ACCOUNT_KEY_BYTES, MEANS_SUBJECT_KEY),
    RECORD_INTERNAL(file, uploader, ACCOUNT_KEY_BYTES),
    RECORD_FIELD(file, channel_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_FIELD(file, life, 0, MEANS_LIFE),
    RECORD_NUMBER(file, sequence),
    RECORD_NUMBER(file, size_bytes),
    RECORD_INTERNAL(file, stored_bytes, 0),
    RECORD_INTERNAL(file, chunk_count, 0),
    RECORD_INTERNAL(file, changed_ms, 0),
    RECORD_FIELD(file, name, FILE_TEXT_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(file, content_type, FILE_TEXT_BYTES_MAX, MEANS_TEXT),
    RECORD_BYTES(file, sha256, FILE_HASH_BYTES),
    RECORD_INTERNAL(file, tag, FILE_TAG_BYTES),
    RECORD_NUMBER(file, is_in_bucket),
    RECORD_INTERNAL(file, put_ms, 0),
    RECORD_INTERNAL(file, resumption, 0),
    RECORD_INTERNAL(file, length_bytes, 0),
    RECORD_INTERNAL(file, ordinal, 0),
    RECORD_INTERNAL(file, is_spooled, 0),
    RECORD_INTERNAL(file, is_of_end_user, 0),
    RECORD_INTERNAL(file, duration_ms, 0),
};

static bool is_file(const void *value)
{
    const struct file *file = value;
    const bool is_plain = file->tag.size == 0 && file->is_in_bucket == 0 && file->put_ms == 0;
    const bool has_hash =
        file->state >= FILE_UNATTACHED || (file_is_open(file) && file->stored_bytes > 0);
    return (is_plain || file->tag.size == FILE_TAG_BYTES) && file->state >= FILE_DISCARDED &&
           file->state <= FILE_PRESERVED &&
           (file->state != FILE_HELD || file->owner.size == ACCOUNT_KEY_BYTES) &&
           file->size_bytes <= FILE_BYTES_MAX && file->length_bytes <= FILE_BYTES_MAX &&
           (!file_is_open(file) || file->uploader.size == ACCOUNT_KEY_BYTES) &&
           (!has_hash || file->sha256.size == FILE_HASH_BYTES);
}

static void drop_file(struct checker *checker, const struct record *record, const struct file *file,
                      uint64_t found)
{
    const struct record_key chunk = RECORD_KEY(file_chunk_record, record->parts.id.data, found);
    checker_report_file(checker, record->parts.id.data, file,
                        found < file->chunk_count ? record_key_bytes(&chunk) : (struct bytes){0},
                        file->state == FILE_ATTACHED ? "left out; its message stays" : "left out");
    checker_require(checker, record->key, (struct bytes){0});
}

/* A file in S3 needs only its checksums, and keeps the chunks before a lost one. */
static void reconcile_file(struct checker *checker, const struct record *record, struct file file)
{
    const uint8_t *id = record->parts.id.data;
    uint64_t found = 0;
    while (found < file.chunk_count &&
           checker_has(checker, RECORD_KEY(file_chunk_record, id, found))) {
        found++;
    }
    const bool is_readable =
        file.is_in_bucket == 0
            ? found == file.chunk_count
            : file.size_bytes == 0 || checker_has(checker, RECORD_KEY(file_sums_record, id));
    if (!is_readable) {
        drop_file(checker, record, &file, found);
    } else if (found < file.chunk_count) {
        file.chunk_count = found;
        CHECKER_REQUIRE(checker, &file, file_record, id);
    }
}

/* A message has the name, size and hash of each of its files, which a gap may have taken. */
static void rebuild(struct checker *checker, const struct checked_channel *channel,
                    const struct message *message, const struct message_file *listed)
{
    uint8_t owner[ACCOUNT_KEY_BYTES];
    account_subject_key(message_author_id(message), owner);
    const struct file file = {
        .state = FILE_ATTACHED,
        .owner = {owner, sizeof(owner)},
        .uploader = {owner, sizeof(owner)},
        .channel_id = channel->id,
        .life = channel->life,
        .sequence = message->sequence,
        .size_bytes = listed->size_bytes,
        .stored_bytes = listed->size_bytes,
        .chunk_count = ((uint64_t)listed->size_bytes + FILE_CHUNK_BYTES - 1) / FILE_CHUNK_BYTES,
        .changed_ms = (uint64_t)message->timestamp_ms,
        .name = listed->name,
        .content_type = listed->content_type,
        .sha256 = {listed->sha256, FILE_HASH_BYTES},
        .duration_ms = listed->duration_ms,
    };
    /* The index has no such entry if the file was deleted. The next pass checks the chunks. */
    const struct record_key entry = file_key_in_index(listed->id, &file);
    if (checker_has(checker, entry) || checker_is_in_gap(checker, entry)) {
        CHECKER_REQUIRE(checker, &file, file_record, listed->id);
    }
}

static void look_at_message(struct checker *checker, const struct checked_channel *channel,
                            const struct message *message)
{
    struct bytes list = message_files(message);
    for (struct message_file listed; message_files_next(&list, &listed);) {
        struct file file;
        if (checker_may_have_lost(checker, RECORD_KEY(file_record, listed.id))) {
            rebuild(checker, channel, message, &listed);
        } else if (CHECKER_FIND(checker, &file, file_record, listed.id) &&
                   file.state == FILE_ATTACHED && checker_channel(checker, file.life) == NULL) {
            file.life = channel->life; /* the channel was rebuilt under another one */
            file.channel_id = channel->id;
            CHECKER_REQUIRE(checker, &file, file_record, listed.id);
        }
    }
}

static void report_if_unlisted(struct checker *checker, const struct record *record)
{
    struct file file;
    CHECKER_DECODE(file_record, record, &file);
    const struct checked_channel *channel = checker_channel(checker, file.life);
    struct message *message = channel != NULL && file.state == FILE_ATTACHED
                                  ? checker_message(checker, channel, file.sequence)
                                  : NULL;
    if (message != NULL && message->is_deleted) {
        checker_report_file(checker, record->parts.id.data, &file, (struct bytes){0},
                            "its message is lost, so only its id leads to it");
    }
    message_unref(message);
}

static void compare_with_messages(struct checker *checker)
{
    messages_check_each(checker, look_at_message);
    CHECKER_EACH (checker, record, file_record) {
        report_if_unlisted(checker, record);
    }
}

/* A repair waits for the log, which may still attach a broken file: a message with an unknown one
 * would be rejected. */
static void reconcile_files(struct checker *checker)
{
    if (checker_mode(checker) == CHECKER_REPAIRS) {
        if (checker_options_of(checker)->gaps != NULL) {
            compare_with_messages(checker);
        }
        return;
    }
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        if (file.state >= FILE_UNATTACHED || file_is_open(&file)) {
            reconcile_file(checker, record, file);
        }
    }
}

static bool is_obsolete(struct checker *checker, const struct record *record)
{
    struct file file;
    CHECKER_DECODE(file_record, record, &file);
    const struct checked_channel *channel = checker_channel(checker, file.life);
    if (file.state == FILE_DISCARDED || (channel == NULL && !file_is_unbound(&file))) {
        return true;
    }
    if (file.state == FILE_ATTACHED) {
        return channel == NULL || file.sequence <= channel->trimmed_sequence;
    }
    return file.state != FILE_PRESERVED &&
           checker_is_erased(checker, MEANS_SUBJECT_KEY, file.owner);
}

const struct record_type file_record = {
    .name = "file",
    .format = 7,
    .key = {KEY_TAG("ff"), KEY_FILE},
    .value = {VALUE_STRUCT(file, file_fields), .optional_count = 9, .later_count = 6,
              .latest_counts = {2, 1}, .is_valid = is_file},
    .on_export = EXPORTED,
    .if_lost = "left out; its message stays, and so does an object in S3",
    .reconcile = reconcile_files,
    .has_spare = true,
    .if_gap = "rebuilt from its message; an upload without one is left out",
    .on_erasure = FILE_ON_ERASURE,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = is_obsolete,
};

static bool is_stray_chunk(struct checker *checker, const struct record *record)
{
    struct file file;
    return !CHECKER_FIND(checker, &file, file_record, record->parts.id.data) ||
           record->parts.number >= file.chunk_count;
}

const struct record_type file_chunk_record = {
    .name = "file chunk",
    .format = 7,
    .key = {KEY_TAG("fc"), KEY_FILE, KEY_NUMBER("number", 4)},
    .value = {VALUE_BYTES("data", MEANS_BYTES, FILE_CHUNK_BYTES)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out with the file, unless that is in S3; its message stays",
    .if_gap = "",
    .on_erasure = FILE_ON_ERASURE,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = is_stray_chunk,
};

struct record_key file_key_of_chunks(void)
{
    return RECORD_PREFIX(file_chunk_record);
}

struct record_key file_key_in_index(const uint8_t id[FILE_ID_BYTES], const struct file *file)
{
    const bool is_attached = file->state == FILE_ATTACHED;
    return RECORD_KEY(file_index_record, file->state, is_attached ? file->life : 0,
                      is_attached ? file->sequence : 0, id);
}

static void derive_index(struct checker *checker)
{
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        checker_expect(checker, file_key_in_index(record->parts.id.data, &file), CHECKER_MARK);
    }
}

const struct record_type file_index_record = {
    .name = "file index",
    .format = 7,
    .key = {KEY_TAG("fi"), KEY_NUMBER("state", 1), KEY_LIFE, KEY_SEQUENCE, KEY_FILE},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_index,
    .on_erasure = FILE_ON_ERASURE,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void derive_upload_counts(struct checker *checker)
{
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        if (file.state == FILE_UNATTACHED) {
            checker_expect_number(checker, RECORD_KEY(upload_count_record, file.uploader), 1);
        }
    }
}

const struct record_type upload_count_record = {
    .name = "upload count",
    .format = 7,
    .key = {KEY_TAG("fu"), KEY_SUBJECT},
    .value = {VALUE_NUMBER("count", 1)},
    .on_export = NOT_EXPORTED,
    .derive = derive_upload_counts,
    .merge = record_merge_sum,
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_CHANGED("it follows the files and hooks that it counts"),
    .on_restore = RESTORE_KEEPS,
};

static void derive_open_uploads(struct checker *checker)
{
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        if (file_is_open(&file)) {
            checker_expect(
                checker,
                RECORD_KEY(open_upload_record, file.uploader, file.ordinal, record->parts.id.data),
                CHECKER_MARK);
        }
    }
}

const struct record_type open_upload_record = {
    .name = "open upload",
    .format = 13,
    .key = {KEY_TAG("fo"), KEY_SUBJECT, KEY_NUMBER("ordinal", 8), KEY_FILE},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_open_uploads,
    .on_erasure = FILE_ON_ERASURE,
    .on_channel_deletion = POLICY_CHANGED("it goes with its file"),
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field usage_fields[] = {
    RECORD_NUMBER(file_usage, count),
    RECORD_NUMBER(file_usage, bytes),
    RECORD_NUMBER(file_usage, end_user_bytes),
};

/* It stays after the last file. */
static void derive_usage(struct checker *checker)
{
    struct file_usage usage = {0};
    bool exists = checker_has_any(checker, &file_usage_record);
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        usage.count += file.state > FILE_DISCARDED;
        usage.bytes += file.size_bytes;
        usage.end_user_bytes += file_end_user_bytes(&file);
        exists = true;
    }
    if (exists) {
        CHECKER_EXPECT(checker, &usage, file_usage_record);
    }
}

const struct record_type file_usage_record = {
    .name = "file usage",
    .format = 7,
    .key = {KEY_TAG("fq")},
    .value = {VALUE_STRUCT(file_usage, usage_fields), .optional_count = 1},
    .on_export = NOT_EXPORTED,
    .derive = derive_usage,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* ---- S3 ---- */

static const struct record_field bucket_fields[] = {
    RECORD_FIELD(file_bucket, name, FILE_BUCKET_BYTES_MAX, MEANS_TEXT),
    RECORD_BYTES(file_bucket, owner, CLUSTER_ID_BYTES),
    RECORD_NUMBER(file_bucket, object_count),
    RECORD_NUMBER(file_bucket, waiting_count),
    RECORD_NUMBER(file_bucket, file_count),
    RECORD_NUMBER(file_bucket, bytes),
    RECORD_BYTES(file_bucket, tokens, (size_t)FILE_TOKENS_MAX *FILE_TAG_BYTES),
    RECORD_NUMBER(file_bucket, marked_ms),
    RECORD_NUMBER(file_bucket, mark_interval_ms),
};

static void reconcile_bucket(struct checker *checker)
{
    struct file_bucket bucket;
    const bool exists = CHECKER_FIND(checker, &bucket, bucket_record);
    bucket.object_count = 0;
    bucket.waiting_count = 0;
    bucket.file_count = 0;
    bucket.bytes = 0;
    CHECKER_EACH (checker, record, file_record) {
        struct file file;
        CHECKER_DECODE(file_record, record, &file);
        file_bucket_count(&bucket, &file, 1);
    }
    CHECKER_EACH (checker, record, removed_object_record) {
        struct removed_object removed;
        CHECKER_DECODE(removed_object_record, record, &removed);
        bucket.object_count++;
        bucket.waiting_count += removed.deleted_ms == 0;
    }
    if (exists || bucket.object_count > 0) {
        CHECKER_REQUIRE(checker, &bucket, bucket_record);
    }
}

const struct record_type bucket_record = {
    .name = "bucket",
    .format = 10,
    .key = {KEY_TAG("fb")},
    .value = {VALUE_STRUCT(file_bucket, bucket_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "its name and owner are left out; run raftogramctl file own",
    .reconcile = reconcile_bucket,
    .if_gap = "",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static bool lacks_file(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(file_record, record->parts.id.data));
}

const struct record_type file_sums_record = {
    .name = "checksums of file",
    .format = 10,
    .key = {KEY_TAG("fs"), KEY_FILE},
    .value = {VALUE_LIST("sums", MEANS_NUMBERS, FILE_SUM_BYTES,
                         FILE_BYTES_MAX / FILE_CHUNK_BYTES + 1)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out with the file; its object stays in S3",
    .has_spare = true,
    .on_erasure = FILE_ON_ERASURE,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = lacks_file,
};

static const struct record_field removed_fields[] = {
    RECORD_NUMBER(removed_object, removed_ms),
    RECORD_NUMBER(removed_object, deleted_ms),
    RECORD_NUMBER(removed_object, is_complete),
    RECORD_FIELD(removed_object, owner, ACCOUNT_KEY_BYTES, MEANS_SUBJECT_KEY),
    RECORD_NUMBER(removed_object, size_bytes),
};

const struct record_type removed_object_record = {
    .name = "removed object",
    .format = 10,
    .key = {KEY_TAG("fd"), KEY_ID("object", FILE_OBJECT_BYTES)},
    .value = {VALUE_STRUCT(removed_object, removed_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; delete it from S3 by hand",
    .on_erasure = OBJECT_IS_KEPT,
    .on_channel_deletion = OBJECT_IS_KEPT,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field kept_fields[] = {
    RECORD_NUMBER(kept_objects, count),
    RECORD_NUMBER(kept_objects, bytes),
    RECORD_NUMBER(kept_objects, removed_ms),
};

/* The stored time can be that of an object that has been deleted since. */
static void derive_kept_objects(struct checker *checker)
{
    CHECKER_EACH (checker, record, removed_object_record) {
        struct removed_object removed;
        struct kept_objects stored;
        CHECKER_DECODE(removed_object_record, record, &removed);
        if (removed.owner.size > 0) {
            (void)CHECKER_FIND(checker, &stored, kept_objects_record, removed.owner);
            struct kept_objects one = {.removed_ms = stored.removed_ms};
            kept_objects_count(&one, &removed, 1);
            CHECKER_EXPECT(checker, &one, kept_objects_record, removed.owner);
        }
    }
}

static void merge_kept_objects(const struct record_type *type, struct buf *total,
                               struct bytes value)
{
    struct kept_objects sum;
    struct kept_objects one;
    (void)type;
    (void)RECORD_DECODE(kept_objects_record, buf_bytes(total), &sum);
    (void)RECORD_DECODE(kept_objects_record, value, &one);
    const struct removed_object removed = {.removed_ms = one.removed_ms, .size_bytes = one.bytes};
    kept_objects_count(&sum, &removed, 1);
    buf_reset(total);
    RECORD_ENCODE(kept_objects_record, &sum, total);
}

const struct record_type kept_objects_record = {
    .name = "kept objects",
    .format = 10,
    .key = {KEY_TAG("fk"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(kept_objects, kept_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_kept_objects,
    .merge = merge_kept_objects,
    .on_erasure = OBJECT_IS_KEPT,
    .on_channel_deletion = OBJECT_IS_KEPT,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const file_records[] = {
    &file_record,
    &file_chunk_record,
    &file_index_record,
    &upload_count_record,
    &file_usage_record,
    &bucket_record,
    &file_sums_record,
    &removed_object_record,
    &kept_objects_record,
    &open_upload_record,
    NULL,
};
