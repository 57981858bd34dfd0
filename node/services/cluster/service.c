/* The methods and the life of the service `cluster`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/cluster/cluster.h"
#include "services/cluster/cluster_state.h"

extern const struct command_rule backup_rules[];
extern const struct method_row backup_methods[];
extern const struct method_row cluster_methods[];
extern const struct method_row compact_methods[];
extern const struct method_row discover_methods[];
extern const struct method_row member_methods[];
extern const struct method_row upgrade_methods[];
extern const struct method_row verify_methods[];

static int start(struct dispatch *dispatch, void *state)
{
    ((struct cluster_state *)state)->dispatch = dispatch;
    dispatch_verify_init(dispatch);
    report_exchange_init(&cluster_state_of(dispatch)->reports);
    disk_erasure_init(&cluster_state_of(dispatch)->disk_erasure, dispatch);
    return 0;
}

static void finish(void *state)
{
    disk_erasure_finish(&((struct cluster_state *)state)->disk_erasure);
    report_exchange_finish(&((struct cluster_state *)state)->reports);
    dispatch_verify_finish(((struct cluster_state *)state)->dispatch);
}

void cluster_set_erase_within(struct dispatch *dispatch, uint64_t within_ms)
{
    disk_erasure_start(&cluster_state_of(dispatch)->disk_erasure, within_ms);
}

uint64_t cluster_erase_within_ms(const struct dispatch *dispatch)
{
    return chat_command_format(dispatch->chat) >= COMMAND_EVIDENCE_FORMAT
               ? cluster_state_of(dispatch)->disk_erasure.within_ms
               : 0;
}

void cluster_erase_if_due(struct dispatch *dispatch, uint64_t now_ns)
{
    disk_erasure_step(&cluster_state_of(dispatch)->disk_erasure, now_ns);
}

bool cluster_take_erasure_note(struct dispatch *dispatch, int from, struct bytes note)
{
    return erasure_turns_take_note(&cluster_state_of(dispatch)->disk_erasure.turns, from, note);
}

const struct service cluster_service = {
    .methods = {backup_methods, cluster_methods, compact_methods, discover_methods, member_methods,
                upgrade_methods, verify_methods},
    .rules = backup_rules,
    .state_size = sizeof(struct cluster_state),
    .start = start,
    .finish = finish,
};
