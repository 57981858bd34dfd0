/* Private channels as the committed entries must leave them, and the checks of what a node shows to
 * a person. */
#include "node_sim_private.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "chat/trash/trash.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- names ---- */

struct sim_name sim_room_id(unsigned room)
{
    struct sim_name name;
    (void)snprintf(name.text, sizeof(name.text), PRIVATE_ID_PREFIX "%032u", room);
    return name;
}

unsigned sim_room_in(struct bytes id)
{
    struct sim_name name = {0};
    CHECK(id.size == PRIVATE_ID_BYTES);
    memcpy(name.text, id.data, id.size);
    return (unsigned)strtoul(name.text + strlen(PRIVATE_ID_PREFIX), NULL, 10);
}

struct bytes sim_person_id(unsigned person)
{
    static const char *const ids[SIM_PEOPLE] = {"p0", "p1", "p2", "p3", "p4"};
    CHECK(person < SIM_PEOPLE);
    return bytes_of_text(ids[person]);
}

static unsigned person_in(struct bytes id)
{
    return (unsigned)(((const char *)id.data)[1] - '0');
}

/* Returns SIM_PEOPLE for nobody's key. */
static unsigned person_of_key(struct bytes key)
{
    unsigned person = 0;
    for (; person < SIM_PEOPLE; person++) {
        uint8_t own[ACCOUNT_KEY_BYTES];
        account_subject_key(sim_person_id(person), own);
        if (bytes_equal(key, (struct bytes){own, sizeof(own)})) {
            break;
        }
    }
    return person;
}

/* ---- the model ---- */

struct sim_room sim_room_at(const struct sim_private *model, unsigned number, raft_index index)
{
    for (size_t i = model->state_count; i > 0; i--) {
        if (model->states[i - 1].number == number && model->states[i - 1].index <= index) {
            return model->states[i - 1];
        }
    }
    return (struct sim_room){.number = number};
}

static const struct sim_private_message *find_message(const struct sim_private *model,
                                                      unsigned room, uint64_t sequence)
{
    for (size_t i = 0; i < model->message_count; i++) {
        if (model->messages[i].room == room && model->messages[i].sequence == sequence) {
            return &model->messages[i];
        }
    }
    return NULL;
}

/* One committed command. */
struct entry {
    struct sim_private *model;
    const struct command *command;
    struct sim_private_effect *effect;
    struct sim_room room;
    unsigned sender;
    unsigned format;
    int64_t time_ms;
    bool is_changed;
};

static void touch(struct entry *entry)
{
    struct sim_room *room = &entry->room;
    room->time_ms = entry->time_ms > room->time_ms ? entry->time_ms : room->time_ms;
    entry->is_changed = true;
}

static void append(struct entry *entry, uint8_t kind, unsigned content)
{
    struct sim_private *model = entry->model;
    CHECK(model->message_count < sizeof(model->messages) / sizeof(model->messages[0]));
    model->messages[model->message_count++] = (struct sim_private_message){
        .room = entry->room.number,
        .sequence = ++entry->room.last_sequence,
        .target = entry->command->target_sequence,
        .kind = kind,
        .author = entry->sender,
        .content = content,
    };
    touch(entry);
}

static void join(struct entry *entry, unsigned person, uint64_t floor)
{
    entry->room.members |= 1u << person;
    entry->room.floors[person] = floor;
    entry->room.joined[person] = ++entry->model->join_count;
}

/* Returns the number of the members' direct channel; 0: they have none. */
static unsigned find_direct(const struct sim_private *model, unsigned members)
{
    for (size_t i = 0; i < model->state_count; i++) {
        const struct sim_room *room = &model->states[i];
        if ((room->flags & CONVERSATION_IS_DIRECT) != 0 && room->members == members) {
            return room->number;
        }
    }
    return 0;
}

static enum command_outcome create(struct entry *entry)
{
    struct sim_room *room = &entry->room;
    if (room->index != 0) { /* proposed twice */
        return sim_room_has(room, entry->sender) ? COMMAND_OK : COMMAND_CHANNEL_NOT_FOUND;
    }
    struct bytes list = entry->command->payload;
    struct bytes id;
    while (account_list_next(&list, &id)) {
        if (!sim_room_has(room, person_in(id))) {
            join(entry, person_in(id), 0);
        }
    }
    room->flags = entry->command->flags;
    bool is_direct = (room->flags & CONVERSATION_IS_DIRECT) != 0;
    unsigned existing = is_direct ? find_direct(entry->model, room->members) : 0;
    room->owner = is_direct ? SIM_PEOPLE : entry->sender;
    entry->effect->result = existing != 0 ? existing : room->number;
    entry->is_changed = existing == 0;
    return COMMAND_OK;
}

