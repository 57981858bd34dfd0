/* What must hold after every turn of every node: Raft's own promises (Raft figure 3), that logs are
 * cut and votes are kept as they must be, and that all state machines are the one that the
 * committed entries make. The last is built here anew, from what is committed; clients' answers are
 * held against it (node_sim_clients.c). */
#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "chat/channels/apply_trim.h"
#include "chat/channels/channel_walk.h"
#include "chat/command.h"
#include "chat/records/checker.h"
#include "driver/node_internal.h"
#include "lib/store_digest.h"
#include "node_sim.h"
#include "storage/wal_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An entry that some log has held. Log matching: who has it has this one, behind that one. */
struct seen {
    raft_term term;
    raft_term previous_term;
    uint64_t checksum;
    uint64_t holders[SIM_NODES_MAX]; /* which incarnation of each had it durably; 0: none */
};

struct place {
    struct seen *seen;
    size_t seen_count;
    bool is_committed;
    raft_term term;         /* of the committed one */
    raft_term commit_term;  /* a leader of a later one has it */
    uint64_t result_hash;   /* of all results up to here; 0: nobody has stood here yet */
    uint64_t content_hash;  /* of what was written lately; 0: not known */
    uint64_t message_count; /* in the model, as of the committed entry */
};

struct effect {
    bool has_missed_target;
    bool has_met_hold;
    raft_index index;  /* 0: none yet */
    uint64_t sequence; /* of a message; CREATE_CHANNEL: who has created the channel */
    unsigned count;
    raft_index refused; /* the last entry that found no channel; 0: none */
};

/* Where a message was stored before its client id was forgotten. */
struct earlier_effect {
    sim_operation operation;
    raft_index index;
    uint64_t sequence;
};

struct stored {
    raft_index index;
    sim_operation operation;
    int64_t timestamp_ms; /* messages only, as all below */
    uint64_t bytes;
    raft_index trimmed; /* by this entry; 0: it is there */
    uint64_t target_sequence;
    enum message_kind kind;
    raft_index erased; /* by this entry; 0: it has its payload */
    bool is_from_hook;
};

struct history {
    struct stored *items;
    size_t count;
};

/* From a creation to a deletion. */
struct life {
    raft_index created;
    sim_operation creator;
    raft_index ended; /* 0: it is there */
};

#define LIVES_MAX 512

struct channel {
    struct life lives[LIVES_MAX];
    size_t life_count;
    struct history messages;
    struct store_channel_state ids; /* what is known of client ids: marks, forgotten_sequence */
    raft_index limited;             /* the last change of its retention */
    struct store_retention retention;
    uint64_t trimmed_sequence;
    uint64_t bytes; /* of the messages that are there */
};

/* A hard state that is on its way to the disk, and there after so many commits. */
struct coming_state {
    uint64_t commits;
    struct wal_hard_state state;
};

#define COMING_MAX 4

struct node_check {
    uint64_t life;
    struct coming_state coming[COMING_MAX];
    size_t coming_count;
    raft_term *terms; /* of its log as it was checked last, by index */
    size_t terms_capacity;
    raft_index last;
    raft_index commit;
    raft_index first_commit; /* what its store had at the start, or it knew when elected */
    bool was_leader;
    raft_term leader_term;
    raft_index durable_applied;
    bool is_known;        /* its disk is as it was after its last turn */
    uint64_t incarnation; /* whose hard state it is */
    raft_term term;
    char voted_for[CLUSTER_NODE_ID_BYTES_MAX + 1];
};

#define ADMITTED_MAX 256

/* What a voter's hard state came to in one turn. It is durable, or was made so just before the
 * voter died. Votes in the terms from `from` up to the new one, exclusively, are not seen: they
 * were overtaken in that very turn, and hold, since the voter is beyond their term. */
struct vote {
    raft_term from;
    raft_term term;
    raft_member voter;
    uint64_t incarnation;  /* the voter's */
    raft_member candidate; /* RAFT_NO_MEMBER: none yet */
};

struct sim_check {
    struct place *places; /* by index */
    size_t capacity;
    raft_index committed;
    struct vote *votes;
    size_t vote_count;
    raft_member *leaders; /* by term; -1: none */
    size_t leaders_count;
    struct node_check nodes[SIM_NODES_MAX];
    struct raft_config config;       /* as of what is committed */
    struct raft_config complete;     /* by second ADMITs: of these there is durable proof */
    uint64_t admitted[ADMITTED_MAX]; /* all incarnations that ever were */
    size_t admitted_count;
    struct {
        uint64_t incarnation;
        raft_index index;
    } proposed[ADMITTED_MAX]; /* by the ADMITs in any log */
    size_t proposed_count;
    struct channel channels[SIM_CHANNELS_MAX];
    struct history values[SIM_KEYS_MAX]; /* operation 0: a delete */
    struct effect *effects;              /* by operation */
    size_t effects_count;
    struct earlier_effect *earlier;
    size_t earlier_count;
    uint64_t message_count;
    bool had_one_voter;
};

static void *grow(void *data, size_t *count, size_t needed, size_t size)
{
    if (needed <= *count) {
        return data;
    }
    size_t more = 2 * needed + 64;
    uint8_t *grown = realloc(data, more * size);
    CHECK(grown != NULL);
    memset(grown + *count * size, 0, (more - *count) * size);
    *count = more;
    return grown;
}

static struct place *place_at(struct sim_check *check, raft_index index)
{
    check->places = grow(check->places, &check->capacity, index + 1, sizeof(*check->places));
    return &check->places[index];
}

/* ---- the state machine ---- */

static struct effect *effect_of(struct sim_check *check, sim_operation operation)
{
    check->effects =
        grow(check->effects, &check->effects_count, operation + 1, sizeof(*check->effects));
    return &check->effects[operation];
}

static void add_stored(struct history *history, raft_index index, sim_operation operation)
{
    if ((history->count & (history->count - 1)) == 0) {
        size_t capacity = history->count == 0 ? 1 : 2 * history->count;
        history->items = realloc(history->items, capacity * sizeof(*history->items));
        CHECK(history->items != NULL);
    }
    history->items[history->count++] = (struct stored){.index = index, .operation = operation};
}

/* "c2" is 2, "op17" is 17, "17" is 17. */
static uint64_t number_in(struct bytes text)
{
    const char *at = text.data;
    uint64_t number = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (at[i] >= '0' && at[i] <= '9') {
            number = 10 * number + (uint64_t)(at[i] - '0');
        }
    }
    return number;
}

sim_operation sim_operation_in(struct bytes payload)
{
    uint64_t number = load_u64(payload.data);
    return number >> 56 == 0 ? number : number_in((struct bytes){payload.data, 8});
}

static bool is_there(const struct channel *channel)
{
    return channel->life_count > 0 && channel->lives[channel->life_count - 1].ended == 0;
}

static void trim_one(struct sim_check *check, struct channel *channel, raft_index index)
{
    struct stored *message = &channel->messages.items[channel->trimmed_sequence++];
    message->trimmed = index;
    channel->bytes -= message->bytes;
    check->message_count--;
}

