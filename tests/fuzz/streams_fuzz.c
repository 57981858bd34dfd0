/* Streams and assistants' threads, applied by two replicas. Each piece's bytes are also read as
 * chunks, and whatever they are, they must give a valid final EDIT.
 *
 * An entry is its step, a sequence, a size, and so many bytes. */
#include "chat/accounts/account_command.h"
#include "chat/assistants/assistant.h"
#include "input.h"
#include "replicas.h"
#include "services/streams/final_edit.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum step { APPEND, STOP, SWEEP, START, EDIT, DELETE, TITLE, RAW_STREAM, RAW_ASSISTANT, STEPS };

static void encode_change(enum step step, uint8_t number, struct bytes data, struct buf *out)
{
    struct stream_change change = {
        .operation = step,
        .channel_id = bytes_of_text("room"),
        .life = 1,
        .sequence = number % 4,
        .client_id = {data.data, data.size == STREAM_ID_BYTES ? data.size : 0},
        .size_bytes = step == APPEND ? STREAM_BYTES_MAX : number / 4u,
        .piece = {number / 4u % 4, data, data},
        .bot_id = bytes_of_text("bot")};
    struct stream_answer answer = {0};
    struct final_edit edit = {.payload_bytes_max = 100};
    if (step != APPEND && bytes_is_utf8(data)) {
        stream_answer_add_piece(&answer, &change.piece);
        stream_answer_add_piece(&answer, &change.piece);
        CHECK(final_edit_make(&edit, &answer, &change) == 0);
        CHECK(stream_part_of(change.extras) == STREAM_PART_END);
    }
    stream_change_encode(&change, out);
    final_edit_finish(&edit);
    stream_answer_finish(&answer);
}

static struct command take_command(struct input *input, struct buf *value)
{
    const enum step step = (enum step)(take_u8(input) % STEPS);
    const uint8_t number = take_u8(input);
    const struct bytes data = take_bytes(input, take_u8(input));
    if (step <= SWEEP) {
        encode_change(step, number, data, value);
    } else if (step <= DELETE) {
        return (struct command){.kind = COMMAND_SEND_MESSAGE,
                                .channel_id = bytes_of_text("room"),
                                .author_id = bytes_of_text("bot"),
                                .payload = data,
                                .message_kind = (uint8_t)(step - START),
                                .target_sequence = number % 4,
                                .extras = {"s\1", step == START ? 2 : 0},
                                .has_rich_extras = step == START};
    } else if (step == TITLE) {
        assistant_change_encode(&(struct assistant_change){number / 4u % 16, bytes_of_text("bot"),
                                                           bytes_of_text("room"),
                                                           .root = number % 4,
                                                           .thread.title = data},
                                value);
    } else {
        buf_append(value, data.data, data.size);
    }
    return (struct command){.kind = step == TITLE || step == RAW_ASSISTANT ? COMMAND_ASSISTANT
                                                                           : COMMAND_STREAM,
                            .timestamp_ms = step == SWEEP ? (int64_t)STREAM_SILENCE_MS : 0,
                            .value = buf_bytes(value)};
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        struct buf value = {0};
        struct command command = {.kind = COMMAND_CREATE_CHANNEL,
                                  .channel_id = bytes_of_text("room")};
        if (index == 2) {
            account_change_encode(&(struct account_change){.operation = ACCOUNT_CREATE_BOT,
                                                           .user_id = bytes_of_text("bot")},
                                  &value);
            command = (struct command){.kind = COMMAND_ACCOUNT, .payload = buf_bytes(&value)};
        } else if (index > 2) {
            command = take_command(&input, &value);
            account_subject_key(bytes_of_text("bot"), command.guard.subject);
        }
        command_encode(&command, &replicas.entry);
        buf_finish(&value);
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
