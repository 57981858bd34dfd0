/* Commands with any bytes as their admin event, applied by two replicas. Both must have one event
 * for each success, at most. Some entries set the organization from those bytes, or record an
 * export with them.
 *
 * An entry takes a byte that chooses its command, a size, and that many bytes. */
#include "base/check.h"
#include "chat/admin_events/admin_event.h"
#include "input.h"
#include "replicas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct walk {
    size_t count;
    uint64_t order;
};

static int count_event(void *context, const struct admin_event *event)
{
    struct walk *walk = context;
    CHECK(event->order < walk->order);
    walk->order = event->order;
    walk->count++;
    return 0;
}

static size_t count_events(struct chat *chat)
{
    struct walk walk = {.order = UINT64_MAX};
    struct admin_event_cursor cursor = {0};
    for (bool has_more = true; has_more;) {
        CHECK(chat_walk_admin_events(chat, &cursor, 3, count_event, &walk, &has_more) == 0);
    }
    return walk.count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    size_t count = 0;
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        const uint8_t choice = take_u8(&input) % 4;
        uint8_t memory[UINT8_MAX];
        const struct bytes any = {memory, take_u8(&input)};
        for (size_t i = 0; i < any.size; i++) {
            memory[i] = take_u8(&input);
        }
        const struct command commands[] = {
            {.kind = COMMAND_KV_SET, .key = {"k", 1}, .event = any},
            {.kind = COMMAND_DELETE_CHANNEL, .channel_id = {"missing", 7}, .event = any},
            {.kind = COMMAND_ORGANIZATION, .value = any},
            {.kind = COMMAND_EXPORT, .value = any},
        };
        command_encode(&commands[choice], &replicas.entry);
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
        struct admin_event event;
        const bool is_event = choice == 0 && admin_event_decode(any, &event) == 0;
        const size_t found = count_events(replicas.chats[0]);
        CHECK(found == count + is_event || (is_event && event.may_repeat && found == count));
        CHECK(found == count_events(replicas.chats[1]));
        count = found;
    }
    replicas_finish(&replicas);
    return 0;
}
