/* Applies log entries: changes the overlay and returns results. No clock, no randomness, no I/O
 * except reads of the store. The same log gives the same results, regardless of flushes and
 * restarts. */
#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "chat/accounts/apply_accounts.h"
#include "chat/accounts/apply_addresses.h"
#include "chat/accounts/apply_origins.h"
#include "chat/admin_events/apply_events.h"
#include "chat/apply_base.h"
#include "chat/apply_record_access.h"
#include "chat/attention/apply_attention.h"
#include "chat/channel_names/apply_names.h"
#include "chat/channels/command_spread.h"
#include "chat/command_type.h"
#include "chat/conversations/summaries.h"
#include "chat/deletions.h"
#include "chat/groups/apply_group_grants.h"
#include "chat/holds/apply_holds.h"
#include "chat/hub_topics.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_leftovers.h"

#include <string.h>

enum { ENTRY_MEMORY = 64 };

/* What the store does not have to hash apart from commands' results. */
static const char config_mark[] = "config";

/* It comes first, because a command cannot fail once it has changed a channel. A refusal drops it.
 */
static int prepare_event(struct chat *chat, const struct command *command,
                         struct command_result *out)
{
    struct admin_event event;
    if (admin_event_decode(command->event, &event) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    events_note_command(&records, command, event);
    return records_finish(&records);
}

static int apply_command(struct chat *chat, const struct command_type *type,
                         const struct command *command, struct command_result *out)
{
    if (command->guard.as_of != 0) {
        int rc = apply_check_guard(chat, &command->guard, &out->outcome);
        if (rc != 0 || out->outcome != COMMAND_OK) {
            return rc;
        }
    }
    if (command->event.size > 0) {
        int rc = prepare_event(chat, command, out);
        if (rc != 0 || out->outcome != COMMAND_OK) {
            return rc;
        }
    }
    int rc = !chat->applier.has_migrated_joins && command_is_of_person(command)
                 ? attention_migrate_joins(chat)
                 : 0;
    if (rc != 0) {
        return rc;
    }
    return type->apply(chat, command, out);
}

/* ---- entries ---- */

/* Records an applied entry. `hashed` describes its effect, which is the same on every node. Under
 * the lock. */
static void record_entry(struct chat *chat, uint64_t index, uint64_t term, size_t data_bytes,
                         struct buf *hashed)
{
    struct store_meta *working = &chat->applier.working;
    buf_append_u64(hashed, index);
    CHECK(!buf_failed(hashed));
    working->result_hash = checksum64_seed(working->result_hash, hashed->data, hashed->size);
    apply_hash_bytes(working, hashed->data, hashed->size);
    working->applied_index = index;
    working->applied_term = term;
    struct generation *active = chat->overlay.active;
    active->entry_count++;
    active->data_bytes += data_bytes;
    active->memory_bytes += ENTRY_MEMORY;
    atomic_fetch_add_explicit(&chat->overlay.memory_bytes, ENTRY_MEMORY, memory_order_relaxed);
}

static void begin_contents(struct store_meta *working, uint64_t index)
{
    if ((index - 1) % CHAT_HASH_ENTRIES == 0) {
        working->content_hash = 0;
        working->content_from = index - 1;
    }
}

static void check_next(const struct chat *chat, uint64_t index, uint64_t term)
{
    CHECK(chat->is_batch_open);
    CHECK(index == chat->applier.working.applied_index + 1);
    CHECK(term >= chat->applier.working.applied_term);
}

void chat_apply_begin(struct chat *chat)
{
    pthread_mutex_lock(&chat->lock);
    CHECK(!chat->is_batch_open);
    chat->is_batch_open = true;
    pthread_mutex_unlock(&chat->lock);
}

/* The first command of a format finds the indexes that the format adds, and they stay even if it is
 * refused. After an error, the next attempt writes the same records. */
static int prepare_format(struct chat *chat, unsigned format, uint64_t now_ms)
{
    struct store_meta *working = &chat->applier.working;
    const uint32_t format_before = working->command_format;
    if (format < COMMAND_RESTRICTIONS_FORMAT || format <= format_before) {
        return 0;
    }
    const bool has_accounts = atomic_load(&chat->account_changes.has_accounts);
    working->command_format = format;
    int rc = 0;
    if (format_before < COMMAND_RESTRICTIONS_FORMAT) {
        rc = has_accounts ? addresses_build_indexes(chat, now_ms) : 0;
        rc = rc == 0 ? names_begin_offsets(chat) : rc;
    }
    if (rc == 0 && has_accounts && format_before < COMMAND_SAFE_FORMAT &&
        format >= COMMAND_SAFE_FORMAT) {
        rc = origins_build_index(chat);
    }
    if (rc == 0 && has_accounts && format_before < COMMAND_EVIDENCE_FORMAT &&
        format >= COMMAND_EVIDENCE_FORMAT) {
        rc = holds_search_all(chat);
        rc = rc == 0 ? grants_put_all(chat) : rc;
    }
    if (rc == 0 && format_before < COMMAND_EVIDENCE_FORMAT && format >= COMMAND_EVIDENCE_FORMAT) {
        rc = leftovers_begin_scan(chat);
    }
    if (!has_accounts) {
        working->command_format = format_before; /* a new cluster's first command is known by it */
    }
    if (rc == 0) {
        apply_settle_changes(chat);
    }
    return rc;
}

int chat_apply(struct chat *chat, uint64_t index, uint64_t term, struct bytes data,
               struct command_result *out)
{
    check_next(chat, index, term);
    struct command command;
    struct command_result result = {.outcome = COMMAND_OK};
    int decoded = data.size > 0 ? command_decode(data, &command) : 0;
    if (decoded == ERR_VERSION) {
        /* Newer nodes apply this command. A refusal here would make the states diverge. */
        return ERR_VERSION;
    }
    bool has_command = data.size > 0 && decoded == 0;
    const struct command_type *type = has_command ? command_type_find(command.kind) : NULL;
    if (has_command) {
        result.kind = command.kind;
    }
    if (decoded != 0 ||
        (has_command && type->check(&command, COMMAND_PAYLOAD_BYTES_MAX) != COMMAND_FINE)) {
        result.outcome = COMMAND_REFUSED;
        result.is_verify =
            decoded == 0 && command.kind == COMMAND_KV_DELETE &&
            bytes_equal(command.key, (struct bytes){COMMAND_VERIFY_KEY, COMMAND_VERIFY_KEY_BYTES});
        has_command = false;
    }
    struct buf *hashed = &chat->applier.scratch;
    buf_reset(hashed);
    struct store_meta *working = &chat->applier.working;
    const uint64_t hash_before = working->content_hash;
    const uint64_t from_before = working->content_from;
    const uint32_t format_before = working->command_format;
    begin_contents(working, index);
    pthread_mutex_lock(&chat->lock);
    const size_t memory_before = chat->overlay.active->memory_bytes;
    const struct deletions_baseline baseline = deletions_baseline_of(chat);
    meter_begin(&chat->applier.meter, index, data.size);
    int rc = prepare_format(chat, command_format(data),
                            has_command ? (uint64_t)command.timestamp_ms : 0);
    if (rc == 0 && has_command) {
        command_note_spread(&chat->news, &command, index);
        chat->applier.command = &command;
        rc = apply_command(chat, type, &command, &result);
        chat->applier.command = NULL;
    }
    /* A trim can stay after an error, and the next attempt then finds nothing to remove. */
    const bool has_effect = rc == 0 ? result.outcome == COMMAND_OK
                                    : chat->overlay.removal_count != baseline.removal_count;
    if (has_command && has_effect) {
        deletions_note_command(chat, &baseline, &command, command_format(data));
    }
    if (rc == 0 && result.outcome == COMMAND_OK) {
        apply_settle_changes(chat);
    } else {
        apply_drop_changes(chat);
    }
    if (rc == 0) {
        if (command_format(data) > format_before) {
            working->command_format = command_format(data);
            atomic_store(&chat->command_format, working->command_format);
        }
        command_result_encode(&result, hashed);
        record_entry(chat, index, term, data.size, hashed);
        chat->overlay.active->file_bytes += type != NULL && type->is_of_files ? data.size : 0;
        chat->overlay.active->bulk_bytes += type != NULL && type->is_bulk ? data.size : 0;
        result.cost = meter_end(&chat->applier.meter, result.outcome == COMMAND_OK,
                                chat->overlay.active->memory_bytes - memory_before);
    }
    pthread_mutex_unlock(&chat->lock);
    if (rc == 0) {
        *out = result;
    } else {
        working->content_hash = hash_before;
        working->content_from = from_before;
        working->command_format = format_before;
    }
    return chat_note_damage(chat, rc);
}

int chat_apply_config(struct chat *chat, uint64_t index, uint64_t term, struct bytes config,
                      const uint8_t cluster_id[CLUSTER_ID_BYTES])
{
    check_next(chat, index, term);
    if (config.size > STORE_CONFIG_BYTES_MAX) {
        return ERR_CORRUPT;
    }
    struct store_meta *working = &chat->applier.working;
    begin_contents(working, index);
    if (index == 1) {
        client_id_derive_secret(config, &working->secret);
    }
    memset(working->config, 0, sizeof(working->config));
    if (config.size > 0) {
        memcpy(working->config, config.data, config.size);
    }
    working->config_size = (uint32_t)config.size;
    memcpy(working->cluster_id, cluster_id, sizeof(working->cluster_id));
    struct buf *hashed = &chat->applier.scratch;
    buf_reset(hashed);
    buf_append_text(hashed, config_mark);
    buf_append(hashed, cluster_id, CLUSTER_ID_BYTES);
    buf_append(hashed, config.data, config.size);
    pthread_mutex_lock(&chat->lock);
    record_entry(chat, index, term, config.size, hashed);
    pthread_mutex_unlock(&chat->lock);
    return 0;
}

/* Between two takes a channel is listed once, or again for its first major change. */
static void add_news(struct channel_news *news, struct overlay_channel *channel, bool is_deleted)
{
    const bool is_minor = !channel->has_major_change && !is_deleted;
    const uint64_t listed_round = is_minor ? channel->news_round : channel->major_round;
    channel->has_major_change = false;
    if (channel_news_is_wanted(news) && (is_deleted || listed_round != news->round + 1)) {
        channel->news_round = news->round + 1;
        channel->major_round = is_minor ? channel->major_round : channel->news_round;
        channel_news_add(news, (struct channel_news_item){.stored_id = channel_id(channel),
                                                          .may_be_gone = is_deleted,
                                                          .is_minor = is_minor});
    }
}

static void add_arrival(struct channel_news *list, const struct overlay_channel *channel,
                        uint64_t *listed_round)
{
    if (channel_news_is_wanted(list) && *listed_round != list->round + 1 &&
        channel->state.last_sequence > channel->published.last_sequence) {
        *listed_round = list->round + 1;
        channel_news_add(list, (struct channel_news_item){
                                   .stored_id = channel_id(channel),
                                   .first_sequence = channel->published.last_sequence + 1});
    }
}

/* Under the lock. */
static void publish(struct chat *chat)
{
    struct channel_news *news = &chat->news;
    struct channel_news *changes = &chat->changes;
    struct channel_news *arrivals = &chat->arrivals;
    struct applier *applier = &chat->applier;
    for (size_t i = 0; i < applier->touched_count; i++) {
        struct touched_channel *touched = &applier->touched[i];
        struct overlay_channel *channel = touched->channel;
        channel->is_touched = false;
        /* Readers hear nothing of what happens in the trash. */
        const bool stays_absent = channel->published.is_trashed &&
                                  (channel->state.is_trashed || channel->state.is_deleted);
        /* It may have been created again in the same batch, or have left its id. */
        touched->is_deleted = channel->state.is_deleted || channel->state.is_trashed ||
                              channel->state.created_index != channel->published.created_index ||
                              channel->id != channel->published_id;
        add_arrival(arrivals, channel, &channel->arrivals_round);
        add_arrival(&chat->activity, channel, &channel->activity_round);
        add_arrival(&chat->traffic, channel, &channel->traffic_round);
        overlay_publish_channel(&chat->overlay, channel);
        touched->number = channel->number;
        touched->last_sequence = channel->state.last_sequence;
        if (conversation_is_marked(channel_id(channel))) {
            summaries_note_change(chat, channel->number, applier->working.applied_index);
        }
        if (!stays_absent) {
            add_news(news, channel, touched->is_deleted);
        }
        if (channel_news_is_wanted(changes) && channel->changes_round != changes->round + 1) {
            channel->changes_round = changes->round + 1;
            channel_news_add(changes, (struct channel_news_item){.stored_id = channel_id(channel)});
        }
    }
    news->published_bytes = news->items.size;
    changes->published_bytes = changes->items.size;
    arrivals->published_bytes = arrivals->items.size;
    chat->activity.published_bytes = chat->activity.items.size;
    chat->traffic.published_bytes = chat->traffic.items.size;
    overlay_publish_values(&chat->overlay);
    chat->published = applier->working;
    atomic_store_explicit(&chat->applied, applier->working.applied_index, memory_order_release);
}

void chat_apply_end(struct chat *chat)
{
    struct applier *applier = &chat->applier;
    bool have_hooks_changed = atomic_load(&chat->hooks_index) > atomic_load(&chat->applied);
    apply_end_read(chat);
    pthread_mutex_lock(&chat->lock);
    CHECK(chat->is_batch_open);
    const bool had_traffic = chat->traffic.published_bytes > 0;
    publish(chat);
    const bool is_traffic_new = !had_traffic && chat->traffic.published_bytes > 0;
    chat->is_batch_open = false;
    if (chat->is_freeze_wanted) {
        chat_freeze(chat, chat->spare);
        chat->spare = NULL;
        chat->is_freeze_wanted = false;
    }
    pthread_cond_signal(&chat->frozen); /* chat_swap_store() waits for it too */
    struct generation *active = chat->overlay.active;
    int urgency = (int)chat_urgency(chat);
    bool is_newly_due = urgency > active->urgency_told;
    active->urgency_told = urgency;
    pthread_mutex_unlock(&chat->lock);
    for (size_t i = 0; i < applier->touched_count; i++) {
        hub_publish(chat->hub, applier->touched[i].number, applier->touched[i].last_sequence);
        if (applier->touched[i].is_deleted) {
            hub_wake_channel(chat->hub, applier->touched[i].number);
        }
    }
    if (have_hooks_changed) {
        hub_wake_channel(chat->hub, HUB_HOOKS);
    }
    if (is_traffic_new) {
        hub_wake_channel(chat->hub, HUB_TRAFFIC);
    }
    hub_wake_deferred(chat->hub);
    applier->touched_count = 0;
    if (is_newly_due && applier->flush_wanted != NULL) {
        applier->flush_wanted(applier->flush_wanted_context);
    }
}
