/* A series of commands about the provider's people, groups and their channels, applied by two
 * replicas. The tasks must then come to an end, and the checker compares the indexes and counts.
 *
 * An entry takes 3 bytes, which choose from small sets so that entries meet. After a first byte of
 * 254 or 255, the rest of the input is the value of a COMMAND_GROUP_CHANNELS or COMMAND_PROVISION.
 */
#include "base/errors.h"
#include "base/sha256.h"
#include "chat/accounts/account_command.h"
#include "chat/channels/permissions.h"
#include "chat/cluster/finalize.h"
#include "chat/groups/group_queries.h"
#include "chat/people/erasure_walk.h"
#include "chat/record_codec.h"
#include "input.h"
#include "lib/provided.h"
#include "replicas.h"

#define RAW_CHANNELS 254
#define STEPS_MAX (ENTRIES_MAX * 16)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum action {
    CHANGE_USER,
    DELETE_USER,
    PROVIDE_GROUP,
    SET_GROUP,
    SET_CHANNELS,
    CREATE_CHANNEL,
    DELETE_CHANNEL,
    CHANGE_ACCOUNT,
    ERASE,
    JOB,
    ACTION_COUNT
};

static const char *const people[] = {"ann", "bob", "cat", "dan"};
static const char *const names[] = {NULL, "ann", "a@corp", "B@corp"};
static const char *const groups[] = {"dev", "ops"};
/* The second half is private. */
static const char *const channels[] = {"a", "b", "pv00000000000000000000000000000001",
                                       "pv00000000000000000000000000000002"};

static struct bytes list_of(const char *const ids[4], unsigned set, struct buf *out)
{
    for (size_t i = 0; i < 4; i++) {
        if ((set >> i & 1) != 0) {
            account_list_add(out, bytes_of_text(ids[i]));
        }
    }
    return buf_bytes(out);
}

static void encode_of_provider(enum action action, uint8_t who, uint8_t what, struct buf *out)
{
    struct provision_change change = {PROVISION_DELETE_USER,
                                      .id = bytes_of_text(PICK(people, who))};
    struct buf value = {0}, added = {0}, removed = {0};
    if (action == PROVIDE_GROUP) {
        change = (struct provision_change){PROVISION_GROUP,
                                           bytes_of_text(PICK(groups, who)),
                                           .is_new = who >= 128,
                                           .fields = who / 2 % 8,
                                           .name = bytes_of_text(PICK(groups, who / 16)),
                                           .added = list_of(people, what, &added),
                                           .removed = list_of(people, what / 16, &removed)};
    }
    if (action == CHANGE_USER) {
        change.is_new = who >= 128;
        provided_encode(change,
                        (struct provided){PICK(names, what), PICK(names, what / 4),
                                          PICK(names, what / 16), PICK(names, what / 64),
                                          (enum provided_state)(who / 4 % 32 % 3)},
                        &value);
    } else {
        provision_change_encode(&change, &value);
    }
    command_encode(&(struct command){.kind = COMMAND_PROVISION, .value = buf_bytes(&value)}, out);
    buf_finish(&value);
    buf_finish(&added);
    buf_finish(&removed);
}

static void encode_of_admin(enum action action, uint8_t who, uint8_t what, struct buf *out)
{
    const struct bytes group_id = bytes_of_text(PICK(groups, who));
    const struct bytes sender = bytes_of_text(PICK(people, who / 2));
    struct command command = {.kind = COMMAND_GROUP};
    struct buf value = {0}, ids = {0};
    account_subject_key(sender, command.guard.subject);
    if (action == SET_GROUP) {
        const struct group_change set = {GROUP_SET, group_id, group_id,
                                         .members = list_of(people, what, &ids)};
        group_change_encode(
            who < 128 ? &set : &(struct group_change){GROUP_DELETE, .group_id = group_id}, &value);
    } else if (action == SET_CHANNELS) {
        command.kind = COMMAND_GROUP_CHANNELS;
        group_channels_encode(&(struct group_channels_change){GROUP_CHANNELS_SET,
                                                              group_id,
                                                              list_of(channels, what, &ids),
                                                              who < 128 ? GRANT_PRIVATE_MANAGE : 0,
                                                              {"a\0b", 4}},
                              &value);
    } else {
        command.channel_id = bytes_of_text(PICK(channels, what));
        const bool is_private = conversation_may_be_private(command.channel_id);
        command.kind = is_private ? COMMAND_CREATE_PRIVATE : COMMAND_CREATE_CHANNEL;
        command.payload = (struct bytes){sender.data, sender.size + 1};
        if (action == DELETE_CHANNEL) {
            command.kind = COMMAND_DELETE_CHANNEL;
            command.reach = is_private ? REACH_PRIVATE | REACH_MANAGE : 0;
        }
    }
    command.value = buf_bytes(&value);
    command_encode(&command, out);
    buf_finish(&value);
    buf_finish(&ids);
}

