/* Schedules, replaces and cancels messages and reminders. The leader's job sends them. Each must be
 * stored exactly once, by the entry that takes it off the list, and never before its time, after
 * its cancellation or after its author was disabled. A series is stored by each entry that
 * moves it on, unless that is too late. */
#include "chat/scheduled/scheduled_queries.h"
#include "generators/generator.h"

#include <stdio.h>
#include <stdlib.h>

#define PREFIX "later "
#define OVERDUE_MS 2500 /* beyond the offset that a leader's clock may have */

enum state { UNKNOWN, WAITING, FAILED, GONE };

/* One request. Its text and its client id have its number. */
struct item {
    enum state state;
    int person;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    uint64_t id;
    uint64_t send_ms;
    raft_index life; /* 0: a reminder */
    bool repeats;
    bool was_disabled;
    unsigned stored_count; /* by the current entry */
};

struct model {
    uint64_t now_ms; /* of the last entry */
    size_t count;
    struct item items[TEAM_COMMANDS_MAX];
    uint64_t own_sequences[TEAM_PEOPLE];
};

static bool is_listed(const struct item *item)
{
    return item->state == WAITING || item->state == FAILED;
}

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    struct sim *sim = draft->sim;
    struct scheduled_change change = {.claims.on_channel = REACH_PRIVATE};
    if (draft->person == TEAM_NONE) {
        return false;
    }
    for (size_t i = 0; i < model->count; i++) {
        if (model->items[i].person == draft->person && sim_one_in(sim, 6)) {
            change.removed_id = model->items[i].id;
        }
    }
    if (change.removed_id == 0 || sim_one_in(sim, 2)) {
        const bool is_reminder = draft->channel == TEAM_NONE || sim_one_in(sim, 4);
        const uint64_t target = is_reminder || sim_one_in(sim, 2) ? 0 : team_recent_sequence(draft);
        buf_printf(&draft->payload, PREFIX "%zu", model->count);
        model->items[model->count++].person = draft->person;
        change.content.payload = buf_bytes(&draft->payload);
        change.added = (struct scheduled){
            .user_id = draft->command.author_id,
            .send_ms = model->now_ms + sim_below(sim, 1500),
            .channel_id = is_reminder ? (struct bytes){0} : draft->command.channel_id,
            .client_message_id = change.content.payload,
            .target_sequence = target,
            .thread = target != 0 ? THREAD_ONLY : THREAD_NONE,
            .mentions = {"\3bob", sizeof("\3bob")},
        };
        if (model->count % 3 == 0) {
            change.added.weekdays = 127;
            change.added.time_zone = bytes_of_text("UTC");
            change.added.time_of_day_ms = change.added.send_ms % SCHEDULED_DAY_MS;
        }
    }
    scheduled_change_encode(&change, &draft->value);
    draft->command = (struct command){.kind = COMMAND_SCHEDULED,
                                      .value = buf_bytes(&draft->value),
                                      .guard = draft->command.guard};
    return true;
}

/* ---- the model ---- */

static void expect(const struct team_entry *entry, bool holds, const char *otherwise)
{
    if (!holds) {
        sim_violation(entry->sim, "entry %llu %s", (unsigned long long)entry->index, otherwise);
    }
}

static struct item *find_item(struct model *model, struct bytes text)
{
    char copy[32];
    if (!bytes_has_prefix(text, bytes_of_text(PREFIX))) {
        return NULL;
    }
    (void)snprintf(copy, sizeof(copy), "%.*s", (int)text.size, (const char *)text.data);
    return &model->items[strtoul(copy + sizeof(PREFIX) - 1, NULL, 10)];
}

static enum state read_state(struct chat *chat, const struct item *item, uint64_t *send_ms)
{
    struct scheduled stored;
    if (!team_is_found(CHAT_FIND(chat, NULL, &stored, scheduled_record, item->subject, item->id))) {
        return GONE;
    }
    *send_ms = stored.send_ms;
    return stored.weight > 0 ? WAITING : FAILED;
}

static void follow_change(struct model *model, const struct team_entry *entry)
{
    struct scheduled_change change;
    CHECK(scheduled_change_decode(entry->command.value, &change) == 0);
    struct item *item = find_item(model, change.content.payload);
    if (item != NULL && item->state != UNKNOWN) {
        expect(entry, entry->result.sequence == item->id, "schedules a message twice");
        return;
    }
    for (size_t i = 0; change.removed_id != 0 && i < model->count; i++) {
        if (model->items[i].id == change.removed_id) {
            expect(entry, is_listed(&model->items[i]), "cancels a message that is gone");
            model->items[i].state = GONE;
        }
    }
    if (item != NULL) {
        const int channel = team_find_channel(change.added.channel_id);
        expect(entry, change.added.send_ms > model->now_ms, "schedules for the past");
        item->state = WAITING;
        item->id = entry->result.sequence;
        item->send_ms = change.added.send_ms;
        item->repeats = scheduled_repeats(&change.added);
        item->life = channel != TEAM_NONE ? team_life(&entry->after->channels[channel]) : 0;
        account_subject_key(change.added.user_id, item->subject);
    }
}

