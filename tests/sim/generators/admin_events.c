/* Some commands of the other generators are admin events. Every node must have the events of those
 * that changed something, in the order of the log. */
#include "generators/admin_events.h"

#include "base/checksum.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/account_queries.h"
#include "chat/admin_events/admin_event.h"
#include "chat/chat_internal.h"
#include "chat/second_factor/second_factor.h"
#include "generators/generator.h"

#define EVENTS_MAX 4096

/* A hash of each event, oldest first. */
struct model {
    size_t count;
    uint64_t events[EVENTS_MAX];
};

void team_describe_event(struct bytes command, struct buf *out)
{
    struct command decoded;
    CHECK(command_decode(command, &decoded) == 0);
    const bool is_of_admin = decoded.kind == COMMAND_ACCOUNT || decoded.kind == COMMAND_ERASURE;
    if (is_of_admin || decoded.kind == COMMAND_PURGE_CHANNEL ||
        decoded.kind == COMMAND_DELETE_CHANNEL) {
        admin_event_encode(
            &(struct admin_event){.actor_id = decoded.author_id,
                                  .method = bytes_of_text(is_of_admin ? "OfAccount" : "OfChannel"),
                                  .target = decoded.channel_id,
                                  .list = is_of_admin ? EVENTS_OF_ADMINS : EVENTS_OF_MEMBERS},
            out);
    } else if (decoded.kind == COMMAND_EXPORT) {
        admin_event_encode(&(struct admin_event){.method = bytes_of_text("Export"),
                                                 .list = EVENTS_OF_ADMINS,
                                                 .is_conditional = 1},
                           out);
    }
}

static uint64_t hash_of(const struct admin_event *event, uint64_t unix_ms)
{
    uint64_t hash = checksum64_seed(unix_ms, event->method.data, event->method.size);
    hash = checksum64_seed(hash, event->actor_id.data, event->actor_id.size);
    return checksum64_seed(hash, event->target.data, event->target.size);
}

static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    (void)draft;
    return false;
}

static bool is_idle_purge(const struct team_entry *entry)
{
    return entry->command.kind == COMMAND_PURGE_CHANNEL && entry->channel != TEAM_NONE &&
           entry->before->channels[entry->channel].first_sequence ==
               entry->after->channels[entry->channel].first_sequence;
}

/* From format 12 on, apply writes an event for a registration that carries none. */
static void follow_registration(struct model *model, const struct team_entry *entry)
{
    struct second_factor_change proof;
    struct command command = entry->command;
    struct account_change change;
    (void)second_factor_read_command(&entry->command, &proof, &command);
    if (command.kind != COMMAND_ACCOUNT || command.event.size > 0 ||
        command_read_account(&command, &change) != 0 ||
        (change.options & ACCOUNT_WITH_SETUP_CODE) == 0) {
        return;
    }
    struct buf memory = {0};
    struct account account;
    const bool is_new =
        chat_find_account(entry->reference, change.user_id, &memory, &account) == 0 &&
        account.password_index == entry->index;
    buf_finish(&memory);
    if (is_new && atomic_load(&entry->reference->command_format) >= COMMAND_RESTRICTIONS_FORMAT) {
        const struct admin_event event = {.actor_id = change.user_id,
                                          .method = bytes_of_text("Register"),
                                          .target = change.user_id};
        CHECK(model->count < EVENTS_MAX);
        model->events[model->count++] = hash_of(&event, (uint64_t)entry->command.timestamp_ms);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct admin_event event;
    if (entry->result.outcome == COMMAND_OK && !is_idle_purge(entry) &&
        admin_event_decode(entry->command.event, &event) == 0) {
        event.actor_id = event.is_indirect ? (struct bytes){0} : event.actor_id;
        CHECK(model->count < EVENTS_MAX);
        model->events[model->count++] = hash_of(&event, (uint64_t)entry->command.timestamp_ms);
    }
    follow_registration(model, entry);
    /* A person of the team has only ever one address. */
    for (int i = 0; entry->command.kind == COMMAND_MAIL && i < TEAM_PEOPLE; i++) {
        if (team_has_flag(entry->after, i, ACCOUNT_HAS_PROVEN_EMAIL) &&
            !team_has_flag(entry->before, i, ACCOUNT_HAS_PROVEN_EMAIL)) {
            event = (struct admin_event){.actor_id = team_person_id(i),
                                         .method = bytes_of_text("ConfirmEmail"),
                                         .target = team_person_id(i)};
            CHECK(model->count < EVENTS_MAX);
            model->events[model->count++] = hash_of(&event, (uint64_t)entry->command.timestamp_ms);
        }
    }
    for (int i = 0; entry->command.kind == COMMAND_GUEST && i < TEAM_PEOPLE; i++) {
        if (team_has_flag(entry->after, i, ACCOUNT_IS_DISABLED) &&
            !team_has_flag(entry->before, i, ACCOUNT_IS_DISABLED)) {
            event = (struct admin_event){.method = bytes_of_text("SetDisabled"),
                                         .target = team_person_id(i)};
            CHECK(model->count < EVENTS_MAX);
            model->events[model->count++] = hash_of(&event, (uint64_t)entry->command.timestamp_ms);
        }
    }
}

struct walk {
    const struct model *model;
    size_t left;
};

static int match(void *context, const struct admin_event *event)
{
    struct walk *walk = context;
    if (walk->left == 0 || walk->model->events[walk->left - 1] != hash_of(event, event->unix_ms)) {
        return ERR_INVALID;
    }
    walk->left--;
    return 0;
}

static void compare(const void *context, const struct team_replica *replica)
{
    struct walk walk = {context, ((const struct model *)context)->count};
    struct admin_event_cursor cursor = {0};
    bool has_more;
    if (chat_walk_admin_events(replica->chat, &cursor, SIZE_MAX, match, &walk, &has_more) != 0 ||
        walk.left != 0) {
        sim_violation(replica->sim, "%s has the wrong admin events", replica->name);
    }
}

const struct generator admin_events_generator = {
    .model_bytes = sizeof(struct model),
    .knows_bots = true,
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
