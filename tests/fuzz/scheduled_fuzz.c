/* Scheduled messages with their files, channels and authors, applied by two replicas. One of them
 * forgets its caches after each entry.
 *
 * An entry takes 2 bytes, which choose from small sets so that entries meet. A raw one is followed
 * by its value. Each entry is a minute after the one before, and from the 32nd on half a day. */
#include "chat/accounts/account_command.h"
#include "chat/files/file.h"
#include "chat/people/erasure.h"
#include "chat/scheduled/scheduled.h"
#include "input.h"
#include "replicas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum step { CHANNEL, ACCOUNT, UPLOAD, SCHEDULE, REPLACE, CANCEL, SEND, RAW, STEPS };

#define MINUTE_MS 60000

static const char *const ids[] = {"ann", "bob"};
static const char *const channels[] = {"room", "hall", ""};
static const uint8_t files[4][FILE_ID_BYTES] = {{1}, {2}, {3}, {4}};

/* One entry's choices. */
struct draw {
    enum step step;
    uint64_t index;
    struct bytes id;
    struct bytes subject;
    struct bytes channel_id;
    uint8_t how;
    struct buf *value;
};

static uint64_t time_of(uint64_t index)
{
    return index * (index < ENTRIES_MAX / 2 ? MINUTE_MS : SCHEDULED_DAY_MS / 2);
}

static struct command change_account(const struct draw *draw)
{
    if (draw->how % 4 == 3) {
        erasure_change_encode(
            &(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = draw->id}, draw->value);
        return (struct command){.kind = COMMAND_ERASURE, .value = buf_bytes(draw->value)};
    }
    const struct account_change change = {
        .operation = draw->how % 4 == 0 ? ACCOUNT_CREATE_BOT : ACCOUNT_SET_DISABLED,
        .options = draw->how % 4 == 1 ? ACCOUNT_WITH_DISABLED : 0,
        .user_id = draw->id,
    };
    account_change_encode(&change, draw->value);
    return (struct command){.kind = COMMAND_ACCOUNT, .payload = buf_bytes(draw->value)};
}

static struct command upload(const struct draw *draw)
{
    static const uint8_t hash[FILE_HASH_BYTES];
    static const uint8_t operations[] = {FILE_BEGIN, FILE_FINISH, FILE_ABORT, FILE_SWEEP};
    file_change_encode(&(struct file_change){.quota_bytes = 1,
                                             .operation = PICK(operations, draw->how / 4),
                                             .ids = {PICK(files, draw->how), FILE_ID_BYTES},
                                             .uploader = draw->subject,
                                             .name = bytes_of_text("f"),
                                             .content_type = bytes_of_text("a/b"),
                                             .sha256 = {hash, sizeof(hash)}},
                       draw->value);
    return (struct command){
        .kind = COMMAND_FILE, .channel_id = draw->channel_id, .value = buf_bytes(draw->value)};
}

static struct command schedule(const struct draw *draw)
{
    const bool repeats = (draw->how & 32) != 0;
    const struct scheduled_change change = {
        .removed_id = draw->step == SCHEDULE ? 0 : draw->index - 1 - draw->how / 64,
        .added = {.user_id = draw->step == CANCEL ? (struct bytes){0} : draw->id,
                  .send_ms = time_of(draw->index + 2),
                  .weekdays = repeats && draw->how % 2 == 0 ? 127 : 0,
                  .day_of_month = repeats && draw->how % 2 == 1 ? 31 : 0,
                  .time_zone = bytes_of_text(repeats ? "UTC" : ""),
                  .channel_id = draw->channel_id,
                  .file_ids = {PICK(files, draw->how), (draw->how & 4) != 0 ? FILE_ID_BYTES : 0},
                  .client_message_id = {"id", draw->how / 8 % 2},
                  .target_sequence = draw->how / 16 % 2,
                  .thread = draw->how / 16 % 2,
                  .mentions = {"\3bob", sizeof("\3bob")}},
    };
    scheduled_change_encode(&change, draw->value);
    return (struct command){.kind = COMMAND_SCHEDULED, .value = buf_bytes(draw->value)};
}

static struct command send_all(const struct draw *draw)
{
    const uint64_t nexts[] = {time_of(draw->index) + SCHEDULED_DAY_MS, time_of(draw->index), 0,
                              UINT64_MAX};
    for (uint64_t id = 1; id < draw->index; id++) {
        due_list_add(draw->value,
                     &(struct due_item){draw->subject, id, draw->index - 1 - draw->how % 2,
                                        .claims.is_forbidden = id % 8 == draw->how / 16,
                                        .next_ms = PICK(nexts, draw->how / 2)});
    }
    return (struct command){.kind = COMMAND_SEND_DUE, .value = buf_bytes(draw->value)};
}

static struct command make_command(const struct draw *draw, struct input *input)
{
    switch (draw->step) {
    case CHANNEL:
        return (struct command){.kind = draw->how % 4 != 3 ? COMMAND_CREATE_CHANNEL
                                                           : COMMAND_DELETE_CHANNEL,
                                .channel_id = draw->channel_id};
    case ACCOUNT:
        if (draw->how >= 128) {
            return (struct command){.kind = COMMAND_FINALIZE_14, .value = {"\16", 1}};
        }
        return change_account(draw);
    case UPLOAD:
        return upload(draw);
    case SEND:
        return send_all(draw);
    case RAW:
        return (struct command){.kind = draw->how % 2 == 0 ? COMMAND_SCHEDULED : COMMAND_SEND_DUE,
                                .value = take_bytes(input, draw->how / 2)};
    default:
        return schedule(draw);
    }
}

static void encode_entry(struct input *input, uint64_t index, struct buf *out)
{
    const uint8_t what = take_u8(input);
    struct command_guard guard = {0};
    struct buf value = {0};
    const struct draw draw = {.step = (enum step)(what % STEPS),
                              .index = index,
                              .id = bytes_of_text(PICK(ids, what / STEPS)),
                              .subject = {guard.subject, sizeof(guard.subject)},
                              .channel_id = bytes_of_text(PICK(channels, what / STEPS / 2)),
                              .how = take_u8(input),
                              .value = &value};
    account_subject_key(draw.id, guard.subject);
    struct command command = make_command(&draw, input);
    command.timestamp_ms = (int64_t)time_of(index);
    command.guard = draw.step >= UPLOAD ? guard : command.guard;
    command_encode(&command, out);
    buf_finish(&value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        encode_entry(&input, index, &replicas.entry);
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
