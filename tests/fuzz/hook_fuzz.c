/* A series of commands about webhooks, applied by two replicas.
 * Every hook must be global or belong to a living channel, and nothing else may be stored.
 *
 * An entry takes 4 bytes, which choose from small sets so that entries meet. Unlike the simulator's
 * clients, it also uses a private channel, and may cut a hook or a list of reports short. */
#include "base/check.h"
#include "base/errors.h"
#include "base/hex.h"
#include "chat/channels/conversation.h"
#include "chat/hooks/hook_queries.h"
#include "chat/messages/records.h"
#include "input.h"
#include "replicas.h"

#define HOOKS 4
#define PRIVATE_ID "pv00000000000000000000000000000001"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Each begins with its hook's id. */
static const uint8_t secrets[HOOKS][HOOK_SECRET_BYTES] = {{1}, {2}, {3}, {4}};
static const char *const people[] = {"ann", "bob"};
static const char *const channels[] = {"a", "b", PRIVATE_ID};
static const char *const keys[] = {"", "key", "other", "\xff"};
/* The first four are the operations of a HOOK. */
static const enum command_kind kinds[] = {
    COMMAND_HOOK,           COMMAND_HOOK,           COMMAND_HOOK,          COMMAND_HOOK,
    COMMAND_CREATE_CHANNEL, COMMAND_DELETE_CHANNEL, COMMAND_PURGE_CHANNEL, COMMAND_SEND_MESSAGE,
    COMMAND_CREATE_PRIVATE, COMMAND_REMOVE_MEMBER,  COMMAND_SET_OWNER};

static void encode_change(struct command *command, enum hook_operation operation,
                          const uint8_t *secret, uint8_t detail, struct buf *out)
{
    struct buf data = {0};
    struct buf value = {0};
    struct hook_change change = {operation, {secret, HOOK_ID_BYTES}, {0}};
    size_t cut_bytes = detail >= 224 ? detail % 16 : 0;
    if (operation == HOOK_CREATE) {
        RECORD_ENCODE(hook_record,
                      (&(struct hook){.kind = detail % 4,
                                      .name = command->author_id,
                                      .secret = {secret, HOOK_SECRET_BYTES}}),
                      &data);
        change.data = (struct bytes){data.data, data.size - cut_bytes};
    } else if (operation == HOOK_PROGRESS) {
        const struct hook_position position = {detail / 4 % 8, command->author_id};
        hook_reports_add(&data, &(struct hook_report){secret, (detail & 32) != 0, position});
        hook_reports_add(&data, &(struct hook_report){PICK(secrets, detail), false, position});
        command->payload = (struct bytes){data.data, data.size - cut_bytes};
        change.id.size = 0;
    } else {
        change.data = bytes_of_text(PICK(keys, detail));
    }
    hook_change_encode(&change, &value);
    command->value = buf_bytes(&value);
    command_encode(command, out);
    buf_finish(&data);
    buf_finish(&value);
}

/* The first entries create the channels whose lives it reports. */
static void encode_global(const struct command *command, const uint8_t *secret, uint8_t detail,
                          struct buf *out)
{
    SCOPED(buf) hook = {}, positions = {};
    char id[2 * HOOK_ID_BYTES + 1];
    hex_write(secret, HOOK_ID_BYTES, id);
    RECORD_ENCODE(hook_record,
                  (&(struct hook){.kind = detail >= 224 ? HOOK_INCOMING : HOOK_JSON,
                                  .name = command->author_id,
                                  .secret = {secret, HOOK_SECRET_BYTES},
                                  .creator = command->author_id}),
                  &hook);
    global_reports_add(&positions, &(struct global_report){secret, detail / 8 % 4, detail / 32});
    const struct global_hook_change change = {.operation = detail % 8,
                                              .hook_id = bytes_of_text(id),
                                              .hook = buf_bytes(&hook),
                                              .former_creator = command->payload,
                                              .positions = buf_bytes(&positions)};
    global_hook_append_command(&change, (struct command){}, out);
}

