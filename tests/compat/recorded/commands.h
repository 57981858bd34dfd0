/* Short ways to write the values and commands that several scenes need. */
#ifndef RAFTOGRAM_TESTS_RECORDED_COMMANDS_H
#define RAFTOGRAM_TESTS_RECORDED_COMMANDS_H

#include "recorder.h"

#include "chat/admin_events/admin_event.h"
#include "chat/attention/mention_list.h"
#include "chat/files/bucket.h"
#include "chat/hooks/hook.h"
#include "chat/link_previews/cards.h"
#include "chat/make_private/move.h"
#include "chat/messages/records.h"
#include "chat/people/erasure.h"
#include "chat/push/push.h"
#include "chat/trash/trash.h"
#include "store/message_extras.h"

#define ROOM "pv00000000000000000000000000000001"
#define DIRECT "pv00000000000000000000000000000002"
#define CLOSED "pv00000000000000000000000000000003"
#define IMPORTED_ROOM "pv00000000000000000000000000000004"
#define IMPORTED_DIRECT "pv00000000000000000000000000000005"
#define LEFT "pv00000000000000000000000000000006"
#define MOVED "pv00000000000000000000000000000007"
#define WITH_APP "pv00000000000000000000000000000008"
#define OF_GROUP "pv00000000000000000000000000000009"
#define MOVED_OF_GROUP "pv0000000000000000000000000000000a"
#define SUPPORT "pv0000000000000000000000000000000b"
#define CUSTOMER_DIRECT "pv0000000000000000000000000000000c"
#define ORDER "pv0000000000000000000000000000000d"
#define IMPORTED_ORDER "pv0000000000000000000000000000000e"
#define TO_SELF "pv0000000000000000000000000000000f"
#define CUSTOMER "eu--000001000000000000000001"
#define BUCKET "bucket/prefix"

