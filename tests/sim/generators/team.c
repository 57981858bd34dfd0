/* The team's clients, which submit what the generators make, and the reference. */
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/channels/conversation_queries.h"
#include "chat/trash/trash.h"
#include "generators/admin_events.h"
#include "generators/generator.h"
#include "lib/store_memory.h"

#include <stdlib.h>

#define GENERATORS_MAX 48
#define CLIENTS 4
#define TRIES_MAX 30
#define DRAWS_MAX 20 /* of a generator, until one has a command */
#define RECENT_MESSAGES 6

struct sim_team {
    struct store *store;
    struct chat *reference;
    struct team_state state;
    void *models[GENERATORS_MAX];
    raft_index changed; /* the team's last entry */
    unsigned command_count;
    unsigned open_count;
    bool is_concluding;
};

/* ---- names ---- */

static const char *const person_ids[TEAM_PEOPLE] = {"ann", "bob", "cat", "dan", "eve", "fay"};
static const char *const bot_ids[TEAM_BOTS] = {"bot0", "bot1"};

static const char *const stored_ids[TEAM_CHANNELS] = {
    "t0",
    "t1",
    "t2",
    PRIVATE_MARK "pv00000000000000000000000000000003",
    PRIVATE_MARK "pv00000000000000000000000000000004",
    PRIVATE_MARK "pv00000000000000000000000000000005",
    PRIVATE_MARK "pv00000000000000000000000000000006",
};

struct bytes team_person_id(int person)
{
    return bytes_of_text(person_ids[person]);
}

struct bytes team_bot_id(int bot)
{
    return bytes_of_text(bot_ids[bot]);
}

struct bytes team_channel_id(int channel)
{
    return conversation_plain_id(bytes_of_text(stored_ids[channel]));
}

int team_find_person(struct bytes id)
{
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (bytes_equal(id, team_person_id(i))) {
            return i;
        }
    }
    return TEAM_NONE;
}

int team_find_bot(struct bytes id)
{
    for (int i = 0; i < TEAM_BOTS; i++) {
        if (bytes_equal(id, team_bot_id(i))) {
            return i;
        }
    }
    return TEAM_NONE;
}

int team_find_channel(struct bytes id)
{
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (bytes_equal(id, team_channel_id(i))) {
            return i;
        }
    }
    return TEAM_NONE;
}

/* ---- for the generators ---- */

const void *team_model(const struct sim *sim, const struct generator *generator)
{
    size_t i = 0;
    for (; team_generators[i] != generator; i++) {
        CHECK(team_generators[i] != NULL);
    }
    return sim->team->models[i];
}

void team_expect(const struct team_entry *entry, enum command_outcome outcome)
{
    if (entry->result.outcome != outcome) {
        sim_violation(entry->sim, "entry %llu of kind %d has outcome %d, the model has %d",
                      (unsigned long long)entry->index, (int)entry->command.kind,
                      (int)entry->result.outcome, (int)outcome);
    }
}

bool team_is_from_owner(const struct team_entry *entry, const struct channel_info *channel)
{
    const uint8_t *sender = entry->command.guard.subject;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(team_person_id(i), subject);
        if (memcmp(subject, sender, sizeof(subject)) == 0 &&
            team_has_flag(entry->after, i, ACCOUNT_IS_GUEST) &&
            chat_command_format(entry->reference) >= COMMAND_SAFE_FORMAT) {
            return false;
        }
    }
    struct buf memory = {0};
    struct conversation conversation;
    CHECK(chat_find_conversation(entry->reference, channel, &memory) == 0);
    CHECK(RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation) == 0);
    const bool is_owner =
        bytes_equal(conversation.owner, (struct bytes){sender, ACCOUNT_KEY_BYTES});
    buf_finish(&memory);
    return is_owner;
}