/* Never a replica's clock: the command's time, or the channel's when that is later. */
static int64_t time_of(const struct channel *channel, const struct command *command)
{
    int64_t last_ms = channel->ids.last_timestamp_ms;
    return command->timestamp_ms > last_ms ? command->timestamp_ms : last_ms;
}

/* The newest message stays, unless it is too old and expire_newest is set. */
static void trim(struct sim *sim, struct channel *channel, const struct store_retention *limits,
                 raft_index index, int64_t now_ms)
{
    while (!sim_team_stops_trims(sim)) {
        uint64_t left = channel->messages.count - channel->trimmed_sequence;
        if (left == 0) {
            return;
        }
        int64_t age_ms = now_ms - channel->messages.items[channel->trimmed_sequence].timestamp_ms;
        bool is_old = limits->max_age_ms != 0 && age_ms >= (int64_t)limits->max_age_ms;
        if (left == 1 && !(is_old && limits->expire_newest != 0)) {
            return;
        }
        if (!is_old && (limits->max_messages == 0 || left <= limits->max_messages) &&
            (limits->max_bytes == 0 || channel->bytes <= limits->max_bytes)) {
            return;
        }
        trim_one(sim->check, channel, index);
    }
}

/* The operation is in target_sequence, which these commands have no use for. */
static void apply_life(struct sim *sim, raft_index index, const struct command *command)
{
    struct sim_check *check = sim->check;
    struct channel *channel = &check->channels[number_in(command->channel_id)];
    struct effect *effect = effect_of(check, command->target_sequence);
    effect->count++;
    if (!is_there(channel)) {
        effect->refused = index;
        return;
    }
    if (command->kind != COMMAND_UPDATE_CHANNEL && sim_team_covers_all(sim)) {
        effect->has_met_hold = true;
        return;
    }
    if (command->kind == COMMAND_UPDATE_CHANNEL) {
        int64_t now_ms = time_of(channel, command);
        channel->retention = command->retention;
        channel->limited = index;
        apply_note_time(&channel->ids, now_ms);
        channel->ids.retention = command->retention;
        trim(sim, channel, &channel->retention, index, now_ms);
    }
    while (command->kind == COMMAND_DELETE_CHANNEL &&
           channel->trimmed_sequence < channel->messages.count) {
        trim_one(check, channel, index);
    }
    if (command->kind == COMMAND_DELETE_CHANNEL) {
        channel->lives[channel->life_count - 1].ended = index;
        channel->retention = (struct store_retention){0};
        channel->ids = (struct store_channel_state){
            .last_sequence = channel->ids.last_sequence,
            .last_timestamp_ms = channel->ids.last_timestamp_ms,
            .forgotten_sequence = channel->ids.last_sequence,
        };
    }
    while (command->kind == COMMAND_PURGE_CHANNEL &&
           channel->trimmed_sequence < command->sequence &&
           channel->trimmed_sequence < channel->messages.count) {
        trim_one(check, channel, index);
    }
    effect->index = index;
    effect->sequence = channel->trimmed_sequence + 1;
}

/* Whether the message that another one is about is there, and of a right kind and author. */
static bool has_target(const struct channel *channel, const struct command *command)
{
    uint64_t sequence = command->target_sequence;
    if (sequence <= channel->trimmed_sequence || sequence > channel->messages.count) {
        return false;
    }
    const struct stored *target = &channel->messages.items[sequence - 1];
    if (target->is_from_hook) {
        return command->message_kind == MESSAGE_REACTION;
    }
    if (command->message_kind == MESSAGE_DELETE) {
        return target->kind == MESSAGE_PLAIN || target->kind == MESSAGE_REACTION;
    }
    return target->kind == MESSAGE_PLAIN && target->erased == 0;
}

/* Erases a message and its edits. */
static void erase(struct channel *channel, raft_index index, uint64_t sequence)
{
    struct history *messages = &channel->messages;
    for (size_t i = (size_t)sequence - 1; i < messages->count; i++) {
        struct stored *message = &messages->items[i];
        bool is_edit = message->kind == MESSAGE_EDIT && message->target_sequence == sequence;
        if ((i + 1 == sequence || is_edit) && message->erased == 0) {
            message->erased = index;
        }
    }
}

static bool is_channel_there(const struct sim_check *check, struct bytes id)
{
    return *(const char *)id.data == 'c' && is_there(&check->channels[number_in(id)]);
}

static void apply_trim_channels(struct sim *sim, raft_index index, const struct command *command)
{
    const struct store_retention policy = {
        .max_age_ms = sim_team_public_age_ms(sim, command->timestamp_ms), .expire_newest = 1};
    struct bytes ids = command->channel_ids;
    struct bytes id;
    while (command_trim_next(&ids, &id)) {
        if (is_channel_there(sim->check, id)) {
            struct channel *channel = &sim->check->channels[number_in(id)];
            trim(sim, channel, &channel->retention, index, time_of(channel, command));
            trim(sim, channel, &policy, index, command->timestamp_ms);
        }
    }
}

static void apply_create(struct sim_check *check, raft_index index, const struct command *command)
{
    struct channel *channel = &check->channels[number_in(command->channel_id)];
    struct effect *effect = effect_of(check, number_in(command->name));
    effect->count++;
    if (!is_there(channel)) {
        CHECK(channel->life_count < LIVES_MAX);
        channel->lives[channel->life_count++] =
            (struct life){.created = index, .creator = number_in(command->name)};
        if (command->resets_time) {
            channel->ids.last_timestamp_ms = command->timestamp_ms;
        }
    }
    effect->index = index;
    effect->sequence = channel->lives[channel->life_count - 1].creator;
}

/* Whether the channel knows the message's client id. What is checked here is what was promised: at
 * least the window, and not much longer. Which it is in between is the node's own rule. */
static bool is_id_known(const struct channel *channel, const struct effect *effect, int64_t now_ms)
{
    if (effect->index == 0) {
        return false;
    }
    bool is_known = effect->sequence > channel->trimmed_sequence ||
                    effect->sequence > apply_forgotten_sequence(&channel->ids, now_ms);
    const struct life *life = &channel->lives[channel->life_count - 1];
    if (effect->index < life->created) {
        CHECK(!is_known); /* the ids of a deleted channel go with it */
        return false;
    }
    uint64_t window_ms = channel->retention.dedupe_window_ms;
    if (effect->index > channel->limited) {
        uint64_t age_ms =
            (uint64_t)(now_ms - channel->messages.items[effect->sequence - 1].timestamp_ms);
        CHECK(is_known || (window_ms != 0 && age_ms >= window_ms));
        CHECK(!is_known || window_ms == 0 || age_ms <= window_ms + window_ms / 8 + 1 ||
              effect->sequence > channel->trimmed_sequence);
    }
    return is_known;
}

