/* Calls in a public and a direct channel, applied by two replicas.
 *
 * An entry is its step, a byte that picks a person and a channel, a number, a size, and so many
 * bytes. */
#include "chat/calls/call.h"
#include "chat/channels/claims.h"
#include "input.h"
#include "replicas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The steps between the first two are the operations. */
enum step { RAW = 0, DELETE = CALL_SWEEP + 1, STEPS = DELETE + 1 };

static const char people[] = "ann\0bob\0cat";
static const char *const channels[] = {"room", "pv00000000000000000000000000000001"};

static void append_entry(struct input *input, struct buf *out)
{
    const unsigned step = take_u8(input) % STEPS;
    const uint8_t choice = take_u8(input);
    const uint8_t number = take_u8(input);
    const struct bytes data = take_bytes(input, take_u8(input));
    const struct bytes person = bytes_of_text(people + sizeof("ann") * (choice / 2u % 3));
    const uint8_t request[CALL_REQUEST_BYTES] = {choice};
    struct command command = {.kind = COMMAND_CALL, .value = data};
    if (step != CALL_SWEEP) {
        account_subject_key(person, command.guard.subject);
    }
    if (step == DELETE) {
        command.kind = COMMAND_SEND_MESSAGE;
        command.channel_id = bytes_of_text(PICK(channels, choice));
        command.author_id = person;
        command.message_kind = MESSAGE_DELETE;
        command.target_sequence = number;
        command.reach = REACH_PRIVATE;
    }
    if (step == DELETE || step == RAW) {
        command_encode(&command, out);
        return;
    }
    const struct call_change change = {
        .operation = step,
        .life = 1 + choice % 2u,
        .sequence = number,
        .who = {person, number, .request = {request, sizeof(request)}, .media = choice / 64u},
        .channel_id = bytes_of_text(PICK(channels, choice)),
        .claims = claims_pack(CLAIMS_OF_MEMBER),
        .relays = step == CALL_JOIN ? data : (struct bytes){0},
        .removed = step == CALL_SWEEP ? data : (struct bytes){0},
        .ends_ringing = choice / 128u};
    call_append_command(&change, &command.guard, out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct command creations[] = {
        {.kind = COMMAND_CREATE_CHANNEL, .channel_id = bytes_of_text(channels[0])},
        {.kind = COMMAND_CREATE_PRIVATE,
         .channel_id = bytes_of_text(channels[1]),
         .payload = {people, sizeof(people)},
         .flags = CONVERSATION_IS_DIRECT},
    };
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        if (index <= 2) {
            command_encode(&creations[index - 1], &replicas.entry);
        } else {
            append_entry(&input, &replicas.entry);
        }
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