void team_walk_messages(struct chat *chat, const struct channel_info *channel, uint64_t after,
                        void (*each)(void *context, const struct message *message), void *context)
{
    struct channel_key key = channel_kept_key_of(channel);
    key.reads_kept = true;
    if (after + 1 < channel->first_sequence) {
        after = channel->first_sequence - 1;
    }
    while (after < channel->last_sequence) {
        struct message_page *page = NULL;
        CHECK(chat_read_page(chat, &key, after, PAGE_MESSAGES_MAX, &page) == 0);
        CHECK(page->count > 0);
        for (size_t i = 0; i < page->count; i++) {
            each(context, page->messages[i]);
        }
        after = page->last_sequence;
        page_unref(page);
    }
}

void team_walk_stored_messages(struct chat *chat, const struct channel_info *channel,
                               void (*each)(void *context, const struct message *message),
                               void *context)
{
    struct channel_info stored = *channel;
    stored.first_sequence -= channel->kept_count;
    team_walk_messages(chat, &stored, 0, each, context);
}

uint64_t team_recent_sequence(const struct team_draft *draft)
{
    const uint64_t last = draft->state->channels[draft->channel].last_sequence;
    return last - sim_below(draft->sim, last < RECENT_MESSAGES ? last : RECENT_MESSAGES);
}

/* ---- the reference ---- */

static void read_state(struct chat *chat, struct team_state *out)
{
    struct buf memory = {0};
    *out = (struct team_state){0};
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        struct account account;
        if (team_is_found(chat_find_account(chat, team_person_id(i), &memory, &account))) {
            out->people[i] = (struct team_person){.exists = true, .flags = account.flags};
        }
    }
    for (int i = 0; i < TEAM_BOTS; i++) {
        struct account account;
        out->has_bot[i] = team_is_found(chat_find_account(chat, team_bot_id(i), &memory, &account));
    }
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        struct channel_info info;
        if (team_is_found(chat_find_kept_channel(chat, bytes_of_text(stored_ids[i]), &info))) {
            out->channels[i] = info;
        }
    }
    buf_finish(&memory);
}

static bool is_in_run(const struct sim *sim, const struct generator *generator)
{
    return sim->seed >= generator->seed_min;
}

static void compare(const struct team_replica *replica)
{
    for (size_t i = 0; team_generators[i] != NULL; i++) {
        if (team_generators[i]->compare != NULL && is_in_run(replica->sim, team_generators[i])) {
            team_generators[i]->compare(replica->sim->team->models[i], replica);
        }
    }
}

/* Without the team's trimmed messages that a hold keeps. */
static uint64_t count_messages(const struct sim_team *team)
{
    struct store_meta meta;
    chat_get_meta(team->reference, &meta);
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        meta.message_count -= team->state.channels[i].kept_count;
    }
    return meta.message_count;
}

/* Counts the messages in the channels that a trim names, without those of the other clients. */
static uint64_t count_named(struct chat *chat, struct bytes ids)
{
    uint64_t count = 0;
    for (struct bytes id; command_trim_next(&ids, &id);) {
        struct channel_info info;
        if (*(const char *)id.data != 'c' &&
            team_is_found(chat_find_kept_channel(chat, id, &info))) {
            count += info.last_sequence + 1 - info.first_sequence;
        }
    }
    return count;
}

/* Entries that are no commands become no-ops. */
static void apply_to_reference(struct chat *reference, raft_index index, struct bytes data,
                               struct command_result *out)
{
    const raft_index first = chat_applied(reference) + 1;
    chat_apply_begin(reference);
    for (raft_index i = first; i < index; i++) {
        CHECK(chat_apply(reference, i, 1, (struct bytes){0}, out) == 0);
    }
    CHECK(chat_apply(reference, index, 1, data, out) == 0);
    chat_apply_end(reference);
}

static bool is_of_bot(const struct command *command)
{
    struct account_change change;
    const bool is_account =
        command->kind == COMMAND_ACCOUNT && command_read_account(command, &change) == 0;
    return team_find_bot(is_account ? change.user_id : command->author_id) != TEAM_NONE;
}

/* The other clients have the keys, and the channels "c0" and so on. They alone send batches. */
static bool is_of_other_clients(const struct command *command)
{
    struct trash_change trash;
    if (command->kind == COMMAND_TRASH && trash_change_decode(command->value, &trash) == 0) {
        return team_find_channel(conversation_plain_id(trash.channel_id)) == TEAM_NONE;
    }
    return command->kind == COMMAND_KV_SET || command->kind == COMMAND_KV_DELETE ||
           command->kind == COMMAND_SEND_MESSAGES ||
           (command->channel_id.size > 0 && team_find_channel(command->channel_id) == TEAM_NONE);
}