static void note_effect(struct sim_check *check, sim_operation operation, raft_index index,
                        uint64_t sequence)
{
    struct effect *effect = effect_of(check, operation);
    if (effect->index != 0) {
        if ((check->earlier_count & (check->earlier_count - 1)) == 0) {
            size_t capacity = check->earlier_count == 0 ? 1 : 2 * check->earlier_count;
            check->earlier = realloc(check->earlier, capacity * sizeof(*check->earlier));
            CHECK(check->earlier != NULL);
        }
        check->earlier[check->earlier_count++] =
            (struct earlier_effect){operation, effect->index, effect->sequence};
    }
    effect->index = index;
    effect->sequence = sequence;
}

/* False if the message is refused for its files. A repetition does not look for them. */
static bool finds_files(struct sim *sim, raft_index index, const struct command_guard *guard,
                        const struct command *message)
{
    const struct channel *channel = &sim->check->channels[number_in(message->channel_id)];
    return message->file_ids.size == 0 || !is_there(channel) ||
           is_id_known(channel, effect_of(sim->check, sim_operation_in(message->payload)),
                       time_of(channel, message)) ||
           sim_files_claim(sim, index, guard, message);
}

static void apply_send(struct sim *sim, raft_index index, const struct command *command)
{
    struct sim_check *check = sim->check;
    struct channel *channel = &check->channels[number_in(command->channel_id)];
    sim_operation operation = sim_operation_in(command->payload);
    struct effect *effect = effect_of(check, operation);
    effect->count++;
    if (!is_there(channel)) {
        effect->refused = index;
        return;
    }
    int64_t now_ms = time_of(channel, command);
    if (command->client_message_id.size > 0 && is_id_known(channel, effect, now_ms)) {
        return;
    }
    if (command->message_kind != MESSAGE_PLAIN && !has_target(channel, command)) {
        effect->has_missed_target = true;
        return;
    }
    if (command->message_kind == MESSAGE_DELETE) {
        erase(channel, index, command->target_sequence);
        sim_files_erase(sim, index, (unsigned)number_in(command->channel_id),
                        command->target_sequence);
    }
    if (channel->retention.dedupe_window_ms != 0) {
        apply_note_time(&channel->ids, now_ms);
    }
    add_stored(&channel->messages, index, operation);
    struct stored *message = &channel->messages.items[channel->messages.count - 1];
    message->kind = (enum message_kind)command->message_kind;
    message->target_sequence = command->target_sequence;
    message->timestamp_ms = now_ms;
    message->is_from_hook = command->is_from_hook;
    message->bytes = command->author_id.size + command->client_message_id.size +
                     command->payload.size +
                     sim_files_attach(sim, index, command->file_ids, channel->messages.count);
    channel->bytes += message->bytes;
    check->message_count++;
    channel->ids.last_sequence = channel->messages.count;
    channel->ids.last_timestamp_ms = now_ms;
    trim(sim, channel, &channel->retention, index, now_ms);
    note_effect(check, operation, index, channel->messages.count);
}

/* All messages or none. */
static void apply_batch(struct sim *sim, raft_index index, const struct command *command)
{
    struct sim_check *check = sim->check;
    struct command_messages messages = command_messages_of(command);
    struct command message;
    bool is_whole = true;
    while (command_messages_next(&messages, &message)) {
        is_whole = is_whole && is_channel_there(check, message.channel_id) &&
                   finds_files(sim, index, &command->guard, &message);
    }
    messages = command_messages_of(command);
    while (command_messages_next(&messages, &message)) {
        if (is_whole) {
            apply_send(sim, index, &message);
        } else {
            struct effect *effect = effect_of(check, sim_operation_in(message.payload));
            effect->count++;
            effect->refused = index;
        }
    }
}

static void apply_command(struct sim *sim, raft_index index, struct bytes data)
{
    struct sim_check *check = sim->check;
    struct command command;
    if (sim_team_apply(sim, index, data, &check->message_count)) {
        return;
    }
    CHECK(command_decode(data, &command) == 0);
    if (command.reach != 0 || command.kind == COMMAND_CREATE_PRIVATE) {
        sim_private_apply(sim, index, &command, &check->message_count);
        return;
    }
    if (command.kind == COMMAND_TRASH) {
        sim_private_expire(sim, index, &command, &check->message_count);
        return;
    }
    if (!sim_accounts_apply(sim, index, &command)) {
        return;
    }
    switch (command.kind) {
    case COMMAND_CREATE_CHANNEL:
        apply_create(check, index, &command);
        break;
    case COMMAND_SEND_MESSAGE:
        if (finds_files(sim, index, &command.guard, &command)) {
            apply_send(sim, index, &command);
        }
        break;
    case COMMAND_SEND_MESSAGES:
        apply_batch(sim, index, &command);
        break;
    case COMMAND_FILE:
        sim_files_apply(sim, index, &command);
        break;
    case COMMAND_HOOK: {
        struct command post;
        if (sim_hooks_apply(sim, index, &command, &post)) {
            apply_send(sim, index, &post);
        }
        break;
    }
    case COMMAND_KV_SET: {
        struct effect *effect = effect_of(check, number_in(command.value));
        effect->count++;
        effect->index = index;
        add_stored(&check->values[number_in(command.key)], index, number_in(command.value));
        break;
    }
    case COMMAND_KV_DELETE:
        add_stored(&check->values[number_in(command.key)], index, 0);
        break;
    case COMMAND_UPDATE_CHANNEL:
    case COMMAND_PURGE_CHANNEL:
        apply_life(sim, index, &command);
        break;
    case COMMAND_DELETE_CHANNEL:
        apply_life(sim, index, &command);
        sim_hooks_forget(sim, index, (unsigned)number_in(command.channel_id));
        break;
    case COMMAND_TRIM_CHANNELS:
        apply_trim_channels(sim, index, &command);
        break;
    case COMMAND_LEFTOVERS: /* readers see no difference */
    case COMMAND_ACCOUNT:
    case COMMAND_ACCOUNT_EXTENDED:
    case COMMAND_FINALIZE_12:
    case COMMAND_FINALIZE_13:
    case COMMAND_FINALIZE_14:
        break;
    default:
        CHECK(!"a command that the clients send");
    }
}

/* Retention goes by the time in commands, as trim() above does. So nothing is trimmed early if no
 * command is dated ahead of the true time. A single voter has no other clock to go by. */
static void check_time(struct sim *sim, raft_index index, struct bytes data)
{
    int64_t ahead_ms = command_stamp_of(data) - (SIM_EPOCH_MS + (int64_t)(sim->now_ns / MS));
    bool had_one_voter = sim->levels.founder_count == 1 || sim->check->had_one_voter;
    if (ahead_ms > SIM_CLOCK_ERROR_MS && !had_one_voter) {
        sim_violation(sim, "entry %llu is dated %lld ms ahead, by one wrong clock",
                      (unsigned long long)index, (long long)ahead_ms);
    }
}

/* ---- the log ---- */