static void take_entry(struct input *input, struct buf *out)
{
    uint8_t what = take_u8(input) % (sizeof(kinds) / sizeof(kinds[0]));
    uint8_t which = take_u8(input);
    uint8_t who = take_u8(input);
    uint8_t detail = take_u8(input);
    struct command command = {
        .kind = kinds[what],
        .channel_id = bytes_of_text(PICK(channels, which / HOOKS)),
        .author_id = bytes_of_text(PICK(people, who)),
        .payload = bytes_of_text(PICK(people, who / 2)),
        .reach = (uint8_t)(REACH_PRIVATE | who / 8),
    };
    account_subject_key(command.author_id, command.guard.subject);
    if (command.kind == COMMAND_HOOK && which >= 192) {
        encode_global(&command, PICK(secrets, which), detail, out);
        return;
    }
    if (command.kind == COMMAND_HOOK) {
        encode_change(&command, HOOK_CREATE + what, PICK(secrets, which), detail, out);
        return;
    }
    if (command.kind == COMMAND_CREATE_PRIVATE) {
        command.payload = (struct bytes){"ann\0bob", sizeof("ann\0bob")};
    }
    command.message_kind = detail % 4;
    command.target_sequence = command.sequence = detail / 4 % 8;
    command_encode(&command, out);
}

static int add_size(void *context, struct bytes key, struct bytes value)
{
    (void)key;
    *(size_t *)context += value.size;
    return 0;
}

static void check_listed(struct chat *chat, const uint8_t *id, const struct hook *hook)
{
    struct channel_info channel;
    struct buf ids = {0};
    size_t count = 0;
    if (hook_is_global(hook)) {
        CHECK(chat_list_global_hooks(chat, &ids) == 0);
    } else {
        CHECK(chat_find_channel(chat, hook->channel_id, &channel) == 0);
        CHECK(channel_info_life(&channel) == hook->life);
        CHECK(chat_list_hooks(chat, &channel, &ids) == 0);
    }
    for (size_t at = 0; at < ids.size; at += HOOK_ID_BYTES) {
        count += ids.data[at] == id[0];
    }
    CHECK(count == 1);
    buf_finish(&ids);
}

static void check_hook(struct chat *chat, const uint8_t *secret, struct hook_counts *sum)
{
    struct buf memory = {0};
    struct hook hook = {0};
    struct hook_position position;
    uint8_t id[HOOK_ID_BYTES];
    int rc = chat_find_hook(chat, secret, &memory, &hook);
    CHECK(rc == 0 || rc == ERR_NOT_FOUND);
    if (rc == 0) {
        check_listed(chat, secret, &hook);
    }
    bool is_outgoing = hook.kind > HOOK_INCOMING;
    CHECK((chat_find_hook_id(chat, secret, id) == 0) == (hook.kind == HOOK_INCOMING));
    CHECK((chat_find_hook_position(chat, secret, &memory, &position) == 0) == is_outgoing);
    sum->all += rc == 0;
    sum->outgoing += is_outgoing;
    buf_finish(&memory);
}

static void check_hooks(struct chat *chat)
{
    const struct record_key key = RECORD_KEY(hook_counts_record);
    struct hook_counts sum = {0};
    struct hook_counts counts;
    struct buf value = {0};
    size_t listed_bytes = 0;
    for (size_t i = 0; i < HOOKS; i++) {
        check_hook(chat, secrets[i], &sum);
    }
    CHECK((chat_get_value(chat, record_key_bytes(&key), &value) == 0) == chat_has_hooks(chat));
    CHECK(RECORD_DECODE(hook_counts_record, buf_bytes(&value), &counts) == 0);
    CHECK(counts.all == sum.all && counts.outgoing == sum.outgoing);
    CHECK(chat_walk_values(chat, (struct bytes){0}, (struct bytes){"\0hc", 3}, ENTRIES_MAX,
                           add_size, &listed_bytes) == 0);
    CHECK(listed_bytes == sum.all * HOOK_ID_BYTES);
    buf_finish(&value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        take_entry(&input, &replicas.entry);
        replicas_apply(&replicas, index);
        check_hooks(replicas.chats[0]);
        check_hooks(replicas.chats[1]);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
