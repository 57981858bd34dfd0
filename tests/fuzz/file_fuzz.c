/* A series of commands about files, applied by two replicas. The usage must be the sum of the
 * files, a complete file must be readable, and nothing else may be stored. A holding must be the
 * sum of its files once a recount has named them all.
 *
 * An entry takes 4 bytes, which choose from small sets so that entries meet. Unlike the simulator's
 * clients, it may send chunks and sizes that contradict each other. */
#include "base/check.h"
#include "base/errors.h"
#include "chat/accounts/share_queries.h"
#include "chat/files/file_queries.h"
#include "input.h"
#include "replicas.h"

#define FILES 4
#define QUOTA_BYTES (4 * FILE_CHUNK_BYTES)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint8_t ids[FILES][FILE_ID_BYTES] = {{1}, {2}, {3}, {4}};
static const uint8_t zeros[FILE_CHUNK_BYTES];
static const char *const channels[] = {"a", "b"};
static const uint32_t sizes[] = {
    0, 1, FILE_CHUNK_BYTES, FILE_CHUNK_BYTES + 1, 2 * FILE_CHUNK_BYTES, FILE_BYTES_MAX};
static const uint32_t chunk_sizes[] = {0, 1, FILE_CHUNK_BYTES, FILE_CHUNK_BYTES - 1};
static const int64_t pauses_ms[] = {0, 1, FILE_SILENT_MS, FILE_UNATTACHED_MS};
/* The first five are the operations of a FILE. */
static const enum command_kind kinds[] = {
    COMMAND_FILE,           COMMAND_FILE,          COMMAND_FILE,           COMMAND_FILE,
    COMMAND_FILE,           COMMAND_SEND_MESSAGE,  COMMAND_SEND_MESSAGES,  COMMAND_CREATE_CHANNEL,
    COMMAND_UPDATE_CHANNEL, COMMAND_PURGE_CHANNEL, COMMAND_DELETE_CHANNEL, COMMAND_SHARES};

static void encode_change(struct command *command, uint8_t what, struct bytes files, uint8_t detail,
                          struct buf *out)
{
    struct buf value = {0};
    struct file_change change = {
        .quota_bytes = QUOTA_BYTES,
        .operation = FILE_BEGIN + what % 16 % (sizeof(kinds) / sizeof(kinds[0])),
        .ids = files,
        .number = PICK(sizes, detail),
        .uploader = {command->guard.subject, ACCOUNT_KEY_BYTES},
        .name = bytes_of_text("name"),
        .content_type = bytes_of_text("type"),
        .sha256 = {zeros, FILE_HASH_BYTES},
    };
    if (change.operation == FILE_WRITE) {
        change.number = detail % 4;
        command->payload = (struct bytes){zeros, PICK(chunk_sizes, detail / 4)};
    }
    file_change_encode(&change, &value);
    command->value = buf_bytes(&value);
    command_encode(command, out);
    buf_finish(&value);
}

/* Unlike a real recount, one step names all files, so that its result is known. */
static void encode_shares(struct command *command, struct bytes files, uint8_t detail,
                          struct buf *out)
{
    static const enum share_operation operations[] = {SHARE_BEGIN_RECOUNT, SHARE_COUNT_FILES,
                                                      SHARE_DELETE_FILES};
    struct buf value = {0};
    struct share_change change = {.operation = PICK(operations, detail), .ids = files};
    if (change.operation == SHARE_COUNT_FILES) {
        change.ids = (struct bytes){ids, sizeof(ids)};
    }
    share_change_encode(&change, &value);
    command->value = buf_bytes(&value);
    command_encode(command, out);
    buf_finish(&value);
}

static void encode_messages(struct command *message, uint8_t detail, struct buf *out)
{
    struct command_batch batch;
    message->client_message_id = bytes_of_text(detail >= 128 ? "id" : "");
    if (message->kind == COMMAND_SEND_MESSAGE) {
        message->message_kind = detail % 4;
        message->target_sequence = detail / 4 % 8;
        message->file_ids.size *= message->message_kind != MESSAGE_DELETE;
        command_encode(message, out);
        return;
    }
    message->kind = COMMAND_SEND_MESSAGE;
    command_batch_begin(&batch, out);
    command_batch_add(&batch, message);
    message->file_ids = (struct bytes){PICK(ids, detail), FILE_ID_BYTES};
    command_batch_add(&batch, message);
    command_batch_end(&batch, &message->guard);
}