/* False if its disk has died. */
static bool read_entry(struct sim_node *node, raft_index index, struct wal_entry *out)
{
    int rc = wal_read(node->boot.wal, index, out);
    if (rc != 0 && !node->is_dying) {
        sim_violation(node->sim, "%s cannot read its entry %llu: %s", node->name,
                      (unsigned long long)index, error_text(rc));
    }
    return rc == 0;
}

static uint64_t checksum_entry(const struct wal_entry *entry)
{
    return entry->data.size == 0 ? entry->type
                                 : checksum64_seed(entry->type, entry->data.data, entry->data.size);
}

static void note_admitted(struct sim_check *check, uint64_t incarnation)
{
    for (size_t i = 0; i < check->admitted_count; i++) {
        if (check->admitted[i] == incarnation) {
            return;
        }
    }
    if (check->admitted_count < ADMITTED_MAX) {
        check->admitted[check->admitted_count++] = incarnation;
    }
}

static int id_of(const struct sim_node *node, raft_member member)
{
    return sim_id_of(node_name(node->node, member));
}

/* The same with ids in place of the node's own numbers. */
static struct raft_config config_by_id(const struct sim_node *node, const struct raft_config *own)
{
    struct raft_config config = {.is_founded = own->is_founded};
    RAFT_FOR_EACH (i, raft_config_members(own)) {
        int id = id_of(node, i);
        config.voters |= (uint32_t)raft_has(own->voters, i) << id;
        config.learners |= (uint32_t)raft_has(own->learners, i) << id;
        config.replicas |= (uint32_t)raft_has(own->replicas, i) << id;
        config.incarnations[id] = own->incarnations[i];
        config.replaces[id] = (uint8_t)(id_of(node, own->replaces[i] - 1) + 1);
        config.joined[id] = own->joined[i];
        config.who[id] = own->who[i];
    }
    return config;
}

static struct raft_change change_by_id(struct sim_node *node, const struct wal_entry *entry)
{
    struct raft_change change;
    CHECK(node_change_decode(node->node, entry->data, &change) == 0);
    change.member = id_of(node, change.member);
    change.config = config_by_id(node, &change.config);
    return change;
}

/* The second ADMIT in a log says that the first was committed, though whoever knew may have died
 * before he told. (One that was overwritten, and proposed again elsewhere, passes for it.) */
static void note_proposed(struct sim_node *node, raft_index index, const struct wal_entry *entry)
{
    struct sim_check *check = node->sim->check;
    const struct raft_change change = change_by_id(node, entry);
    if (change.kind == RAFT_CHANGE_MEMBERS) {
        check->had_one_voter |= __builtin_popcount(change.config.voters) == 1;
        sim_members_note_entry(node->sim, index, &change.config);
        RAFT_FOR_EACH (i, change.config.voters) {
            note_admitted(check, change.config.incarnations[i]);
        }
    }
    if (change.kind != RAFT_CHANGE_ADMIT) {
        return;
    }
    for (size_t i = 0; i < check->proposed_count; i++) {
        if (check->proposed[i].incarnation == change.incarnation &&
            check->proposed[i].index != index) {
            note_admitted(check, change.incarnation);
            return;
        }
    }
    if (check->proposed_count < ADMITTED_MAX) {
        check->proposed[check->proposed_count].incarnation = change.incarnation;
        check->proposed[check->proposed_count++].index = index;
    }
}

static void check_entry(struct sim_node *node, raft_index index)
{
    uint64_t incarnation = wal_hard_state(node->boot.wal)->incarnation;
    struct wal_entry entry;
    if (!read_entry(node, index, &entry)) {
        return;
    }
    if (entry.type == RAFT_ENTRY_COMMAND && entry.data.size > 0) {
        sim_upgrade_check_fence(node, command_format(entry.data));
    }
    struct place *place = place_at(node->sim->check, index);
    raft_term previous_term = wal_term(node->boot.wal, index - 1);
    uint64_t checksum = checksum_entry(&entry);
    for (size_t i = 0; i < place->seen_count; i++) {
        const struct seen *seen = &place->seen[i];
        if (seen->term == entry.term) {
            if (seen->checksum != checksum || seen->previous_term != previous_term) {
                sim_violation(node->sim, "log matching: entry %llu of term %llu on %s differs",
                              (unsigned long long)index, (unsigned long long)entry.term,
                              node->name);
            }
            place->seen[i].holders[node->id] = incarnation;
            return;
        }
    }
    place->seen = realloc(place->seen, (place->seen_count + 1) * sizeof(*place->seen));
    CHECK(place->seen != NULL);
    struct seen *seen = &place->seen[place->seen_count++];
    *seen = (struct seen){entry.term, previous_term, checksum, {0}};
    seen->holders[node->id] = incarnation;
    if (entry.type == RAFT_ENTRY_CONFIG_CHANGE) {
        note_proposed(node, index, &entry);
    } else {
        sim_files_note_entry(node->sim, index, entry.term, entry.data);
    }
}

/* What is new in its log since the last turn, all of it durable by now. */
static void check_log(struct sim_node *node, struct node_check *own)
{
    const struct wal *wal = node->boot.wal;
    raft_index first = wal_first_index(wal);
    raft_index last = wal_durable_index(wal);
    own->durable_applied = chat_durable_applied(node->boot.chat);
    own->terms = grow(own->terms, &own->terms_capacity, last + 1, sizeof(*own->terms));
    for (raft_index i = last; i >= first && i > 0; i--) {
        if (i <= own->last && own->terms[i] == wal_term(wal, i)) {
            break;
        }
        own->terms[i] = wal_term(wal, i);
        check_entry(node, i);
    }
    own->last = last;
    /* While it dies, log and store may be on either side of an installed snapshot. */
    if (!node->is_dying && first > chat_durable_applied(node->boot.chat) + 1) {
        sim_violation(node->sim, "%s has cut its log to %llu, its store is at %llu", node->name,
                      (unsigned long long)first,
                      (unsigned long long)chat_durable_applied(node->boot.chat));
    }
}

static const struct vote *last_vote(const struct sim_check *check, raft_member voter)
{
    for (size_t i = check->vote_count; i > 0; i--) {
        if (check->votes[i - 1].voter == voter) {
            return &check->votes[i - 1];
        }
    }
    return NULL;
}

static void note_vote(struct sim_node *node, const struct wal_hard_state *state)
{
    struct sim_check *check = node->sim->check;
    const struct vote *last = last_vote(check, node->id);
    struct vote vote = {
        .from = state->term,
        .term = state->term,
        .voter = node->id,
        .incarnation = state->incarnation,
        .candidate = state->voted_for[0] == '\0' ? RAFT_NO_MEMBER : state->voted_for[1] - '0',
    };
    if (last != NULL && last->incarnation == vote.incarnation) {
        if (last->term == vote.term && last->candidate == vote.candidate) {
            return;
        }
        vote.from = last->term < vote.term ? last->term : vote.term;
    }
    if ((check->vote_count & (check->vote_count - 1)) == 0) {
        size_t capacity = check->vote_count == 0 ? 1 : 2 * check->vote_count;
        check->votes = realloc(check->votes, capacity * sizeof(*check->votes));
        CHECK(check->votes != NULL);
    }
    check->votes[check->vote_count++] = vote;
}