static void encode_of_account(uint8_t who, uint8_t what, uint64_t index, struct buf *out)
{
    static const enum account_operation operations[] = {ACCOUNT_CREATE_USER, ACCOUNT_SET_DISABLED,
                                                        ACCOUNT_ENROL, ACCOUNT_SET_GUEST};
    const char *name = names[1 + what / 4 % 3];
    const uint8_t identity[ACCOUNT_HASH_BYTES] = {who % 4};
    const uint8_t session[ACCOUNT_HASH_BYTES] = {(uint8_t)index};
    uint8_t external_id[ACCOUNT_HASH_BYTES];
    sha256(bytes_of_text(name), external_id);
    struct account_change change = {
        .operation = PICK(operations, what),
        .options = who < 128 ? ACCOUNT_WITH_DISABLED | ACCOUNT_WITH_CLAIM | ACCOUNT_WITH_GUEST : 0,
        .user_id = bytes_of_text(PICK(people, who)),
        .is_extended = true,
        .email = bytes_of_text(what < 128 ? "" : name),
    };
    change.is_of_guests = change.operation == ACCOUNT_SET_GUEST;
    if (change.operation == ACCOUNT_ENROL) {
        change.proof = (struct bytes){identity, sizeof(identity)};
        change.token = (struct bytes){session, sizeof(session)};
        change.external_ids = (struct bytes){external_id, sizeof(external_id)};
    }
    account_change_append_command(&change, out);
}

static void take_entry(struct input *input, struct chat *chat, uint64_t index, struct buf *out)
{
    const uint8_t first = take_u8(input);
    if (first >= RAW_CHANNELS) {
        command_encode(&(struct command){.kind = first == RAW_CHANNELS ? COMMAND_GROUP_CHANNELS
                                                                       : COMMAND_PROVISION,
                                         .value = take_bytes(input, ACCOUNT_CHANGE_BYTES_MAX)},
                       out);
        return;
    }
    const enum action action = (enum action)(first % ACTION_COUNT);
    const uint8_t who = take_u8(input);
    const uint8_t what = take_u8(input);
    if (action <= PROVIDE_GROUP) {
        encode_of_provider(action, who, what, out);
    } else if (action <= DELETE_CHANNEL) {
        encode_of_admin(action, who, what, out);
    } else if (action == CHANGE_ACCOUNT) {
        encode_of_account(who, what, index, out);
    } else if (action == ERASE) {
        erasure_append_command(
            &(struct erasure_change){.operation = ERASURE_BEGIN,
                                     .user_id = bytes_of_text(PICK(people, who))},
            out);
    } else {
        const int rc = chat_find_group_step(chat, out);
        CHECK(rc == 0 || rc == ERR_NOT_FOUND);
    }
}

static void apply_entry(struct replicas *replicas, uint64_t index)
{
    struct buf *entry = &replicas->entry;
    CHECK(entry->size == 0 || command_stamp(entry->data, entry->size, (int64_t)index) == 0);
    replicas_apply(replicas, index);
    replicas_restart(replicas);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    uint64_t index = 1;
    replicas_init(&replicas);
    /* No leader proposes these commands before it. */
    finalize_encode_command(COMMAND_FORMAT_VERSION, &replicas.entry);
    apply_entry(&replicas, index++);
    for (; index <= ENTRIES_MAX && input.left > 0; index++) {
        take_entry(&input, replicas.chats[0], index, &replicas.entry);
        apply_entry(&replicas, index);
    }
    for (; chat_find_group_step(replicas.chats[0], &replicas.entry) == 0; index++) {
        CHECK(index < STEPS_MAX);
        apply_entry(&replicas, index);
    }
    replicas_finish(&replicas);
    return 0;
}
