/* A series of EMOJI, applied by two replicas. The checker then compares the counts and the lists of
 * aliases with the emoji.
 *
 * An entry takes 2 bytes, which choose from small sets so that entries meet, or begin a raw value.
 */
#include "chat/emoji/emoji.h"
#include "input.h"
#include "replicas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"a", "a+", "aa", "b", "c", "d", "e", "No"};
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        const uint8_t how = take_u8(&input);
        const uint8_t what = take_u8(&input);
        const uint64_t operation = 1 + how % 4;
        const struct emoji_change change = {
            .operation = operation,
            .actor_id = bytes_of_text((how & 4) != 0 ? "ann" : "bob"),
            .is_admin = (how & 24) != 0,
            .name = bytes_of_text(PICK(names, what)),
            .content = bytes_of_text(operation == EMOJI_DELETE ? "" : PICK(names, what >> 3)),
        };
        struct buf value = {0};
        emoji_change_encode(&change, &value);
        const struct command command = {
            .kind = COMMAND_EMOJI,
            .value = how == 0xff ? take_bytes(&input, what) : buf_bytes(&value),
        };
        command_encode(&command, &replicas.entry);
        buf_finish(&value);
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