static enum command_outcome send_message(struct entry *entry)
{
    const struct command *command = entry->command;
    if (entry->effect->result != 0) {
        return COMMAND_OK; /* proposed twice */
    }
    if (command->message_kind == MESSAGE_EDIT) {
        const struct sim_private_message *target =
            find_message(entry->model, entry->room.number, command->target_sequence);
        if (target == NULL || target->kind != MESSAGE_PLAIN ||
            target->sequence < entry->room.floors[entry->sender]) {
            return COMMAND_TARGET_NOT_FOUND;
        }
        if (target->author != entry->sender && entry->room.owner != entry->sender) {
            return COMMAND_NOT_AUTHOR;
        }
    }
    append(entry, command->message_kind, (unsigned)command->sequence);
    entry->effect->result = entry->room.last_sequence;
    return COMMAND_OK;
}

static enum command_outcome add_members(struct entry *entry)
{
    struct sim_room *room = &entry->room;
    bool is_limited =
        (room->flags & CONVERSATION_SINCE_JOIN) != 0 || room->floors[entry->sender] != 0;
    struct bytes list = entry->command->payload;
    struct bytes id;
    while (account_list_next(&list, &id)) {
        if (!sim_room_has(room, person_in(id))) {
            append(entry, MESSAGE_JOINED, person_in(id));
            join(entry, person_in(id), is_limited ? room->last_sequence : 0);
        }
    }
    return COMMAND_OK;
}

static unsigned oldest_member(const struct sim_room *room)
{
    unsigned oldest = SIM_PEOPLE;
    for (unsigned i = 0; i < SIM_PEOPLE; i++) {
        if (sim_room_has(room, i) &&
            (oldest == SIM_PEOPLE || room->joined[i] < room->joined[oldest])) {
            oldest = i;
        }
    }
    return oldest;
}

static enum command_outcome remove_member(struct entry *entry)
{
    struct sim_room *room = &entry->room;
    unsigned person = person_in(entry->command->payload);
    if (person != entry->sender && room->owner != entry->sender) {
        return COMMAND_FORBIDDEN;
    }
    if (room->members == 1u << person && entry->format >= COMMAND_SAFE_FORMAT) {
        room->trashed = room->members;
        room->members = 0;
        touch(entry);
    } else if (sim_room_has(room, person)) {
        room->members &= ~(1u << person);
        room->owner = room->owner == person ? oldest_member(room) : room->owner;
        append(entry, MESSAGE_LEFT, person);
    }
    return COMMAND_OK;
}

static enum command_outcome set_owner(struct entry *entry)
{
    unsigned person = person_in(entry->command->payload);
    if (entry->room.owner != entry->sender) {
        return COMMAND_FORBIDDEN;
    }
    if (!sim_room_has(&entry->room, person)) {
        return COMMAND_NOT_MEMBER;
    }
    entry->room.owner = person;
    entry->is_changed = true;
    return COMMAND_OK;
}

static enum command_outcome decide(struct entry *entry)
{
    enum command_kind kind = entry->command->kind;
    if (kind == COMMAND_CREATE_PRIVATE) {
        return create(entry);
    }
    if (!sim_room_has(&entry->room, entry->sender)) {
        return COMMAND_CHANNEL_NOT_FOUND;
    }
    if (kind == COMMAND_SEND_MESSAGE) {
        return send_message(entry);
    }
    if ((entry->room.flags & CONVERSATION_IS_DIRECT) != 0) {
        return COMMAND_DIRECT_CHANNEL;
    }
    return kind == COMMAND_ADD_MEMBERS     ? add_members(entry)
           : kind == COMMAND_REMOVE_MEMBER ? remove_member(entry)
                                           : set_owner(entry);
}

static uint64_t stored_in(const struct sim_room *room)
{
    return room->members != 0 || room->trashed != 0 ? room->last_sequence : 0;
}

static void store_room(struct sim_private *model, raft_index index, struct sim_room room)
{
    CHECK(model->state_count < sizeof(model->states) / sizeof(model->states[0]));
    room.index = index;
    model->states[model->state_count++] = room;
}

void sim_private_expire(struct sim *sim, raft_index index, const struct command *command,
                        uint64_t *message_count)
{
    struct trash_change change;
    CHECK(trash_change_decode(command->value, &change) == 0);
    struct sim_room room = sim_room_at(
        sim->private_channels, sim_room_in(conversation_plain_id(change.channel_id)), index);
    if (room.trashed != 0 && command->timestamp_ms - room.time_ms >= (int64_t)change.keep_ms) {
        *message_count -= stored_in(&room);
        room.trashed = 0;
        store_room(sim->private_channels, index, room);
    }
}

