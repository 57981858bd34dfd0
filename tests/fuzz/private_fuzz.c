/* A series of commands of private channels, applied by two replicas.
 * The members, their count and each person's list must agree.
 *
 * An entry takes 4 bytes, which choose from small sets so that entries meet. */
#include "base/check.h"
#include "base/errors.h"
#include "chat/accounts/account_command.h"
#include "chat/attention/join_change.h"
#include "chat/attention/upkeep.h"
#include "chat/channel_names/names.h"
#include "chat/channels/claims.h"
#include "chat/channels/conversation_queries.h"
#include "chat/make_private/move.h"
#include "chat/trash/trash.h"
#include "input.h"
#include "replicas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const people[] = {"ann", "bob", "cat", "dan"};
static const char *const ids[] = {"pv00000000000000000000000000000001",
                                  "pv00000000000000000000000000000002"};
static const enum command_kind kinds[] = {
    COMMAND_CREATE_PRIVATE, COMMAND_ADD_MEMBERS,    COMMAND_REMOVE_MEMBER,  COMMAND_SET_OWNER,
    COMMAND_SET_TOPIC,      COMMAND_SEND_MESSAGE,   COMMAND_MARK_READ,      COMMAND_UPDATE_CHANNEL,
    COMMAND_PURGE_CHANNEL,  COMMAND_DELETE_CHANNEL, COMMAND_CREATE_CHANNEL, COMMAND_UPKEEP,
    COMMAND_CHANGE_JOINS,   COMMAND_TRASH,          COMMAND_MAKE_PRIVATE};

/* `sender` has the channel, the author and the rights. A cleanup's life is a log index. */
static void append_move(const struct command *sender, struct bytes others, uint8_t detail,
                        struct buf *out)
{
    struct buf members = {0};
    struct buf value = {0};
    account_list_add(&members, sender->author_id);
    buf_append(&members, others.data, others.size);
    const struct move_change move = {
        .operation = MOVE_CHANNEL,
        .options = detail / 2 % 4,
        .claims = sender->reach | (unsigned)sender->flags << 8,
        .channel_id = sender->channel_id,
        .private_id = bytes_of_text(PICK(ids, detail)),
        .member_ids = buf_bytes(&members),
    };
    const struct move_change cleanup = {.operation = MOVE_CLEAN_UP, .life = detail % ENTRIES_MAX};
    move_change_encode(detail < 128 ? &move : &cleanup, &value);
    command_encode(
        &(struct command){.kind = sender->kind, .value = buf_bytes(&value), .guard = sender->guard},
        out);
    buf_finish(&members);
    buf_finish(&value);
}