static void take_entry(struct input *input, int64_t *now_ms, struct buf *out)
{
    uint8_t what = take_u8(input);
    uint8_t which = take_u8(input);
    uint8_t who = take_u8(input);
    uint8_t detail = take_u8(input);
    size_t first = which % FILES;
    const struct bytes files = {(const uint8_t *)ids + first * FILE_ID_BYTES,
                                (1 + which / FILES % (FILES - first)) * FILE_ID_BYTES};
    *now_ms += PICK(pauses_ms, who / 2);
    struct command command = {
        .kind = PICK(kinds, what % 16),
        .timestamp_ms = *now_ms,
        .channel_id = bytes_of_text(PICK(channels, what / 16)),
        .guard.subject = {who % 2},
    };
    if (command.kind == COMMAND_FILE) {
        command.share = who >= 128 ? QUOTA_BYTES / 2 : 0;
        encode_change(&command, what, files, detail, out);
    } else if (command.kind == COMMAND_SHARES) {
        encode_shares(&command, files, detail, out);
    } else if (command.kind == COMMAND_SEND_MESSAGE || command.kind == COMMAND_SEND_MESSAGES) {
        command.file_ids = files;
        encode_messages(&command, detail, out);
    } else {
        command.sequence = detail % 8;
        command.has_retention = detail >= 32;
        command.retention.max_messages = detail / 32;
        command_encode(&command, out);
    }
}

static int count_record(void *context, struct bytes key, struct bytes value)
{
    (void)key;
    (void)value;
    ++*(size_t *)context;
    return 0;
}

static size_t count_records(struct chat *chat, struct bytes prefix)
{
    size_t count = 0;
    CHECK(chat_walk_values(chat, (struct bytes){0}, prefix, ENTRIES_MAX, count_record, &count) ==
          0);
    return count;
}

static void check_file(struct chat *chat, const uint8_t *id, struct file_usage *sum, size_t *count)
{
    struct buf memory = {0};
    struct buf contents = {0};
    struct file file = {0};
    int rc = chat_find_file(chat, id, &memory, &file);
    CHECK(rc == 0 || rc == ERR_NOT_FOUND);
    struct record_key chunks = RECORD_KEY(file_chunk_record, id, 0);
    chunks.size -= sizeof(uint32_t);
    CHECK(count_records(chat, record_key_bytes(&chunks)) <= file.chunk_count);
    for (uint64_t i = 0; file.state >= FILE_UNATTACHED && contents.size < file.size_bytes; i++) {
        CHECK(chat_read_file_chunk(chat, id, &file, i, &contents) == 0);
    }
    *count += rc == 0;
    sum->count += file.state > FILE_DISCARDED;
    sum->bytes += file.size_bytes;
    buf_finish(&contents);
    buf_finish(&memory);
}

static void check_files(struct chat *chat)
{
    struct file_usage sum = {0};
    struct file_usage usage;
    size_t count = 0;
    for (size_t i = 0; i < FILES; i++) {
        check_file(chat, ids[i], &sum, &count);
    }
    CHECK(chat_get_file_usage(chat, &usage) == 0);
    CHECK(usage.count == sum.count && usage.bytes == sum.bytes && usage.bytes <= QUOTA_BYTES);
    struct record_key index = RECORD_PREFIX(file_index_record, FILE_ATTACHED);
    index.size--;
    CHECK(count_records(chat, record_key_bytes(&index)) == count);
}

static bool is_counting(struct chat *chat, struct bytes entry)
{
    const struct record_key recount = RECORD_KEY(recount_record);
    struct command command;
    struct share_change change;
    struct buf value = {0};
    bool has_begun = chat_get_value(chat, record_key_bytes(&recount), &value) == 0;
    buf_finish(&value);
    return has_begun && command_decode(entry, &command) == 0 && command.kind == COMMAND_SHARES &&
           share_change_decode(command.value, &change) == 0 &&
           change.operation == SHARE_COUNT_FILES;
}

static void check_holdings(struct chat *chat)
{
    struct buf list = {0};
    struct file_usage usage;
    CHECK(chat_get_file_usage(chat, &usage) == 0);
    CHECK(chat_list_file_holders(chat, &list) == 0);
    const struct held_files *held = (const void *)list.data;
    for (size_t i = 0; i < list.size / sizeof(*held); i++) {
        const struct record_key items =
            RECORD_PREFIX(held_item_record, held[i].share.kind, held[i].share.holder);
        CHECK(count_records(chat, record_key_bytes(&items)) == held[i].holding.count);
        usage.count -= held[i].holding.count;
        usage.bytes -= held[i].holding.bytes;
    }
    CHECK(usage.count == 0 && usage.bytes == 0);
    buf_finish(&list);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    int64_t now_ms = 1;
    bool is_counted = false;
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        take_entry(&input, &now_ms, &replicas.entry);
        replicas_apply(&replicas, index);
        check_files(replicas.chats[0]);
        check_files(replicas.chats[1]);
        is_counted = is_counted || is_counting(replicas.chats[0], buf_bytes(&replicas.entry));
        if (is_counted) {
            check_holdings(replicas.chats[0]);
        }
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
