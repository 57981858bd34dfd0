/* A series of commands about guests, end users, invites and channels, applied by two replicas. The
 * checker then compares the memberships with their indexes, counts and flags.
 *
 * An entry takes 3 bytes, which choose from small sets so that entries meet. After a first byte of
 * 255, the rest of the input is the value of a COMMAND_GUEST, and after 254 of a COMMAND_END_USER.
 */
#include "base/errors.h"
#include "chat/accounts/account_command.h"
#include "chat/attention/join_change.h"
#include "chat/end_users/end_user.h"
#include "chat/guests/guest.h"
#include "chat/people/erasure_walk.h"
#include "input.h"
#include "replicas.h"

#define RAW 255
#define RAW_END_USER 254

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum action {
    CREATE_USER,
    CREATE_CHANNEL,
    DELETE_CHANNEL,
    ADD,
    REMOVE,
    SET_GUEST,
    INVITE,
    REGISTER,
    ERASE,
    JOB,
    SET_END_USER,
    DISABLE,
    ACTION_COUNT
};

#define END_USER_ID "eu--000000000000000000000001"
static const char *const people[] = {"ann", "bob", "cat", END_USER_ID};
/* The second half is private. */
static const char *const channels[] = {"a", "b", "pv00000000000000000000000000000001",
                                       "pv00000000000000000000000000000002"};

struct draft {
    enum action action;
    uint8_t what;
    struct bytes person;
    struct command command; /* from the other person */
};

static void encode_account(const struct draft *draft, uint64_t index, struct buf *out)
{
    const uint8_t code[ACCOUNT_HASH_BYTES] = {1};
    const uint8_t session[ACCOUNT_HASH_BYTES] = {2, (uint8_t)index};
    struct account_change change = {.actor = draft->command.author_id, .user_id = draft->person};
    struct buf ids = {0};
    for (size_t i = 0; i < sizeof(channels) / sizeof(channels[0]); i++) {
        if ((draft->what >> i & 1) != 0) {
            account_list_add(&ids, bytes_of_text(channels[i]));
        }
    }
    change.is_of_guests = draft->action == SET_GUEST || draft->action == INVITE;
    change.is_extended = change.is_of_guests || draft->action == CREATE_USER;
    change.channels = buf_bytes(&ids);
    change.options = (draft->what & 16) == 0 ? ACCOUNT_WITH_GUEST : 0;
    change.until_ms = draft->what / 32 * ENTRIES_MAX / 8;
    change.operation = draft->action == CREATE_USER ? ACCOUNT_CREATE_USER : ACCOUNT_SET_GUEST;
    if (draft->action == DISABLE) {
        change.operation = ACCOUNT_SET_DISABLED;
        change.options = ACCOUNT_WITH_DISABLED;
    } else if (draft->action == INVITE) {
        change.operation = ACCOUNT_CREATE_INVITE;
        change.user_id = (struct bytes){0};
        change.token = (struct bytes){code, sizeof(code)};
        change.uses = 2;
    } else if (draft->action == REGISTER) {
        change.operation = ACCOUNT_REGISTER;
        change.proof = change.password = (struct bytes){code, sizeof(code)};
        change.token = (struct bytes){session, sizeof(session)};
    }
    account_change_append_command(&change, out);
    buf_finish(&ids);
}

static void encode_of_channel(const struct draft *draft, struct buf *out)
{
    struct command command = draft->command;
    const bool is_private = conversation_may_be_private(command.channel_id);
    const struct bytes list = {draft->person.data, draft->person.size + 1};
    struct buf value = {0};
    command.reach = is_private ? REACH_PRIVATE | REACH_MANAGE : 0;
    if (draft->action == CREATE_CHANNEL) {
        command.kind = is_private ? COMMAND_CREATE_PRIVATE : COMMAND_CREATE_CHANNEL;
        command.payload = list;
        command.reach = 0;
    } else if (draft->action == DELETE_CHANNEL) {
        command.kind = COMMAND_DELETE_CHANNEL;
    } else if (is_private) {
        command.kind = draft->action == ADD ? COMMAND_ADD_MEMBERS : COMMAND_REMOVE_MEMBER;
        command.payload = draft->action == ADD ? list : draft->person;
    } else {
        join_change_encode(&(struct join_change){draft->action == ADD ? JOINS_ADD : JOINS_REMOVE,
                                                 JOINS_OF_ACCOUNTS | JOINS_BY_MANAGE,
                                                 command.channel_id, list},
                           &value);
        command = (struct command){.kind = COMMAND_CHANGE_JOINS, .value = buf_bytes(&value)};
    }
    command_encode(&command, out);
    buf_finish(&value);
}

static void take_entry(struct input *input, struct chat *chat, uint64_t index, struct buf *out)
{
    const uint8_t first = take_u8(input);
    if (first == RAW || first == RAW_END_USER) {
        const struct bytes value = take_bytes(input, ACCOUNT_CHANGE_BYTES_MAX);
        const enum command_kind kind = first == RAW ? COMMAND_GUEST : COMMAND_END_USER;
        command_encode(&(struct command){.kind = kind, .value = value}, out);
        return;
    }
    const uint8_t who = take_u8(input);
    struct draft draft = {.action = (enum action)(first % ACTION_COUNT),
                          .what = take_u8(input),
                          .person = bytes_of_text(PICK(people, who))};
    draft.command.channel_id = bytes_of_text(PICK(channels, draft.what));
    draft.command.author_id = bytes_of_text(PICK(people, who / 4));
    account_subject_key(draft.command.author_id, draft.command.guard.subject);
    if (draft.action == JOB) {
        const int rc = guest_find_step(chat, index, out);
        CHECK(rc == 0 || rc == ERR_NOT_FOUND);
    } else if (draft.action == SET_END_USER) {
        end_user_change_append_command(
            &(struct end_user_change){draft.what % 2 == 0 ? END_USER_SET : END_USER_ENROL,
                                      draft.person, bytes_of_text(END_USER_ID),
                                      .name = draft.command.author_id},
            out);
    } else if (draft.action == ERASE) {
        erasure_append_command(
            &(struct erasure_change){.operation = ERASURE_BEGIN, .user_id = draft.person}, out);
    } else if (draft.action >= CREATE_CHANNEL && draft.action <= REMOVE) {
        encode_of_channel(&draft, out);
    } else {
        encode_account(&draft, index, out);
    }
    CHECK(out->size == 0 || command_stamp(out->data, out->size, (int64_t)index) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= ENTRIES_MAX && input.left > 0; index++) {
        take_entry(&input, replicas.chats[0], index, &replicas.entry);
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
    return 0;
}