#define TEXT(text) bytes_of_text(text)
#define LIST(text) ((struct bytes){text, sizeof(text)}) /* from "a\0b" */
#define COMMAND(name, ...) ((struct command){.kind = COMMAND_##name, __VA_ARGS__})
#define ACCOUNT(name, ...) \
    account((struct account_change){.operation = ACCOUNT_##name, __VA_ARGS__})
#define EXTENDED(name, ...) ACCOUNT(name, .is_extended = true, __VA_ARGS__)
#define OF_GUESTS(name, ...) EXTENDED(name, .is_of_guests = true, __VA_ARGS__)
#define UPLOAD(name, channel, payload, ...) \
    file((channel), (payload), (struct file_change){.operation = FILE_##name, __VA_ARGS__})
#define PUSH(name, ...) push((struct push_change){.operation = PUSH_##name, __VA_ARGS__})
#define ATTEND(who, channel, name, ...) \
    by(who,                             \
       COMMAND(ATTEND, .channel_id = TEXT(channel), .operation = ATTENTION_##name, __VA_ARGS__))

/* ---- values ---- */

static inline struct bytes join(struct bytes a, struct bytes b)
{
    struct buf value = {0};
    buf_append(&value, a.data, a.size);
    buf_append(&value, b.data, b.size);
    return keep(&value);
}

/* An id, hash or key that is named by two words. A shorter one is the start of a longer one. */
static inline struct bytes named(const char *owner, const char *name, size_t size)
{
    struct buf value = {0};
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(join(TEXT(owner), TEXT(name)), key);
    for (size_t i = 0; i < size; i++) {
        buf_append_byte(&value, key[i % sizeof(key)]);
    }
    return keep(&value);
}

static inline struct bytes hash(const char *owner, const char *name)
{
    return named(owner, name, ACCOUNT_HASH_BYTES);
}

static inline struct bytes id(const char *owner, const char *name)
{
    return named(owner, name, FILE_ID_BYTES);
}

static inline struct bytes tag(const char *name)
{
    return named("tag", name, FILE_TAG_BYTES);
}

static inline struct bytes mentions(struct bytes ids, bool is_everyone)
{
    struct mention_entry entry = {.is_decided = true, .is_everyone = is_everyone, .ids = ids};
    struct buf value = {0};
    for (struct bytes each; account_list_next(&ids, &each);) {
        entry.count++;
    }
    mention_list_add(&value, &entry);
    return keep(&value);
}

static inline struct bytes card(const char *url, bool is_reference)
{
    const struct link_card whole = {url,    "Title",       "Description",
                                    "Site", TEXT("image"), is_reference};
    struct buf value = {0};
    link_cards_add(&value, &whole);
    return keep(&value);
}

static const struct bytes none = {0};

static inline struct channel_info channel_of(const char *channel)
{
    struct channel_info info;
    CHECK(chat_find_channel(chat, TEXT(channel), &info) == 0);
    return info;
}

static inline uint64_t life_of(const char *channel)
{
    struct private_id memory;
    struct channel_info info;
    const struct bytes plain = TEXT(channel);
    const bool is_private = conversation_may_be_private(plain);
    CHECK(chat_find_kept_channel(chat, is_private ? conversation_mark_id(plain, &memory) : plain,
                                 &info) == 0);
    return channel_info_life(&info);
}

/* ---- commands ---- */

/* From somebody who is logged in. */
static inline struct command from(const char *who, struct command command)
{
    account_subject_key(TEXT(who), command.guard.subject);
    command.guard.as_of = chat_applied(chat);
    if (conversation_may_be_private(command.channel_id) && command.kind != COMMAND_CREATE_PRIVATE) {
        command.reach |= REACH_PRIVATE;
    }
    return command;
}

static inline struct command by(const char *who, struct command command)
{
    command.author_id = TEXT(who);
    return from(who, command);
}

static inline struct command message(const char *channel, const char *who, const char *text)
{
    return COMMAND(SEND_MESSAGE, .channel_id = TEXT(channel), .author_id = TEXT(who),
                   .payload = TEXT(text));
}

static inline struct command about(enum message_kind kind, uint64_t target, struct command command)
{
    command.message_kind = (uint8_t)kind;
    command.target_sequence = target;
    return command;
}

static inline struct command say(const char *channel, const char *who, struct bytes mentioned,
                                 bool is_everyone)
{
    struct command command = from(who, message(channel, who, "text"));
    command.mentions = mentions(mentioned, is_everyone);
    return command;
}

static inline struct command reply(enum command_thread thread, uint64_t target,
                                   struct command command)
{
    command.thread = (uint8_t)thread;
    return about(MESSAGE_PLAIN, target, command);
}

static inline void send_batch(enum command_outcome expected, const struct command *head,
                              const struct command *messages, size_t count)
{
    struct buf entry = {0};
    struct command_batch batch;
    command_batch_begin_from(&batch, head, &entry);
    for (size_t i = 0; i < count; i++) {
        command_batch_add(&batch, &messages[i]);
    }
    command_batch_end(&batch, &head->guard);
    CHECK(append_encoded(&entry).outcome == expected);
}

static inline struct command account(struct account_change change)
{
    struct buf value = {0};
    change.folded = change.name;
    change.admin_roles = LIST("admin");
    account_change_encode(&change, &value);
    if (change.is_of_guests) {
        return COMMAND(GUEST, .value = keep(&value));
    }
    return (struct command){.kind = change.is_extended ? COMMAND_ACCOUNT_EXTENDED : COMMAND_ACCOUNT,
                            .payload = keep(&value)};
}

static inline struct command file(const char *channel, struct bytes payload,
                                  struct file_change change)
{
    struct buf value = {0};
    change.quota_bytes = 1000;
    change.bucket = change.bucket.size > 0 ? change.bucket : TEXT(BUCKET);
    file_change_encode(&change, &value);
    return COMMAND(FILE, .value = keep(&value), .channel_id = TEXT(channel), .payload = payload,
                   .is_of_bucket = file_operation_is_of_bucket(change.operation));
}

static inline struct command hook(enum hook_operation operation, const char *channel,
                                  struct bytes hook_id, struct bytes data, struct bytes payload)
{
    struct buf value = {0};
    hook_change_encode(&(struct hook_change){operation, hook_id, data}, &value);
    return COMMAND(HOOK, .value = keep(&value), .channel_id = TEXT(channel), .payload = payload);
}

/* A struct hook, field by field. Every size is below 128, and so takes one byte. */
static inline struct bytes hook_data(enum hook_kind kind, const char *creator, const char *name)
{
    const struct bytes url = kind == HOOK_INCOMING ? none : TEXT("https://example.org/");
    const struct bytes texts[] = {TEXT(name), hash(creator, name), url,
                                  url,        TEXT(creator),       LIST("member")};
    struct buf value = {0};
    buf_append_byte(&value, (uint8_t)kind);
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        buf_append_byte(&value, (uint8_t)texts[i].size);
        buf_append(&value, texts[i].data, texts[i].size);
    }
    buf_append(&value, "\1\0\0", 3); /* has_account, channel_id, life */
    return keep(&value);
}

static inline struct command new_hook(enum hook_kind kind, const char *channel, const char *who,
                                      const char *name)
{
    return from(who, hook(HOOK_CREATE, channel, id(who, name), hook_data(kind, who, name), none));
}

static inline struct command erasure(const char *who, bool has_messages)
{
    struct buf value = {0};
    erasure_change_encode(&(struct erasure_change){.operation = ERASURE_BEGIN,
                                                   .user_id = TEXT(who),
                                                   .has_messages = has_messages},
                          &value);
    return COMMAND(ERASURE, .value = keep(&value));
}

static inline struct command push(struct push_change change)
{
    struct buf value = {0};
    push_change_encode(&change, &value);
    return COMMAND(PUSH, .value = keep(&value));
}

static inline struct command registration(const char *who)
{
    return ACCOUNT(REGISTER, .user_id = TEXT(who), .name = TEXT(who), .password = TEXT("secret"),
                   .proof = hash("root", "invite"), .token = hash(who, "session"));
}

static inline struct command disabling(const char *who)
{
    return ACCOUNT(SET_DISABLED, .user_id = TEXT(who), .options = ACCOUNT_WITH_DISABLED);
}

static inline struct command member_change(enum command_kind kind, const char *channel,
                                           const char *who, struct bytes payload)
{
    return by(who, (struct command){.kind = kind, .channel_id = TEXT(channel), .payload = payload});
}

static inline struct command beginning(enum file_operation operation, const char *channel,
                                       const char *who, const char *name)
{
    return from(who, file(channel, none,
                          (struct file_change){.operation = operation,
                                               .ids = id(who, name),
                                               .uploader = named(who, "", ACCOUNT_KEY_BYTES),
                                               .name = TEXT(name),
                                               .content_type = TEXT("text/plain")}));
}

static inline struct bytes finish_upload(const char *who, const char *name)
{
    const struct bytes ids = id(who, name);
    DO(from(who, UPLOAD(WRITE, "", TEXT("data"), .ids = ids)));
    DO(from(who, UPLOAD(FINISH, "", none, .ids = ids, .number = 4, .sha256 = hash("", "data"))));
    return ids;
}

static inline struct bytes upload(const char *channel, const char *who, const char *name)
{
    DO(beginning(FILE_BEGIN, channel, who, name));
    return finish_upload(who, name);
}

static inline struct bytes sums(void)
{
    struct buf value = {0};
    file_sums_add(&value, TEXT("data"));
    return keep(&value);
}

static inline struct bytes upload_object(const char *channel, const char *who, const char *name)
{
    const struct bytes ids = id(who, name);
    DO(beginning(FILE_BEGIN_OBJECT, channel, who, name));
    DO(from(who, UPLOAD(NAME_OBJECT, "", none, .ids = ids, .number = 4, .tag = tag(name))));
    DO(from(who, UPLOAD(FINISH_OBJECT, "", sums(), .ids = ids, .number = 4, .tag = tag(name),
                        .sha256 = hash("", "data"))));
    return ids;
}

static inline struct command attachment(const char *channel, const char *who, struct bytes ids)
{
    struct command command = from(who, message(channel, who, "attached"));
    command.file_ids = ids;
    return command;
}

static inline struct command creation(const char *channel, const char *who)
{
    return from(who, COMMAND(CREATE_CHANNEL, .channel_id = TEXT(channel), .sender_id = TEXT(who)));
}

static inline struct command marking(const char *channel, const char *who, uint64_t sequence)
{
    return by(who, COMMAND(MARK_READ, .channel_id = TEXT(channel), .sequence = sequence));
}

static inline struct command subscription(const char *who, const char *session,
                                          const char *endpoint)
{
    return PUSH(REGISTER, .user_id = TEXT(who), .endpoint = TEXT(endpoint),
                .point = named(who, "point", PUSH_POINT_BYTES),
                .auth = named(who, "auth", PUSH_AUTH_BYTES),
                .session = named(who, session, ACCOUNT_KEY_BYTES));
}

/* Finishes `entry`, for the encoders that write a whole command. */
static inline struct command decoded(struct buf *entry)
{
    struct command command;
    CHECK(command_decode(keep(entry), &command) == 0);
    return command;
}

static inline struct command with_event(struct admin_event event, struct command command)
{
    struct buf value = {0};
    admin_event_encode(&event, &value);
    command.event = keep(&value);
    return command;
}

static inline struct command with_extras(const struct message_extras *extras,
                                         struct command command)
{
    struct buf value = {0};
    message_extras_encode(extras, &value);
    command.extras = keep(&value);
    command.has_rich_extras = message_extras_are_rich(extras);
    return command;
}

static inline struct command by_admin(const char *method, const char *target,
                                      struct command command)
{
    const struct admin_event event = {TEXT("root"), TEXT(method), TEXT(target),
                                      .list = EVENTS_OF_ADMINS, .may_repeat = 1};
    return with_event(event, from("root", command));
}

static inline struct command trimming(const char *channel)
{
    struct buf ids = {0};
    command_trim_add(&ids, TEXT(channel));
    return COMMAND(TRIM_CHANNELS, .channel_ids = keep(&ids));
}

static inline struct admin_event event_of(const char *who, const char *method, const char *channel)
{
    return (struct admin_event){
        .actor_id = TEXT(who), .method = TEXT(method), .target = TEXT(channel), .is_of_channel = 1};
}

static inline struct command trash(const char *who, uint64_t claims, enum trash_operation operation,
                                   const char *channel)
{
    struct buf value = {0};
    trash_change_encode(&(struct trash_change){operation, TEXT(channel), claims,
                                               operation == TRASH_PUT ? TEXT(who) : none, 0},
                        &value);
    const char *method = operation == TRASH_PUT ? "TrashChannel" : "RestoreChannel";
    return with_event(event_of(who, method, channel),
                      from(who, COMMAND(TRASH, .value = keep(&value))));
}

static inline struct command moving(const char *channel, const char *private_id, uint64_t claims,
                                    struct bytes members)
{
    const struct move_change change = {.operation = MOVE_CHANNEL,
                                       .options = MOVE_NEEDS_ACCOUNTS | MOVE_CALLER_HAS_ACCOUNT,
                                       .claims = claims,
                                       .channel_id = TEXT(channel),
                                       .private_id = TEXT(private_id),
                                       .member_ids = members,
                                       .roles = LIST("member")};
    struct buf value = {0};
    move_change_encode(&change, &value);
    return from("ann", COMMAND(MAKE_PRIVATE, .value = keep(&value)));
}

static inline struct command purging(const char *channel, uint64_t sequence)
{
    return COMMAND(PURGE_CHANNEL, .channel_id = TEXT(channel), .sequence = sequence);
}

static inline struct command rewriting(const char *channel, const char *who, uint64_t target)
{
    struct command edit = about(MESSAGE_EDIT, target, say(channel, who, LIST("ann"), false));
    edit.payload = TEXT("rewritten");
    edit.erases_earlier = true;
    return edit;
}

#endif