/* Newer kinds name their channel in a value, which only their own generator decodes. */
static bool is_refused_by_trash(const struct team_entry *entry)
{
    const bool is_missing = entry->result.outcome == COMMAND_CHANNEL_NOT_FOUND;
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (entry->before->channels[i].is_trashed &&
            (entry->channel == i ? entry->result.outcome != COMMAND_OK ||
                                       entry->command.kind == COMMAND_IMPORT_CHANNEL
                                 : entry->channel == TEAM_NONE && is_missing)) {
            return true;
        }
    }
    return false;
}

static void trace_entry(const struct team_entry *entry, struct bytes data)
{
    struct buf text = {0};
    command_describe(data, &text);
    sim_trace(entry->sim, "team entry %llu: outcome %d of %s", (unsigned long long)entry->index,
              (int)entry->result.outcome, buf_text(&text));
    buf_finish(&text);
}

bool sim_team_apply(struct sim *sim, raft_index index, struct bytes data, uint64_t *message_count)
{
    struct sim_team *team = sim->team;
    if (team == NULL) {
        return false;
    }
    struct team_entry entry = {.sim = sim, .index = index, .reference = team->reference};
    const uint64_t count_before = count_messages(team);
    CHECK(command_decode(data, &entry.command) == 0);
    const uint64_t named_before = count_named(team->reference, entry.command.channel_ids);
    apply_to_reference(team->reference, index, data, &entry.result);
    if (entry.result.outcome == COMMAND_OK) {
        sim_coverage_note_command(index, entry.command.kind);
    }
    if (entry.result.outcome == COMMAND_REFUSED) {
        return true; /* a job has only marked the log */
    }
    const bool is_bot = is_of_bot(&entry.command);
    if (!is_bot && is_of_other_clients(&entry.command)) {
        return false;
    }
    const struct team_state before = team->state;
    read_state(team->reference, &team->state);
    /* An upload that has begun goes on, whatever becomes of its channel. */
    const bool is_chunk = entry.command.kind == COMMAND_FILE && entry.command.payload.size > 0;
    entry.channel = is_chunk ? TEAM_NONE : team_find_channel(entry.command.channel_id);
    entry.author = team_find_person(entry.command.author_id);
    entry.before = &before;
    entry.after = &team->state;
    if (sim->is_tracing) {
        trace_entry(&entry, data);
    }
    for (size_t i = 0; team_generators[i] != NULL; i++) {
        if (team_generators[i]->follow != NULL && is_in_run(sim, team_generators[i]) &&
            (team_generators[i]->knows_bots || !is_bot) &&
            (team_generators[i]->knows_policy ||
             entry.result.outcome != COMMAND_CHANNEL_RESTRICTED) &&
            (team_generators[i]->knows_trash || !is_refused_by_trash(&entry))) {
            team_generators[i]->follow(team->models[i], &entry);
        }
    }
    team->changed = index;
    compare(&(struct team_replica){sim, "the reference", team->reference, &team->state, NULL});
    if (entry.command.kind == COMMAND_TRIM_CHANNELS) {
        *message_count -= named_before - count_named(team->reference, entry.command.channel_ids);
        return false; /* it may name the channels of the other clients too */
    }
    *message_count += count_messages(team) - count_before;
    return true;
}

void sim_team_compare(struct sim_node *node)
{
    const struct sim_team *team = node->sim->team;
    if (team != NULL && chat_applied(node->boot.chat) >= team->changed) {
        struct team_state state;
        read_state(node->boot.chat, &state);
        compare(&(struct team_replica){node->sim, node->name, node->boot.chat, &state, node});
    }
}

/* ---- making a command ---- */

