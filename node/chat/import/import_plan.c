/* Which channel takes the history of a source, and when it refuses. */
#include "chat/import/import_plan.h"

#include "chat/channels/apply_trim.h"

static void note(struct import_view *view, int rc)
{
    *view->rc = *view->rc != 0 ? *view->rc : rc;
}

enum import_kind import_kind_of(const struct conversation *conversation)
{
    if ((conversation->flags & CONVERSATION_IS_DIRECT) != 0) {
        return IMPORT_DIRECT;
    }
    return (conversation->flags & CONVERSATION_IS_PRIVATE) != 0 ? IMPORT_PRIVATE : IMPORT_PUBLIC;
}

/* Comparing times in a direct channel would tell the caller when its people last wrote. A private
 * channel is always the import's own, and no other could take its place. */
bool import_is_too_old(const struct import_target *target, enum import_kind kind,
                       uint64_t oldest_ms)
{
    return target->message_count > 0 && kind != IMPORT_PRIVATE &&
           (kind == IMPORT_DIRECT || target->last_timestamp_ms > (int64_t)oldest_ms);
}

int64_t import_earliest_time(const struct store_channel_state *channel,
                             const struct import_state *state)
{
    return state->entry_count == 0 && channel->last_sequence == channel->trimmed_sequence
               ? 0
               : channel->last_timestamp_ms;
}

int64_t import_forgotten_until(const struct store_channel_state *channel,
                               const struct import_state *state, int64_t now_ms)
{
    const uint64_t base = state->base_sequence;
    if (state->entry_count == 0 || channel->trimmed_sequence <= base ||
        apply_forgotten_sequence(channel, now_ms) <= base) {
        return INT64_MIN;
    }
    return channel->last_sequence == channel->trimmed_sequence ? channel->last_timestamp_ms
                                                               : channel->first_timestamp_ms;
}

static bool exceeds(uint64_t limit, uint64_t held, uint64_t added)
{
    return limit != 0 && (added > limit || held > limit - added);
}

static bool is_too_short(const struct import_target *target, const struct import_channel *change,
                         int64_t now_ms)
{
    const struct store_retention *retention = &target->retention;
    const bool is_past = now_ms > 0 && (uint64_t)now_ms > change->oldest_ms;
    /* Authors and client ids count too. */
    const uint64_t entry_bytes = ACCOUNT_ID_BYTES_MAX + sizeof(struct import_id);
    return (retention->max_age_ms != 0 && is_past &&
            (uint64_t)now_ms - change->oldest_ms >= retention->max_age_ms) ||
           exceeds(retention->max_messages, target->message_count, change->message_count) ||
           exceeds(retention->max_bytes, target->stored_bytes + change->message_count * entry_bytes,
                   change->message_bytes);
}

static enum command_outcome judge(const struct import_plan *plan, const struct command *command,
                                  const struct import_channel *change)
{
    const struct import_state *state = &plan->state;
    if (change->oldest_ms == 0) {
        return COMMAND_OK;
    }
    /* The messages of another source may be on their way. */
    const bool is_promised = !bytes_equal(state->source, change->source) &&
                             (state->flags & IMPORT_EXPECTS_HISTORY) != 0 &&
                             state->entry_count == 0;
    if (is_promised || import_is_too_old(&plan->target, plan->kind, change->oldest_ms)) {
        return COMMAND_NEWER_MESSAGES;
    }
    return is_too_short(&plan->target, change, command->timestamp_ms) ? COMMAND_RETENTION_TOO_SHORT
                                                                      : COMMAND_OK;
}

static void load(struct import_view *view, struct import_plan *plan)
{
    struct conversation conversation = {0};
    plan->exists = view->find(view, plan->stored_id, &plan->target);
    if (plan->exists) {
        const uint64_t life = plan->target.life;
        note(view,
             RECORD_DECODE(conversation_record,
                           view->get(view, RECORD_KEY(conversation_record, life)), &conversation));
        note(view,
             RECORD_DECODE(import_state_record,
                           view->get(view, RECORD_KEY(import_state_record, life)), &plan->state));
        plan->kind = import_kind_of(&conversation);
    }
}

static bool skip_trashed(struct import_plan *plan)
{
    if (plan->exists && plan->target.is_trashed) {
        *plan = (struct import_plan){.kind = plan->kind, .is_deleted = true, .is_trashed = true};
    }
    return plan->is_trashed;
}

static bool skip_made_private(const struct import_channel *change, struct import_plan *plan)
{
    if (plan->target.is_made_private) {
        *plan = (struct import_plan){
            .kind = (enum import_kind)change->kind, .is_deleted = true, .is_made_private = true};
    }
    return plan->is_made_private;
}

/* False: the source has no channel yet, or has to choose again. */
static bool follow_binding(struct import_view *view, const struct command *command,
                           const struct import_channel *change, struct import_plan *plan)
{
    struct import_binding binding;
    note(view, RECORD_DECODE(import_binding_record,
                             view->get(view, RECORD_KEY(import_binding_record, change->source)),
                             &binding));
    if (*view->rc != 0 || binding.stored_id.size == 0) {
        return false;
    }
    plan->stored_id = binding.stored_id;
    load(view, plan);
    plan->target.is_made_private |= binding.life < plan->target.first_life;
    if (skip_made_private(change, plan)) {
        return true;
    }
    if (!plan->exists || plan->target.life != binding.life) {
        *plan = (struct import_plan){.kind = (enum import_kind)change->kind,
                                     .is_deleted = conversation_is_marked(binding.stored_id)};
        return plan->is_deleted;
    }
    /* What was written after the source became private must not be published. */
    if (plan->kind == IMPORT_PUBLIC && change->kind != IMPORT_PUBLIC) {
        *plan = (struct import_plan){0};
        return false;
    }
    if (skip_trashed(plan)) {
        return true;
    }
    plan->is_bound = true;
    if (plan->kind == IMPORT_PRIVATE || plan->state.entry_count > 0 ||
        !bytes_equal(plan->state.source, change->source) ||
        judge(plan, command, change) == COMMAND_OK) {
        return true;
    }
    *plan = (struct import_plan){.abandoned_life = binding.life};
    return false;
}

enum command_outcome import_make_plan(struct import_view *view, const struct command *command,
                                      const struct import_channel *change, struct import_plan *out)
{
    *out = (struct import_plan){0};
    if (conversation_may_be_private(command->channel_id) != (change->kind != IMPORT_PUBLIC)) {
        return COMMAND_REFUSED;
    }
    if (follow_binding(view, command, change, out)) {
        return COMMAND_OK;
    }
    const struct bytes direct = change->kind == IMPORT_DIRECT
                                    ? view->get(view, conversation_key_of_direct(change->members))
                                    : (struct bytes){0};
    out->kind = (enum import_kind)change->kind;
    out->stored_id = import_stored_id(direct.size > 0 ? direct : command->channel_id, &out->memory);
    if (change->kind == IMPORT_PUBLIC || direct.size > 0) {
        load(view, out);
    }
    if (skip_trashed(out) || skip_made_private(change, out)) {
        return COMMAND_OK;
    }
    if (!out->exists) {
        out->stored_id = import_stored_id(command->channel_id, &out->memory);
        out->target = (struct import_target){.retention = command->retention};
    }
    return judge(out, command, change);
}