void sim_private_apply(struct sim *sim, raft_index index, const struct command *command,
                       uint64_t *message_count)
{
    struct sim_private *model = sim->private_channels;
    unsigned sender = person_of_key((struct bytes){command->guard.subject, ACCOUNT_KEY_BYTES});
    const int64_t time_ms = command->timestamp_ms;
    struct command message;
    CHECK(sender < SIM_PEOPLE);
    if (command->kind == COMMAND_SEND_MESSAGES) { /* of one message */
        struct command_messages messages = command_messages_of(command);
        CHECK(command_messages_next(&messages, &message));
        command = &message;
    }
    const struct sim_room before = sim_room_at(model, sim_room_in(command->channel_id), index);
    struct entry entry = {.model = model,
                          .command = command,
                          .effect = &model->effects[command->sequence],
                          .room = before,
                          .sender = sender,
                          .format = sim_upgrade_format(sim),
                          .time_ms = time_ms};
    enum command_outcome outcome = decide(&entry);
    entry.effect->outcomes |= 1u << outcome;
    sim_trace(sim, "private entry %llu: operation %u of p%u, kind %d in channel %u, outcome %d",
              (unsigned long long)index, (unsigned)command->sequence, sender, (int)command->kind,
              before.number, (int)outcome);
    if (entry.is_changed) {
        store_room(model, index, entry.room);
        *message_count += stored_in(&entry.room) - stored_in(&before);
    }
}

/* ---- the nodes ---- */

static void compare_conversation(struct sim_node *node, const struct sim_room *room,
                                 const struct channel_info *info)
{
    struct buf value = {0};
    struct conversation found;
    CHECK(chat_find_conversation(node->boot.chat, info, &value) == 0);
    CHECK(RECORD_DECODE(conversation_record, buf_bytes(&value), &found) == 0);
    if (found.member_count != (uint64_t)__builtin_popcount(room->members) ||
        person_of_key(found.owner) != room->owner || info->last_sequence != room->last_sequence) {
        sim_violation(node->sim, "private channel %u on %s has another owner, size or end",
                      room->number, node->name);
    }
    buf_finish(&value);
}

struct sim_room sim_private_find(struct sim_node *node, unsigned number, unsigned person,
                                 struct channel_info *out)
{
    struct chat *chat = node->boot.chat;
    const struct sim_name name = sim_room_id(number);
    const struct bytes id = bytes_of_text(name.text);
    struct sim_room room = sim_room_at(node->sim->private_channels, number, chat_applied(chat));
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct buf listed = {0};
    account_subject_key(sim_person_id(person), key);
    int rc = chat_find_private(chat, id, key, out);
    CHECK(rc == 0 || rc == ERR_NOT_FOUND);
    CHECK(chat_list_private(chat, key, (struct bytes){0}, id, 1, &listed) == 0);
    bool is_member = sim_room_has(&room, person);
    bool is_listed = listed.size > 0;
    buf_finish(&listed);
    if ((rc == 0 && out->is_member) != is_member ||
        is_listed != (is_member || room.trashed == 1u << person)) {
        sim_violation(node->sim, "p%u is %s of private channel %u as of %llu, but not on %s",
                      person, is_member ? "a member" : "no member", number,
                      (unsigned long long)chat_applied(chat), node->name);
    }
    if (rc == 0) {
        compare_conversation(node, &room, out);
    }
    room.members = is_member ? room.members : 0;
    return room;
}

static bool is_same(const struct message *message, const struct sim_private_message *expected,
                    uint64_t floor)
{
    uint8_t number[sizeof(uint64_t)];
    struct bytes payload = {number, sizeof(number)};
    store_u64(number, expected->content);
    if (expected->kind == MESSAGE_JOINED || expected->kind == MESSAGE_LEFT) {
        payload = sim_person_id(expected->content);
    } else if (expected->kind == MESSAGE_EDIT && expected->target < floor) {
        payload.size = 0;
    }
    return message->kind == expected->kind && bytes_equal(message_payload(message), payload) &&
           bytes_equal(message_author_id(message), sim_person_id(expected->author));
}

void sim_private_check_page(struct sim_node *node, const struct sim_room *room, unsigned person,
                            const struct message_page *page)
{
    uint64_t floor = room->floors[person];
    for (size_t i = 0; i < page->count; i++) {
        const struct message *message = page->messages[i];
        if (message->sequence < floor || message->sequence > room->last_sequence) {
            sim_violation(node->sim, "p%u received message %llu of channel %u outside %llu to %llu",
                          person, (unsigned long long)message->sequence, room->number,
                          (unsigned long long)floor, (unsigned long long)room->last_sequence);
        }
        const struct sim_private_message *expected =
            find_message(node->sim->private_channels, room->number, message->sequence);
        if (expected == NULL || !is_same(message, expected, floor)) {
            sim_violation(node->sim, "p%u received other contents in message %llu of channel %u",
                          person, (unsigned long long)message->sequence, room->number);
        }
    }
    if (!page->has_more && page->last_sequence < room->last_sequence) {
        sim_violation(node->sim, "p%u misses messages of channel %u", person, room->number);
    }
}

void sim_private_compare(struct sim_node *node)
{
    const struct sim_private *model = node->sim->private_channels;
    for (unsigned number = 1; model != NULL && number <= model->operation_count; number++) {
        bool has_existed = sim_room_at(model, number, UINT64_MAX).index != 0;
        for (unsigned person = 0; has_existed && person < SIM_PEOPLE; person++) {
            struct channel_info info;
            (void)sim_private_find(node, number, person, &info);
        }
    }
}