/* Terms only grow, and a vote is for one: durable, so it must outlive the process too. */
static void check_hard_state(struct sim_node *node, struct node_check *own,
                             const struct wal_hard_state *state)
{
    if (own->incarnation == state->incarnation) {
        bool is_other_vote = state->term == own->term && own->voted_for[0] != '\0' &&
                             strcmp(own->voted_for, state->voted_for) != 0;
        if (state->term < own->term || is_other_vote) {
            sim_violation(node->sim, "%s stood in term %llu for \"%s\", now in %llu for \"%s\"",
                          node->name, (unsigned long long)own->term, own->voted_for,
                          (unsigned long long)state->term, state->voted_for);
        }
    }
    own->incarnation = state->incarnation;
    own->term = state->term;
    strcpy(own->voted_for, state->voted_for);
    note_vote(node, state);
}

static void follow_hard_state(struct sim_node *node, struct node_check *own)
{
    const struct wal *wal = node->boot.wal;
    const struct wal_hard_state *state = wal_hard_state(wal);
    bool is_committing = wal->is_writing && wal->write.kind == WRITE_COMMIT;
    uint64_t commits = wal->stats.commits + is_committing + wal->is_hard_state_staged;
    struct coming_state *last = &own->coming[own->coming_count];
    if (own->coming_count > 0 && last[-1].commits == commits) {
        last[-1].state = *state; /* the one before is not written by itself */
    } else if (own->coming_count == 0 || memcmp(&last[-1].state, state, sizeof(*state)) != 0) {
        CHECK(own->coming_count < COMING_MAX);
        *last = (struct coming_state){commits, *state};
        own->coming_count++;
    }
    while (own->coming_count > 0 && own->coming[0].commits <= wal->stats.commits) {
        struct wal_hard_state durable = own->coming[0].state;
        memmove(own->coming, own->coming + 1, --own->coming_count * sizeof(own->coming[0]));
        check_hard_state(node, own, &durable);
    }
}

/* ---- commits ---- */

/* Whether this incarnation of the node had the entry, or what it did, on its disk. */
static bool has_held(const struct sim_check *check, int id, uint64_t incarnation, raft_index index,
                     raft_term term)
{
    const struct place *place = &check->places[index];
    if (check->nodes[id].incarnation == incarnation && check->nodes[id].durable_applied >= index) {
        return true;
    }
    for (size_t i = 0; i < place->seen_count; i++) {
        if (place->seen[i].term == term && place->seen[i].holders[id] == incarnation) {
            return true;
        }
    }
    return false;
}

static bool has_majority_held(const struct sim_check *check, const struct raft_config *config,
                              raft_index index, raft_term term)
{
    int holders = 0;
    RAFT_FOR_EACH (i, config->voters) {
        holders += has_held(check, i, config->incarnations[i], index, term);
    }
    return holders > __builtin_popcount(config->voters) / 2;
}

/* What is committed is on the disks of a majority of voters that count: of those so far, or of
 * those of a later entry, which is in force as soon as it is in the log. Reads other entries. */
static void check_quorum(struct sim_node *node, raft_index index, raft_term term)
{
    const struct sim_check *check = node->sim->check;
    bool is_held = has_majority_held(check, &check->config, index, term);
    for (raft_index i = index + 1; !is_held && i <= wal_last_index(node->boot.wal); i++) {
        struct wal_entry entry;
        if (!read_entry(node, i, &entry)) {
            return;
        }
        if (entry.type == RAFT_ENTRY_CONFIG_CHANGE) {
            const struct raft_change change = change_by_id(node, &entry);
            is_held = change.kind == RAFT_CHANGE_MEMBERS &&
                      has_majority_held(check, &change.config, index, term);
        }
    }
    if (!is_held) {
        sim_violation(node->sim, "%s commits %llu of term %llu, which no majority holds",
                      node->name, (unsigned long long)index, (unsigned long long)term);
    }
}

static void commit_members(struct sim *sim, raft_index index, const struct raft_change *change)
{
    struct sim_check *check = sim->check;
    const struct raft_config *next = &change->config;
    sim_trace(sim, "members by %llu: voters %x, learners %x", (unsigned long long)index,
              next->voters, next->learners);
    if (__builtin_popcount(check->config.voters ^ next->voters) > 1) {
        sim_violation(sim, "entry %llu changes more than one voter", (unsigned long long)index);
    }
    RAFT_FOR_EACH (i, raft_config_members(&check->config) & ~raft_config_members(next)) {
        sim->nodes[i].was_removed = true;
    }
    RAFT_FOR_EACH (i, check->config.replicas & raft_config_members(next) & ~next->replicas) {
        if (!sim_members_is_promotion_asked(sim, i, index)) {
            sim_violation(sim, "entry %llu promotes the replica n%d unasked",
                          (unsigned long long)index, i);
        }
    }
    raft_config_apply(&check->config, change);
    check->complete = check->config;
}

/* GENESIS and MEMBERS count at once, an ADMIT when it is committed: without the one that it
 * admits. */
static void commit_change(struct sim_node *node, raft_index index, const struct wal_entry *entry)
{
    struct sim_check *check = node->sim->check;
    const struct raft_change change = change_by_id(node, entry);
    if (change.kind == RAFT_CHANGE_MEMBERS) {
        commit_members(node->sim, index, &change);
        check_quorum(node, index, entry->term);
        return;
    }
    if (change.kind == RAFT_CHANGE_GENESIS) {
        raft_config_apply(&check->config, &change);
        for (int i = 0; i < node->sim->levels.founder_count; i++) {
            note_admitted(check, change.config.incarnations[i]);
        }
        check->complete = check->config;
        check_quorum(node, index, entry->term);
        return;
    }
    check_quorum(node, index, entry->term);
    if (check->config.incarnations[change.member] == change.incarnation) {
        raft_config_apply(&check->complete, &change); /* membership.c: each comes twice */
    }
    raft_config_apply(&check->config, &change);
    note_admitted(check, change.incarnation);
}

/* False if its disk has died before the entry could be read. */
static bool commit_entry(struct sim_node *node, raft_index index, raft_term commit_term)
{
    struct sim *sim = node->sim;
    struct sim_check *check = sim->check;
    struct place *place = place_at(check, index);
    raft_term term = wal_term(node->boot.wal, index);
    if (place->is_committed) {
        if (place->term != term) {
            sim_violation(sim,
                          "state machine safety: entry %llu was committed in term %llu, %s "
                          "commits that of term %llu",
                          (unsigned long long)index, (unsigned long long)place->term, node->name,
                          (unsigned long long)term);
        }
        place->commit_term = commit_term < place->commit_term ? commit_term : place->commit_term;
        return true;
    }
    if (index != check->committed + 1) {
        sim_violation(sim, "%s commits %llu, but %llu is the last that is committed", node->name,
                      (unsigned long long)index, (unsigned long long)check->committed);
    }
    struct wal_entry entry;
    if (!read_entry(node, index, &entry)) {
        return false;
    }
    place->is_committed = true;
    place->term = entry.term;
    place->commit_term = commit_term;
    place->message_count = check->message_count;
    check->committed = index;
    sim_note(sim, checksum_entry(&entry) ^ entry.term);
    if (entry.type == RAFT_ENTRY_CONFIG_CHANGE) {
        commit_change(node, index, &entry);
        return true;
    }
    if (entry.data.size > 0) {
        check_time(sim, index, entry.data);
        sim_upgrade_apply(sim, index, entry.term, entry.data);
        apply_command(sim, index, entry.data);
        place->message_count = check->message_count;
    }
    check_quorum(node, index, entry.term);
    return true;
}