static void begin_draft(struct sim *sim, struct team_draft *draft)
{
    const struct team_state *state = &sim->team->state;
    *draft =
        (struct team_draft){.sim = sim, .state = state, .person = TEAM_NONE, .channel = TEAM_NONE};
    uint64_t count = 0;
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (state->people[i].exists && !team_has_flag(state, i, ACCOUNT_IS_DISABLED) &&
            sim_one_in(sim, ++count)) {
            draft->person = i;
        }
    }
    count = 0;
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (state->channels[i].number != 0 && sim_one_in(sim, ++count)) {
            draft->channel = i;
        }
    }
    if (draft->person != TEAM_NONE) {
        draft->command.author_id = team_person_id(draft->person);
        account_subject_key(draft->command.author_id, draft->command.guard.subject);
        draft->command.guard.as_of = sim->team->changed;
    }
    if (draft->channel != TEAM_NONE) {
        draft->command.channel_id = team_channel_id(draft->channel);
        draft->command.reach = draft->channel < TEAM_PUBLIC_CHANNELS ? 0 : REACH_PRIVATE;
    }
}

static size_t draw_generator(struct sim *sim)
{
    size_t chosen = 0;
    uint64_t sum = 0;
    for (size_t i = 0; team_generators[i] != NULL; i++) {
        if (!is_in_run(sim, team_generators[i])) {
            continue;
        }
        sum += team_generators[i]->weight;
        if (sim_below(sim, sum) < team_generators[i]->weight) {
            chosen = i;
        }
    }
    return chosen;
}

/* Leaves `out` empty if no generator has a command. */
static void generate(struct sim *sim, struct buf *out)
{
    for (int i = 0; i < DRAWS_MAX && out->size == 0; i++) {
        const size_t number = draw_generator(sim);
        struct team_draft draft;
        begin_draft(sim, &draft);
        if (team_generators[number]->generate(sim->team->models[number], &draft)) {
            command_encode(&draft.command, out);
            CHECK(!buf_failed(out));
        }
        buf_finish(&draft.value);
        buf_finish(&draft.payload);
    }
}

/* ---- clients ---- */

/* One command, repeated until it gets a response. */
struct call {
    struct node_request request;
    struct sim_node *node;
    struct buf command;
    struct buf event; /* it counts only if the call reaches the leader directly */
    bool is_answered;
    bool is_echo; /* a late copy: no call follows it */
    unsigned tries;
};

struct call_event {
    struct sim_event event;
    struct call *call;
};

static void run_call(struct sim *sim, struct sim_event *event);
static void run_next(struct sim *sim, struct sim_event *event);

static void schedule_next(struct sim *sim)
{
    (void)sim_after(sim, sim_between(sim, 1 * MS, 30 * MS), NULL, sizeof(struct sim_event),
                    run_next);
}

static void continue_after(struct sim *sim, struct call *call, uint64_t delay_ns)
{
    struct call_event *event = sim_after(sim, delay_ns, NULL, sizeof(*event), run_call);
    event->call = call;
}

static void on_done(struct node_request *request)
{
    struct call *call = CONTAINER_OF(request, struct call, request);
    struct sim_node *node = call->node;
    call->is_answered = node->is_up && !node->is_dying &&
                        (request->outcome == NODE_OK || request->outcome == NODE_FORMAT_TOO_NEW);
    const uint64_t pause_ns = call->is_answered ? 1 * MS : 50 * MS;
    continue_after(node->sim, call, node->spent_ns + sim_between(node->sim, 1 * US, pause_ns));
}

static void run_call(struct sim *sim, struct sim_event *event)
{
    struct call *call = CONTAINER_OF(event, struct call_event, event)->call;
    if (call->is_answered || call->tries++ == TRIES_MAX) {
        if (!call->is_echo) {
            schedule_next(sim);
        }
        sim->team->open_count--;
        buf_finish(&call->command);
        buf_finish(&call->event);
        free(call);
        return;
    }
    call->node = sim_any_node(sim);
    call->request = (struct node_request){.kind = NODE_REQUEST_COMMAND,
                                          .deadline_ns = UINT64_MAX,
                                          .may_forward = true,
                                          .may_repeat = true,
                                          .command = call->command.data,
                                          .command_size = (uint32_t)call->command.size,
                                          .event = buf_bytes(&call->event),
                                          .done = on_done};
    if (call->node->is_up && node_submit(call->node->node, &call->request) == 0) {
        sim_node_wake(call->node);
    } else {
        continue_after(sim, call, sim_between(sim, 1 * MS, 50 * MS));
    }
}