static void take_entry(struct input *input, struct buf *out)
{
    uint8_t what = take_u8(input);
    uint8_t who = take_u8(input);
    uint8_t rights = take_u8(input);
    uint8_t detail = take_u8(input);
    struct buf list = {0};
    for (size_t i = 0; i < sizeof(people) / sizeof(people[0]); i++) {
        if ((who >> (4 + i) & 1) != 0) {
            account_list_add(&list, bytes_of_text(people[i]));
        }
    }
    struct command command = {
        .kind = PICK(kinds, what % 16),
        .channel_id = bytes_of_text(PICK(ids, what / 16)),
        .author_id = bytes_of_text(PICK(people, who)),
        .reach = (uint8_t)(REACH_PRIVATE | rights % 32),
        .flags = rights / 32,
        .message_kind = detail % 4,
        .target_sequence = detail / 4 % 8,
        .sequence = detail / 4 % 8,
        .has_retention = detail >= 32,
        .retention.max_messages = detail / 32,
    };
    command.name = (what & 64) != 0 ? bytes_of_text(PICK(people, detail)) : (struct bytes){0};
    command.is_by_admin = what >= 128 && claims_cover_naming(&command);
    bool has_list = command.kind == COMMAND_CREATE_PRIVATE || command.kind == COMMAND_ADD_MEMBERS;
    command.payload = has_list ? buf_bytes(&list) : bytes_of_text(PICK(people, who / 4));
    account_subject_key(command.author_id, command.guard.subject);
    if (command.kind == COMMAND_SEND_MESSAGE && command.message_kind == MESSAGE_PLAIN &&
        command.target_sequence != 0) {
        command.mentions = (struct bytes){"\1", 1};
        command.thread = THREAD_ONLY;
    }
    if (what == 0xff) {
        struct buf value = {0};
        name_change_encode(&(struct name_change){command.author_id, command.name,
                                                 command.channel_id, detail & 1, detail & 2},
                           &value);
        command_encode(&(struct command){.kind = COMMAND_CHANNEL_NAME,
                                         .value = rights < 128 ? buf_bytes(&value)
                                                               : take_bytes(input, detail)},
                       out);
        buf_finish(&value);
    } else if (command.kind == COMMAND_UPKEEP) {
        const struct reader_key reader = reader_key_of(command.author_id);
        upkeep_append_command(&(struct upkeep_change){{&reader, detail % 2 * sizeof(reader)}}, out);
    } else if (command.kind == COMMAND_CHANGE_JOINS) {
        struct buf value = {0};
        join_change_encode(
            &(struct join_change){detail % 4, detail / 4 % 8, command.channel_id, buf_bytes(&list)},
            &value);
        command_encode(&(struct command){.kind = command.kind,
                                         .value = buf_bytes(&value),
                                         .guard = command.guard},
                       out);
        buf_finish(&value);
    } else if (command.kind == COMMAND_TRASH) {
        struct private_id memory;
        const bool is_stored_id = detail % 4 == TRASH_EXPIRE && detail >= 128;
        const struct trash_change change = {
            .operation = detail % 4,
            .channel_id = is_stored_id ? conversation_mark_id(command.channel_id, &memory)
                                       : command.channel_id,
            .claims = command.reach | (unsigned)command.flags << 8,
            .user_id = command.author_id,
            .keep_ms = detail / 4 % 4};
        trash_append_command(
            &change, (struct command){.guard = command.guard, .timestamp_ms = 1 + who / 16}, out);
    } else if (command.kind == COMMAND_MAKE_PRIVATE) {
        append_move(&command, buf_bytes(&list), detail, out);
    } else {
        command_encode(&command, out);
    }
    buf_finish(&list);
}

static void check_members(struct chat *chat, struct bytes id)
{
    struct channel_info info;
    struct conversation conversation = {0};
    struct buf value = {0};
    if (chat_find_kept_private(chat, id, NULL, &info) == 0) {
        CHECK(chat_find_conversation(chat, &info, &value) == 0);
        CHECK(RECORD_DECODE(conversation_record, buf_bytes(&value), &conversation) == 0);
        CHECK(conversation.member_count > 0);
    }
    uint64_t count = 0;
    bool has_owner = false;
    for (size_t i = 0; i < sizeof(people) / sizeof(people[0]); i++) {
        uint8_t key[ACCOUNT_KEY_BYTES];
        account_subject_key(bytes_of_text(people[i]), key);
        bool is_member = chat_find_kept_private(chat, id, key, &info) == 0 && info.is_member;
        CHECK(is_member == (chat_find_membership(chat, key, id) == 0));
        CHECK(!is_member || info.stored_bytes <= info.total_bytes);
        count += is_member;
        has_owner |= is_member && bytes_equal(conversation.owner, (struct bytes){key, sizeof(key)});
    }
    CHECK(count == conversation.member_count);
    CHECK(has_owner == (count > 0 && (conversation.flags & CONVERSATION_IS_DIRECT) == 0));
    buf_finish(&value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    account_change_append_command(
        &(struct account_change){.operation = ACCOUNT_CREATE_BOT, .user_id = bytes_of_text("dan")},
        &replicas.entry);
    replicas_apply(&replicas, 1);
    for (uint64_t index = 2; index <= ENTRIES_MAX && input.left > 0; index++) {
        take_entry(&input, &replicas.entry);
        replicas_apply(&replicas, index);
        check_members(replicas.chats[0], bytes_of_text(PICK(ids, index)));
        check_members(replicas.chats[1], bytes_of_text(PICK(ids, index)));
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