static void check_commits(struct sim_node *node, struct node_check *own,
                          const struct node_status *status)
{
    struct sim_check *check = node->sim->check;
    raft_index commit = status->raft.commit_index;
    raft_index first = wal_first_index(node->boot.wal);
    for (raft_index i = own->commit + 1; i <= commit; i++) {
        if (i >= first) {
            if (!commit_entry(node, i, status->raft.term)) {
                return;
            }
        } else if (i > check->committed) {
            sim_violation(node->sim, "%s has a snapshot of what nobody has committed: %llu",
                          node->name, (unsigned long long)i);
        }
    }
    /* Raft 5.4.2: a leader counts replicas of entries of its own term only. */
    bool is_counting = own->was_leader && own->leader_term == status->raft.term &&
                       status->raft.role == RAFT_LEADER && commit > own->commit &&
                       commit > own->first_commit;
    if (is_counting && wal_term(node->boot.wal, commit) != status->raft.term) {
        sim_violation(node->sim, "%s counts %llu of an older term", node->name,
                      (unsigned long long)commit);
    }
    own->commit = commit;
}

/* The model does not count the trimmed messages that a hold keeps. */
static uint64_t count_kept(struct chat *chat)
{
    struct channel_info channel = {0};
    uint64_t count = 0;
    for (size_t budget = 0; walk_next_channel(chat, &channel, &budget) == 0;) {
        count += channel.kept_count;
    }
    return count;
}

static void check_applied(struct sim_node *node, const struct node_status *status)
{
    struct sim *sim = node->sim;
    struct store_meta meta;
    chat_get_meta(node->boot.chat, &meta);
    raft_index applied = status->applied_index;
    if (applied > status->raft.commit_index || meta.applied_index != applied ||
        status->durable_applied_index > applied) {
        sim_violation(sim, "%s: commit %llu, applied %llu, state %llu, durable %llu", node->name,
                      (unsigned long long)status->raft.commit_index, (unsigned long long)applied,
                      (unsigned long long)meta.applied_index,
                      (unsigned long long)status->durable_applied_index);
    }
    if (applied == 0) {
        return;
    }
    struct place *place = place_at(sim->check, applied);
    if (place->result_hash != 0 && place->result_hash != meta.result_hash) {
        sim_violation(sim, "state machine safety: %s has other results up to %llu", node->name,
                      (unsigned long long)applied);
    }
    place->result_hash = meta.result_hash;
    /* This also finds a message that nobody waits for, stored after its sender lost access. */
    if (meta.message_count != place->message_count &&
        meta.message_count != place->message_count + count_kept(node->boot.chat)) {
        sim_violation(sim, "%s has %llu messages as of entry %llu, the model has %llu", node->name,
                      (unsigned long long)meta.message_count, (unsigned long long)applied,
                      (unsigned long long)place->message_count);
    }
    sim_accounts_compare(node, false);
    bool is_full = meta.content_from % CHAT_HASH_ENTRIES == 0 && meta.content_from < applied;
    if (is_full && place->content_hash != 0 && place->content_hash != meta.content_hash) {
        sim_violation(sim, "state machine safety: %s has written something else up to %llu",
                      node->name, (unsigned long long)applied);
    }
    place->content_hash = is_full ? meta.content_hash : place->content_hash;
    if (status->is_diverged) {
        sim_violation(sim, "%s says that it has applied something else", node->name);
    }
}

/* ---- leaders ---- */

static void check_completeness(struct sim_node *node, raft_term term)
{
    struct sim_check *check = node->sim->check;
    const struct wal *wal = node->boot.wal;
    for (raft_index i = wal_first_index(wal); i <= check->committed; i++) {
        const struct place *place = &check->places[i];
        if (place->commit_term < term && wal_term(wal, i) != place->term) {
            sim_violation(node->sim, "leader completeness: %s leads in term %llu without %llu",
                          node->name, (unsigned long long)term, (unsigned long long)i);
        }
    }
}

static bool was_admitted(const struct sim_check *check, uint64_t incarnation)
{
    for (size_t i = 0; i < check->admitted_count; i++) {
        if (check->admitted[i] == incarnation) {
            return true;
        }
    }
    return check->admitted_count == 0;
}

/* Whoever leads has the durable votes of a majority of members that were admitted. */
static void check_votes(struct sim_node *node, raft_term term)
{
    struct sim *sim = node->sim;
    const struct sim_check *check = sim->check;
    uint32_t voters = 0;
    uint32_t all = config_by_id(node, raft_newest_config(node->node->raft)).voters;
    if (all == 1u << node->id) {
        return; /* it leads at once, and its vote is in the log no later than its first entry */
    }
    for (size_t i = 0; i < check->vote_count; i++) {
        const struct vote *vote = &check->votes[i];
        bool is_for = vote->term == term ? vote->candidate == node->id
                                         : vote->from <= term && term < vote->term;
        if (is_for && was_admitted(check, vote->incarnation)) {
            voters |= all & 1u << vote->voter;
        }
    }
    if (__builtin_popcount(voters) <= __builtin_popcount(all) / 2) {
        sim_violation(sim, "%s leads in term %llu by %d votes that count", node->name,
                      (unsigned long long)term, __builtin_popcount(voters));
    }
}

static void check_leader(struct sim_node *node, struct node_check *own,
                         const struct raft_status *status)
{
    struct sim_check *check = node->sim->check;
    bool is_leader = status->role == RAFT_LEADER;
    if (!is_leader || (own->was_leader && own->leader_term == status->term)) {
        own->was_leader = is_leader;
        return;
    }
    size_t before = check->leaders_count;
    check->leaders =
        grow(check->leaders, &check->leaders_count, status->term + 1, sizeof(*check->leaders));
    for (size_t i = before; i < check->leaders_count; i++) {
        check->leaders[i] = RAFT_NO_MEMBER;
    }
    raft_member *leader = &check->leaders[status->term];
    /* The only voter leads before its vote is durable, unseen: it may do so in that term again. */
    bool is_again = *leader == node->id && status->voters == 1u << node->file.self;
    if (*leader != RAFT_NO_MEMBER && !is_again) {
        sim_violation(node->sim, "election safety: n%d and %s lead in term %llu", *leader,
                      node->name, (unsigned long long)status->term);
    }
    sim_trace(node->sim, "%s leads in term %llu, log to %llu", node->name,
              (unsigned long long)status->term, (unsigned long long)wal_last_index(node->boot.wal));
    *leader = node->id;
    own->was_leader = true;
    own->leader_term = status->term;
    /* An only voter may hear of a commit and be elected in one turn. */
    if (status->commit_index <= node->sim->check->committed) {
        own->first_commit = status->commit_index;
    }
    check_votes(node, status->term);
    check_completeness(node, status->term);
}

