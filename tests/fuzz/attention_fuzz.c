/* A series of commands of attention, applied by two replicas. Every inbox must list only messages
 * that exist. When all channels are deleted and swept, no record of them may be left.
 *
 * An entry takes 4 bytes, which choose from small sets so that entries meet. */
#include "base/errors.h"
#include "chat/attention/inbox.h"
#include "chat/attention/mention_list.h"
#include "chat/attention/upkeep.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/stale_records.h"
#include "input.h"
#include "replicas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const people[] = {"ann", "bob", "cat", "dan"};
static const char *const ids[] = {"a", "b"};
static const enum command_kind kinds[] = {
    COMMAND_SEND_MESSAGE,  COMMAND_SEND_MESSAGE,   COMMAND_SEND_MESSAGE,   COMMAND_SEND_MESSAGE,
    COMMAND_SEND_MESSAGE,  COMMAND_SEND_MESSAGE,   COMMAND_ATTEND,         COMMAND_ATTEND,
    COMMAND_ATTEND,        COMMAND_MARK_READ,      COMMAND_ACCOUNT,        COMMAND_PURGE_CHANNEL,
    COMMAND_TRIM_CHANNELS, COMMAND_CREATE_CHANNEL, COMMAND_CREATE_CHANNEL, COMMAND_DELETE_CHANNEL};

/* Returns false if there is nothing to sweep. */
static bool encode_sweep(struct chat *chat, struct buf *out)
{
    struct stale_records stale = {0};
    struct channel_info info;
    bool has_more;
    CHECK(stale_records_add_deleted(&stale, chat, &has_more) == 0);
    const bool has_deleted = stale.count > 0;
    for (size_t i = 0; i < 2; i++) {
        if (chat_find_channel(chat, bytes_of_text(ids[i]), &info) == 0) {
            CHECK(stale_records_add_trimmed(&stale, chat, &info, &(struct record_key){0},
                                            &has_more) == 0);
        }
    }
    if (has_deleted || chat_command_format(chat) < COMMAND_EVIDENCE_FORMAT) {
        command_encode(
            &(struct command){.kind = COMMAND_TRIM_CHANNELS, .record_keys = buf_bytes(&stale.keys)},
            out);
    } else {
        const struct bytes both_ids = {"\1\0\0\0a\1\0\0\0b", 10};
        leftovers_append_command(
            &(struct leftovers_change){LEFTOVERS_DROP, both_ids, .items = buf_bytes(&stale.keys)},
            out);
    }
    buf_finish(&stale.keys);
    return stale.count > 0;
}

static void add_mentions(uint8_t choice, struct buf *out)
{
    mention_list_add(out,
                     &(struct mention_entry){.is_decided = true,
                                             .is_everyone = choice / 16 % 4 == 0,
                                             .is_here = choice >= 192,
                                             .count = (size_t)__builtin_popcount(choice % 16)});
    for (size_t i = 0; i < 4; i++) {
        if ((choice >> i & 1) != 0) {
            account_list_add(out, bytes_of_text(people[i]));
        }
    }
}

