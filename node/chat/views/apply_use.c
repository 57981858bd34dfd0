/* What a person does in a view. The command has the view against which the values were checked, so
 * a concurrent update counts as later. */
#include "chat/apps/apply_extras.h"
#include "chat/apps/apply_interaction.h"
#include "chat/guests/apply_contacts.h"
#include "chat/views/apply_views.h"

#include <string.h>

struct use {
    const struct view_change *change;
    struct pair_views views;
};

static bool is_closing(const struct view_change *change)
{
    return change->operation == VIEW_USE_CLOSE || change->operation == VIEW_USE_CLEAR;
}

/* An app that was down gets only the last of a person's attempts. One that is just slow can still
 * respond to an earlier one. */
static enum command_outcome submit(struct pair_views *views, struct ledger_entry *modal)
{
    struct ledger *ledger = &views->ledger;
    uint64_t ids[LEDGER_DEPTH_MAX];
    const size_t depth = ledger_list_stack(ledger, modal->stack, ids);
    if (depth == 0 || ids[depth - 1] != modal->id) {
        return COMMAND_VIEW_CHANGED;
    }
    for (size_t i = 0; i < ledger->count; i++) {
        struct ledger_entry *entry = &ledger->entries[i];
        if (entry->kind == LEDGER_USE && entry->view_id == modal->id &&
            entry->state == LEDGER_SUBMITTED) {
            entry->size_bytes = 0;
        }
    }
    modal->state = LEDGER_SUBMITTED;
    ledger_set_version(ledger, modal->stack, views->records->index);
    return COMMAND_OK;
}

/* Changes the ledger only in memory. The use becomes its last entry. */
static enum command_outcome check(struct record_access *records, void *context)
{
    struct use *use = context;
    const struct view_change *change = use->change;
    struct pair_views *views = &use->views;
    records->index = apply_index(records->chat);
    pair_views_load(records, views->pair, views);
    struct ledger_entry *modal = ledger_find(&views->ledger, LEDGER_MODAL, change->view_id);
    const bool is_usable =
        change->view_id == VIEW_HOME_ID
            ? guests_may_use_app(records, change->view.user_id, change->view.bot_id)
            : modal != NULL;
    if (!is_usable || change->view.content.size == 0) {
        return COMMAND_VIEW_NOT_FOUND;
    }
    struct ledger_entry entry = {.kind = LEDGER_USE,
                                 .time_ms = records->now_ms,
                                 .view_id = change->view_id,
                                 .request = change->request,
                                 .size_bytes = change->encoded_view.size};
    if (modal != NULL) {
        entry.stack = modal->stack;
        ledger_keep_stack(&views->ledger, modal->stack, records->now_ms);
    }
    if (modal != NULL && change->operation == VIEW_USE_SUBMIT) {
        const enum command_outcome outcome = submit(views, modal);
        if (outcome != COMMAND_OK) {
            return outcome;
        }
        entry.state = LEDGER_SUBMITTED;
    } else if (is_closing(change)) {
        pair_views_close(views, change->view_id, change->operation == VIEW_USE_CLEAR);
    }
    return ledger_add(&views->ledger, entry, records->now_ms) ? COMMAND_OK
                                                              : COMMAND_VIEW_SHARE_FULL;
}

static void note(const struct attended *direct, void *context)
{
    struct use *use = context;
    const struct view_change *change = use->change;
    struct pair_views *views = &use->views;
    const uint64_t trigger =
        view_trigger_of(conversation_plain_id(direct->stored_id), direct->last_sequence + 1);
    views->ledger.entries[views->ledger.count - 1].id = trigger;
    memcpy(views->ledger.bot_id, change->view.bot_id.data, change->view.bot_id.size);
    pair_views_store(views);
    RECORDS_PUT(views->records, &change->view, view_use_record, views->pair.bot, views->pair.person,
                trigger);
    struct bytes list = change->answer_channel_ids;
    struct bytes id;
    for (size_t i = 0; i < VIEW_ANSWER_CHANNELS_MAX && account_list_next(&list, &id); i++) {
        if (id.size <= COMMAND_ID_BYTES_MAX) {
            extras_allow_answers(direct, change->view.user_id, id);
        }
    }
}

static enum command_outcome use_silently(struct record_access *records, struct use *use)
{
    const struct view_change *change = use->change;
    struct pair_views *views = &use->views;
    pair_views_load(records, views->pair, views);
    const struct ledger_entry *modal = ledger_find(&views->ledger, LEDGER_MODAL, change->view_id);
    if (modal == NULL) {
        return is_closing(change) ? COMMAND_OK : COMMAND_VIEW_NOT_FOUND;
    }
    ledger_keep_stack(&views->ledger, modal->stack, records->now_ms);
    if (is_closing(change)) {
        pair_views_close(views, change->view_id, change->operation == VIEW_USE_CLEAR);
    }
    pair_views_store(views);
    return COMMAND_OK;
}

void views_use(struct record_access *records, const struct command *command,
               const struct view_change *change, struct command_result *out)
{
    struct use use = {change, {.pair = view_pair_of(change->view.bot_id, change->view.user_id)}};
    struct interaction interaction;
    if (change->interaction.size == 0) {
        out->outcome = use_silently(records, &use);
        return;
    }
    if (app_event_decode(change->interaction, &interaction) != 0 ||
        !interaction_is_of_view(interaction.type) ||
        !bytes_equal(interaction.bot_id, change->view.bot_id)) {
        out->outcome = COMMAND_REFUSED;
        return;
    }
    const struct interaction_hooks hooks = {check, note, &use};
    records_fail(records,
                 apply_interaction_with(records->chat, command, &interaction, &hooks, out));
    /* A modal closes even if its app cannot be told. */
    const bool is_untold = out->outcome == COMMAND_BOT_UNAVAILABLE ||
                           out->outcome == COMMAND_VIEW_SHARE_FULL ||
                           out->outcome == COMMAND_VIEW_NOT_FOUND;
    if (is_untold && is_closing(change)) {
        out->outcome = use_silently(records, &use);
    }
}