void sim_check_turn(struct sim_node *node)
{
    struct sim *sim = node->sim;
    struct node_check *own = &sim->check->nodes[node->id];
    struct node_status status;
    node_get_status(node->node, &status);
    if (own->life != node->life) {
        own->life = node->life;
        own->last = 0;
        own->commit = 0;
        own->coming_count = 0;
        own->was_leader = false;
    }
    own->is_known = !node->is_dying;
    if (node->is_dying) {
        /* Its last write may be done or not; what it did before, others may know. */
        node->disk.is_examined = true;
        note_vote(node, wal_hard_state(node->boot.wal));
        check_log(node, own);
        check_commits(node, own, &status);
        node->disk.is_examined = false;
        return;
    }
    follow_hard_state(node, own);
    check_log(node, own);
    check_leader(node, own, &status.raft);
    check_commits(node, own, &status);
    check_applied(node, &status);
    sim_upgrade_check_fence(node, chat_command_format(node->boot.chat));
    sim_coverage_note_turn(node, &status);
    sim_files_check_flight(node, &status);
    sim_members_check_replicas(node, &status.raft);
    if (sim->check->complete.incarnations[node->id] == own->incarnation && status.raft.is_whole) {
        node->is_damaged = false;
    }
    sim_note(sim, status.raft.term << 32 ^ status.applied_index);
    if (sim->is_tracing) {
        static const char *const roles[] = {"follower", "pre-candidate", "candidate", "leader"};
        sim_trace(sim, "%s %s term %llu leader %d last %llu commit %llu applied %llu durable %llu",
                  node->name, roles[status.raft.role], (unsigned long long)status.raft.term,
                  id_of(node, status.raft.leader), (unsigned long long)status.raft.last_index,
                  (unsigned long long)status.raft.commit_index,
                  (unsigned long long)status.applied_index,
                  (unsigned long long)status.durable_applied_index);
    }
}

/* A start without damage finds what the last turn left, and so does one with damage if the node
 * does not take another incarnation. */
void sim_check_start(struct sim_node *node)
{
    struct sim *sim = node->sim;
    struct node_check *own = &sim->check->nodes[node->id];
    const struct wal *wal = node->boot.wal;
    own->first_commit = chat_durable_applied(node->boot.chat);
    bool is_same = own->incarnation == wal_hard_state(wal)->incarnation;
    if (own->incarnation == 0) {
        return;
    }
    if (!is_same && !node->is_damaged) {
        sim_violation(sim, "%s finds damage that nobody made, and starts anew", node->name);
    }
    raft_index durable = chat_durable_applied(node->boot.chat);
    /* What it had done when it died is not known; but what was committed before it had to keep. */
    raft_index kept = own->last;
    if (!own->is_known && own->commit < kept) {
        kept = own->commit;
    }
    bool has_kept =
        kept <= durable || (wal_last_index(wal) >= kept && wal_term(wal, kept) == own->terms[kept]);
    if (is_same && !has_kept) {
        sim_violation(sim, "%s had entry %llu, starts with %llu, and takes itself for whole",
                      node->name, (unsigned long long)kept,
                      (unsigned long long)wal_last_index(wal));
    }
    /* The new incarnation has promised nothing yet. It is noted here, since a slow disk may keep
     * the node from writing another state before it ends. */
    if (!is_same) {
        own->last = 0;
        own->commit = 0;
        check_hard_state(node, own, wal_hard_state(wal));
    }
}

void sim_check_down(struct sim_node *node)
{
    node->sim->check->nodes[node->id].was_leader = false;
}

void sim_check_forget(struct sim_node *node)
{
    node->sim->check->nodes[node->id].incarnation = 0;
}

/* ---- looking ---- */

const struct raft_config *sim_check_members(const struct sim *sim)
{
    return &sim->check->config;
}

raft_index sim_check_committed(const struct sim *sim)
{
    return sim->check->committed;
}

bool sim_check_config(const struct sim *sim, struct raft_config *out)
{
    *out = sim->check->complete;
    return out->is_founded;
}

raft_index sim_check_channel_created(const struct sim *sim, unsigned channel)
{
    return sim->check->channels[channel].lives[0].created;
}

bool sim_check_is_there(const struct sim *sim, unsigned channel)
{
    return is_there(&sim->check->channels[channel]);
}

raft_index sim_check_life(const struct sim *sim, unsigned channel)
{
    const struct channel *own = &sim->check->channels[channel];
    return is_there(own) ? own->lives[own->life_count - 1].created : 0;
}

raft_index sim_check_channel_index(const struct sim *sim, unsigned channel, bool has_channel,
                                   raft_index from)
{
    const struct channel *own = &sim->check->channels[channel];
    raft_index since = 1;
    from = from == 0 ? 1 : from;
    for (size_t i = 0; i <= 2 * own->life_count; i++) {
        /* Before and behind each life there is none. */
        const struct life *life = &own->lives[i / 2];
        bool is_life = i % 2 == 1;
        raft_index change = i == 2 * own->life_count ? 0 : is_life ? life->ended : life->created;
        raft_index until = change == 0 ? SIM_NEVER : change - 1;
        if (is_life == has_channel && until >= from && until >= since) {
            return since > from ? since : from;
        }
        if (change == 0) {
            return 0;
        }
        since = change;
    }
    return 0;
}

raft_index sim_check_trimmed_index(const struct sim *sim, unsigned channel, uint64_t sequence)
{
    const struct history *messages = &sim->check->channels[channel].messages;
    return sequence == 0 || sequence > messages->count ? 0 : messages->items[sequence - 1].trimmed;
}

uint64_t sim_check_trimmed(const struct sim *sim, unsigned channel)
{
    return sim->check->channels[channel].trimmed_sequence;
}

uint64_t sim_check_channel_end(const struct sim *sim, unsigned channel)
{
    return sim->check->channels[channel].messages.count;
}

raft_index sim_check_message_index(const struct sim *sim, unsigned channel, uint64_t sequence)
{
    const struct history *messages = &sim->check->channels[channel].messages;
    return sequence == 0 || sequence > messages->count ? 0 : messages->items[sequence - 1].index;
}

sim_operation sim_check_message(const struct sim *sim, unsigned channel, uint64_t sequence)
{
    const struct history *messages = &sim->check->channels[channel].messages;
    return sequence == 0 || sequence > messages->count ? 0
                                                       : messages->items[sequence - 1].operation;
}