static void take_entry(struct input *input, struct chat *chat, struct buf *out)
{
    const uint8_t what = take_u8(input);
    const uint8_t who = take_u8(input);
    const uint8_t how = take_u8(input);
    const uint8_t detail = take_u8(input);
    const struct bytes person = bytes_of_text(PICK(people, who));
    struct buf memory = {0};
    struct command command = {.kind = PICK(kinds, what),
                              .timestamp_ms = detail,
                              .channel_id = bytes_of_text(PICK(ids, what / 16 % 8 == 0)),
                              .author_id = person,
                              .target_sequence = detail % 8,
                              .sequence = detail / 8 % 8};
    account_subject_key(person, command.guard.subject);
    if (command.kind == COMMAND_SEND_MESSAGE) {
        add_mentions(who / 4, &memory);
        command.mentions = buf_bytes(&memory);
        command.message_kind = how % 2 == 0 ? MESSAGE_PLAIN : how / 2 % 4;
        command.thread = command.message_kind == MESSAGE_PLAIN && detail % 8 != 0 ? how / 8 % 3 : 0;
        command.is_moderator = true;
        command.erases_earlier = command.message_kind == MESSAGE_EDIT && how >= 128;
        command.payload = person;
    } else if (command.kind == COMMAND_ATTEND) {
        command.operation = (uint8_t)(1 + how % ATTENTION_ARCHIVE);
        command.setting = how / 8 % 3;
    } else if (command.kind == COMMAND_CREATE_CHANNEL) {
        command.sender_id = how % 2 == 0 ? person : (struct bytes){0};
    } else if (command.kind == COMMAND_ACCOUNT) {
        account_change_encode(&(struct account_change){.operation = ACCOUNT_CREATE_BOT,
                                                       .actor = bytes_of_text("root"),
                                                       .user_id = person},
                              &memory);
        command.payload = buf_bytes(&memory);
    }
    if (command.kind != COMMAND_ATTEND) {
        command.guard = (struct command_guard){0};
    }
    if (command.kind == COMMAND_TRIM_CHANNELS && how % 2 != 0) {
        upkeep_append_command(&(struct upkeep_change){0}, out);
    } else if (command.kind == COMMAND_TRIM_CHANNELS && how >= 224) {
        const uint8_t sequence[sizeof(uint64_t)] = {detail % 8};
        leftovers_append_command(
            &(struct leftovers_change){
                how / 2 % 4, command.channel_id, {sequence, sizeof(sequence)}, command.sequence},
            out);
    } else if (command.kind == COMMAND_TRIM_CHANNELS) {
        if (leftovers_scan_step(chat, out) == ERR_NOT_FOUND) {
            (void)encode_sweep(chat, out);
        }
    } else {
        command_encode(&command, out);
    }
    buf_finish(&memory);
}

static int find(const struct inbox_walk *walk, struct bytes stored_id, struct channel_info *out)
{
    return chat_find_channel(walk->chat, stored_id, out);
}

struct seen {
    struct chat *chat;
    size_t unread;
};

static int take(void *context, const struct inbox_item *item)
{
    struct seen *seen = context;
    const struct channel_key key = channel_key_of(item->channel);
    struct message_page *page = NULL;
    CHECK(chat_read_page(seen->chat, &key, item->position.sequence - 1, 1, &page) == 0);
    CHECK(page->messages[0]->kind == MESSAGE_PLAIN);
    CHECK(!page->messages[0]->is_deleted);
    page_unref(page);
    seen->unread += !item->is_read;
    return 0;
}

/* Both indexes must have the same unread items. */
static void check_inbox(struct chat *chat, const char *person)
{
    struct chat_reader reader;
    struct seen seen[2] = {{chat, 0}, {chat, 0}};
    CHECK(chat_find_reader(chat, bytes_of_text(person), true, &reader) == 0);
    for (size_t i = 0; i < 2; i++) {
        struct inbox_walk walk = {.chat = chat,
                                  .reader = &reader,
                                  .scope = i == 0 ? INBOX_ALL : INBOX_UNREAD,
                                  .find = find,
                                  .take = take,
                                  .context = &seen[i]};
        CHECK(inbox_walk(&walk) == 0);
    }
    CHECK(seen[0].unread == seen[1].unread);
}

static void check_nothing_is_left(struct replicas *replicas, uint64_t index)
{
    for (size_t i = 0; i < 2; i++) {
        command_encode(
            &(struct command){.kind = COMMAND_DELETE_CHANNEL, .channel_id = bytes_of_text(ids[i])},
            &replicas->entry);
        replicas_apply(replicas, index++);
        replicas_restart(replicas);
    }
    while (encode_sweep(replicas->chats[0], &replicas->entry)) {
        replicas_apply(replicas, index++);
        replicas_restart(replicas);
    }
    for (const char *kind = "CFJIUWmre"; *kind != '\0'; kind++) {
        const struct record_key prefix = {2, {0, (uint8_t)*kind}};
        struct record_key key = {0};
        CHECK(chat_next_record(replicas->chats[1], &prefix, &key, NULL) == ERR_NOT_FOUND);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    struct replicas replicas;
    uint64_t index = 1;
    replicas_init(&replicas);
    for (; index <= 2 * (uint64_t)ENTRIES_MAX && input.left > 0; index++) {
        take_entry(&input, replicas.chats[0], &replicas.entry);
        replicas_apply(&replicas, index);
        check_inbox(replicas.chats[index % 2], PICK(people, index / 2));
        replicas_restart(&replicas);
    }
    check_nothing_is_left(&replicas, index);
    replicas_finish(&replicas);
    return 0;
}