static void start_call(struct sim *sim, struct bytes command, bool is_echo)
{
    struct call *call = calloc(1, sizeof(*call));
    CHECK(call != NULL);
    call->is_echo = is_echo;
    buf_append(&call->command, command.data, command.size);
    team_describe_event(command, &call->event);
    sim->team->open_count++;
    continue_after(sim, call, sim_between(sim, 1 * US, is_echo ? 800 * MS : 5 * MS));
}

static void run_next(struct sim *sim, struct sim_event *event)
{
    (void)event;
    if (sim->is_healing || sim->team->command_count == TEAM_COMMANDS_MAX) {
        return;
    }
    struct buf command = {0};
    generate(sim, &command);
    if (command.size == 0) {
        schedule_next(sim);
        return;
    }
    sim->team->command_count++;
    start_call(sim, buf_bytes(&command), false);
    if (sim_one_in(sim, 8)) {
        start_call(sim, buf_bytes(&command), true);
    }
    buf_finish(&command);
}

/* The jobs must come to rest before, too. */
static void conclude(struct sim *sim)
{
    struct sim_team *team = sim->team;
    team->is_concluding |= sim->is_healing && sim_jobs_open(sim) == NULL;
    for (size_t i = 0; team->is_concluding && team->open_count == 0 && team_generators[i] != NULL;
         i++) {
        struct team_draft draft = {.sim = sim, .state = &team->state};
        struct buf command = {0};
        if (team_generators[i]->conclude != NULL &&
            team_generators[i]->conclude(team->models[i], &draft)) {
            command_encode(&draft.command, &command);
            start_call(sim, buf_bytes(&command), false);
        }
        buf_finish(&command);
        buf_finish(&draft.value);
        buf_finish(&draft.payload);
    }
}

/* ---- the whole ---- */

static void run_comparison(struct sim *sim, struct sim_event *event)
{
    struct sim_node *node = sim_any_node(sim);
    if (node->is_up) {
        sim_team_compare(node);
    }
    conclude(sim);
    sim_requeue(sim, event, sim_between(sim, 1 * MS, 400 * MS));
    event->is_kept = true;
}

void sim_team_start(struct sim *sim)
{
    if (!sim->levels.has_team) {
        return;
    }
    struct sim_team *team = calloc(1, sizeof(*team));
    CHECK(team != NULL);
    sim->team = team;
    CHECK(store_memory_create(&team->store) == 0);
    CHECK(chat_create(team->store, &team->reference) == 0);
    for (size_t i = 0; team_generators[i] != NULL; i++) {
        CHECK(i < GENERATORS_MAX);
        team->models[i] = calloc(1, team_generators[i]->model_bytes + 1);
        CHECK(team->models[i] != NULL);
    }
    for (int i = 0; i < CLIENTS; i++) {
        (void)sim_after(sim, 1 * MS, NULL, sizeof(struct sim_event), run_next);
    }
    (void)sim_after(sim, 1 * MS, NULL, sizeof(struct sim_event), run_comparison);
}

const char *sim_team_open(const struct sim *sim)
{
    const struct sim_team *team = sim->team;
    if (team == NULL) {
        return NULL;
    }
    const char *reason = team->open_count > 0 ? "a command of the team has no response" : NULL;
    for (size_t i = 0; reason == NULL && team_generators[i] != NULL; i++) {
        if (team_generators[i]->find_open != NULL) {
            reason = team_generators[i]->find_open(team->models[i], &team->state);
        }
    }
    return reason;
}

void sim_team_destroy(struct sim *sim)
{
    struct sim_team *team = sim->team;
    if (team == NULL) {
        return;
    }
    for (size_t i = 0; i < GENERATORS_MAX; i++) {
        free(team->models[i]);
    }
    chat_destroy(team->reference);
    team->store->ops->close(team->store);
    free(team);
}