bool sim_check_is_from_hook(const struct sim *sim, unsigned channel, uint64_t sequence)
{
    const struct history *messages = &sim->check->channels[channel].messages;
    return sequence > 0 && sequence <= messages->count &&
           messages->items[sequence - 1].is_from_hook;
}

raft_index sim_check_erased_index(const struct sim *sim, unsigned channel, uint64_t sequence)
{
    const struct history *messages = &sim->check->channels[channel].messages;
    return sequence == 0 || sequence > messages->count ? 0 : messages->items[sequence - 1].erased;
}

bool sim_check_find(const struct sim *sim, sim_operation operation, raft_index *index,
                    uint64_t *sequence)
{
    if (operation >= sim->check->effects_count || sim->check->effects[operation].index == 0) {
        return false;
    }
    *index = sim->check->effects[operation].index;
    *sequence = sim->check->effects[operation].sequence;
    return true;
}

bool sim_check_find_message(const struct sim *sim, sim_operation operation, uint64_t sequence,
                            raft_index *index)
{
    const struct sim_check *check = sim->check;
    uint64_t newest = 0;
    if (sim_check_find(sim, operation, index, &newest) && newest == sequence) {
        return true;
    }
    for (size_t i = 0; i < check->earlier_count; i++) {
        const struct earlier_effect *effect = &check->earlier[i];
        if (effect->operation == operation && effect->sequence == sequence) {
            *index = effect->index;
            return true;
        }
    }
    return false;
}

bool sim_check_has_met_hold(const struct sim *sim, sim_operation operation)
{
    return operation < sim->check->effects_count && sim->check->effects[operation].has_met_hold;
}

raft_index sim_check_refused(const struct sim *sim, sim_operation operation)
{
    return operation < sim->check->effects_count ? sim->check->effects[operation].refused : 0;
}

bool sim_check_has_missed_target(const struct sim *sim, sim_operation operation)
{
    return operation < sim->check->effects_count &&
           sim->check->effects[operation].has_missed_target;
}

unsigned sim_check_count(const struct sim *sim, sim_operation operation)
{
    return operation < sim->check->effects_count ? sim->check->effects[operation].count : 0;
}

raft_index sim_check_value_index(const struct sim *sim, unsigned key, sim_operation value,
                                 raft_index from)
{
    const struct history *history = &sim->check->values[key];
    sim_operation now = 0;
    raft_index since = 1;
    for (size_t i = 0; i <= history->count; i++) {
        raft_index until = i < history->count ? history->items[i].index - 1 : SIM_NEVER;
        if (now == value && until >= from && until >= since) {
            return since > from ? since : from;
        }
        if (i < history->count) {
            now = history->items[i].operation;
            since = history->items[i].index;
        }
    }
    return 0;
}

raft_index sim_check_delete_index(const struct sim *sim, unsigned key, raft_index from)
{
    const struct history *history = &sim->check->values[key];
    for (size_t i = 0; i < history->count; i++) {
        if (history->items[i].operation == 0 && history->items[i].index >= from) {
            return history->items[i].index;
        }
    }
    return 0;
}

/* ---- the end ---- */

const char *sim_check_unsettled(struct sim *sim)
{
    raft_member leader = RAFT_NO_MEMBER;
    raft_term term = 0;
    for (int i = 0; i < sim->levels.node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        struct node_status status;
        if (!sim_is_member(node)) {
            continue;
        }
        if (!node->is_up || node->is_removed) {
            return "a node is down";
        }
        node_get_status(node->node, &status);
        if (!status.raft.is_whole && !raft_has(sim->check->config.learners, i)) {
            return "a node is not whole";
        }
        bool is_same =
            term == 0 || (id_of(node, status.raft.leader) == leader && status.raft.term == term);
        if (status.raft.leader == RAFT_NO_MEMBER || !is_same) {
            return "there is no leader that all know";
        }
        leader = id_of(node, status.raft.leader);
        term = status.raft.term;
        if (status.applied_index != sim->check->committed ||
            status.raft.last_index != sim->check->committed) {
            return "a node is behind";
        }
        if (!status.is_ready) {
            return "a node is not ready";
        }
    }
    return NULL;
}

static void report_finding(void *context, const struct finding *finding)
{
    struct sim_node *node = context;
    sim_violation(node->sim, "the checker finds on %s: %.*s", node->name, (int)finding->text.size,
                  (const char *)finding->text.data);
}

/* Only with a team have all jobs run, and become idle. */
static void check_records(struct sim_node *node)
{
    const struct checker_options options = {
        .are_jobs_idle = node->sim->levels.has_team, .report = report_finding, .context = node};
    struct chat_backing *backing = chat_hold_store(node->boot.chat);
    CHECK(checker_check(chat_backing_store(backing), &options) == 0);
    chat_release_store(node->boot.chat, backing);
}

void sim_check_equal(struct sim *sim)
{
    uint64_t first = 0;
    RAFT_FOR_EACH (i, raft_config_members(&sim->check->config)) {
        struct sim_node *node = &sim->nodes[i];
        struct chat *chat = node->boot.chat;
        for (int n = 0; n < 3 && chat_durable_applied(chat) < chat_applied(chat); n++) {
            int rc = chat_flush(chat, CHAT_FLUSH_NOW, sim_node_local_ns(node));
            CHECK(rc == 0);
        }
        uint64_t digest = 0;
        struct store_meta meta;
        struct chat_backing *backing = chat_hold_store(chat);
        int rc = store_digest(chat_backing_store(backing), &digest, &meta);
        chat_release_store(chat, backing);
        if (rc != 0 || meta.message_count != sim->check->message_count) {
            sim_violation(sim, "the store of %s is wrong: %s, %llu messages of %llu", node->name,
                          error_text(rc), (unsigned long long)meta.message_count,
                          (unsigned long long)sim->check->message_count);
        }
        if (first != 0 && digest != first) {
            sim_violation(sim, "the store of %s differs from the others", node->name);
        }
        if (first == 0) {
            check_records(node);
        }
        sim_accounts_compare(node, true);
        sim_private_compare(node);
        sim_files_compare(node);
        sim_hooks_compare(node);
        sim_team_compare(node);
        first = digest;
        sim_note(sim, digest);
    }
}

/* ---- life ---- */

void sim_check_create(struct sim *sim)
{
    sim->check = calloc(1, sizeof(*sim->check));
    CHECK(sim->check != NULL);
}

void sim_check_destroy(struct sim *sim)
{
    struct sim_check *check = sim->check;
    for (size_t i = 0; i < check->capacity; i++) {
        free(check->places[i].seen);
    }
    for (int i = 0; i < SIM_NODES_MAX; i++) {
        free(check->nodes[i].terms);
    }
    for (int i = 0; i < SIM_CHANNELS_MAX; i++) {
        free(check->channels[i].messages.items);
    }
    for (int i = 0; i < SIM_KEYS_MAX; i++) {
        free(check->values[i].items);
    }
    free(check->places);
    free(check->votes);
    free(check->leaders);
    free(check->effects);
    free(check->earlier);
    free(check);
}