struct reading {
    struct model *model;
    const struct team_entry *entry;
    raft_index life;
    bool has_missed; /* a limit has trimmed a message of this very entry */
};

static void count_message(void *context, const struct message *message)
{
    struct reading *reading = context;
    struct item *item = find_item(reading->model, message_payload(message));
    if (item != NULL) {
        expect(reading->entry, item->life == reading->life, "sends to the wrong channel");
        item->stored_count++;
    }
}

static void read_channel(struct reading *reading, const struct channel_info *channel,
                         uint64_t after)
{
    reading->has_missed |= channel->first_sequence > after + 1;
    team_walk_messages(reading->entry->reference, channel, after, count_message, reading);
}

static void read_own_channel(struct reading *reading, int person)
{
    struct chat *chat = reading->entry->reference;
    const struct bytes people = {team_person_id(person).data, team_person_id(person).size + 1};
    struct buf id = {0};
    struct private_id memory;
    struct channel_info own;
    if (team_is_found(chat_get_record(chat, conversation_key_of_direct(people), &id))) {
        CHECK(chat_find_kept_channel(chat, conversation_mark_id(buf_bytes(&id), &memory), &own) ==
              0);
        read_channel(reading, &own, reading->model->own_sequences[person]);
        reading->model->own_sequences[person] = own.last_sequence;
    }
    buf_finish(&id);
}

static void follow_sending(struct model *model, const struct team_entry *entry)
{
    struct reading reading = {.model = model, .entry = entry};
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        read_own_channel(&reading, i);
    }
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        reading.life = team_life(&entry->after->channels[i]);
        read_channel(&reading, &entry->after->channels[i],
                     entry->before->channels[i].last_sequence);
    }
    for (struct item *item = model->items; item < model->items + model->count; item++) {
        uint64_t send_ms = item->send_ms;
        const enum state state =
            item->state == WAITING ? read_state(entry->reference, item, &send_ms) : item->state;
        const bool has_moved = send_ms != item->send_ms;
        const bool is_late =
            item->life != 0 && item->send_ms + SCHEDULED_LATE_MS_MAX < model->now_ms;
        const bool is_sent =
            item->repeats ? has_moved && !is_late : item->state == WAITING && state == GONE;
        expect(entry, (state == item->state && !has_moved) || item->send_ms <= model->now_ms,
               "is early");
        expect(entry, !item->repeats || state == item->state || state == FAILED, "ends a series");
        expect(entry, (send_ms - item->send_ms) % SCHEDULED_DAY_MS == 0, "lets a series drift");
        expect(entry, item->stored_count <= is_sent, "stores a message that it must not");
        expect(entry, item->stored_count == is_sent || reading.has_missed, "loses a message");
        expect(entry, !is_sent || !item->was_disabled, "sends for a disabled account");
        item->state = state;
        item->send_ms = send_ms;
        item->stored_count = 0;
    }
    if (sim_one_in(entry->sim, 8)) {
        sim_faults_interrupt_leader(entry->sim);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    if (entry->command.kind == COMMAND_FINALIZE_14) {
        /* The last check finalizes with a bare majority, whose clocks may be ahead of the others'.
         * Once those are back, log time is earlier again, so nothing is overdue by this time. */
        return;
    }
    model->now_ms = entry->command.timestamp_ms > 0 ? (uint64_t)entry->command.timestamp_ms : 0;
    if (entry->command.kind == COMMAND_SCHEDULED && entry->result.outcome == COMMAND_OK) {
        follow_change(model, entry);
    } else if (entry->command.kind == COMMAND_SEND_DUE) {
        follow_sending(model, entry);
    }
    for (struct item *item = model->items; item < model->items + model->count; item++) {
        if (is_listed(item) && team_has_flag(entry->after, item->person, ACCOUNT_IS_DISABLED)) {
            item->was_disabled = true;
            item->state =
                team_has_flag(entry->after, item->person, ACCOUNT_IS_ERASED) ? GONE : item->state;
        }
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (const struct item *item = model->items; item < model->items + model->count; item++) {
        uint64_t send_ms = item->send_ms;
        if (item->state != UNKNOWN && (read_state(replica->chat, item, &send_ms) != item->state ||
                                       send_ms != item->send_ms)) {
            sim_violation(replica->sim, "scheduled message %llu on %s differs from the model",
                          (unsigned long long)item->id, replica->name);
        }
    }
}

static const char *find_open(const void *context, const struct team_state *state)
{
    const struct model *model = context;
    (void)state;
    for (const struct item *item = model->items; item < model->items + model->count; item++) {
        if (item->state == WAITING && item->send_ms + OVERDUE_MS < model->now_ms) {
            return "a scheduled message is overdue";
        }
    }
    return NULL;
}

const struct generator scheduled_generator = {
    .weight = 8,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
    .find_open = find_open,
};
