/* The tables and the life of the service `calls`. */
#include "dispatch/access/sender_claims.h"
#include "services/calls/state.h"

#include <stdio.h>

#define TIDY_NS NS_PER_S

extern const struct method_row call_read_methods[];
extern const struct method_row call_write_methods[];
extern const struct method_row call_signal_methods[];

bool calls_are_available(const struct dispatch *dispatch)
{
    return dispatch->options.calls.is_enabled &&
           chat_command_format(dispatch->chat) >= COMMAND_CALLS_FORMAT;
}

/* ---- commands ---- */

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    static const enum dispatch_method_id methods[] = {
        [CALL_JOIN] = DISPATCH_JOIN_CALL,
        [CALL_LEAVE] = DISPATCH_LEAVE_CALL,
        [CALL_SET_MEDIA] = DISPATCH_SET_CALL_MEDIA,
        [CALL_DECLINE] = DISPATCH_DECLINE_CALL,
    };
    struct call_change change;
    if (call_change_decode(command->value, &change) != 0 || change.operation == CALL_SWEEP ||
        leader->method->id != methods[change.operation] ||
        !leader_check_is_caller(leader, change.who.user_id)) {
        return NODE_FORBIDDEN;
    }
    if (change.operation != CALL_JOIN) {
        return NODE_OK;
    }
    struct claims claims = claims_unpack(change.claims);
    claims.is_for_policy = true;
    return leader_check_claims(leader, change.channel_id, claims);
}

static const struct command_rule rules[] = {{COMMAND_CALL, .check = check}, {0}};

static_assert(CALL_PARTICIPANTS_MAX == 8 && CALL_CAMERAS_MAX == 4 && CALLS_RUNNING_MAX == 256,
              "the texts below say so");

static const struct refusal_row refusals[] = {
    {COMMAND_CALL_FULL, DISPATCH_FAILED_PRECONDITION, "CALL_FULL",
     "the call is full: at most 8 people can take part"},
    {COMMAND_CALL_ENDED, DISPATCH_FAILED_PRECONDITION, "CALL_ENDED", "that call has ended"},
    {COMMAND_NOT_IN_CALL, DISPATCH_FAILED_PRECONDITION, "NOT_IN_CALL",
     "your part in the call has ended: you have left, were removed, or have joined elsewhere"},
    {COMMAND_TOO_MANY_CAMERAS, DISPATCH_FAILED_PRECONDITION, "TOO_MANY_CAMERAS",
     "a call has at most 4 cameras"},
    {COMMAND_SCREEN_IN_USE, DISPATCH_FAILED_PRECONDITION, "SCREEN_IN_USE",
     "somebody else is sharing a screen, and a call has only one"},
    {COMMAND_TOO_MANY_CALLS, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_CALLS",
     "a cluster has at most 256 calls at once: try again later"},
    {0},
};

/* ---- tidying ---- */

/* Counts the calls, and forgets those who have left. It reads the store, so it has its own thread.
 */
static void tidy(void *context)
{
    struct calls *calls = context;
    struct chat *chat = calls->dispatch->chat;
    struct call_counts counts;
    const bool has_counts = chat_count_calls(chat, &counts) == 0;
    uint64_t lives[ROOMS_MAX];
    (void)calls_lock(calls->dispatch);
    if (has_counts) {
        calls->counts = counts;
    }
    const size_t count = rooms_list(&calls->rooms, lives);
    calls_unlock(calls);
    SCOPED(found_call) found = {};
    for (size_t i = 0; i < count; i++) {
        if (found_call_read(chat, lives[i], &found) == 0) {
            (void)calls_lock(calls->dispatch);
            rooms_prune(&calls->rooms, lives[i], &found.participants, found.applied);
            calls_unlock(calls);
        }
    }
    atomic_store(&calls->is_tidying, false);
}

void calls_tidy_if_due(struct dispatch *dispatch, uint64_t now_ns)
{
    struct calls *calls = calls_lock(dispatch);
    const bool has_memories = calls->rooms.count > 0 || calls->counts.calls > 0;
    calls_unlock(calls);
    if (now_ns < calls->tidy_ns || (!has_memories && !chat_may_have_calls(dispatch->chat)) ||
        atomic_exchange(&calls->is_tidying, true)) {
        return;
    }
    calls->tidy_ns = now_ns + TIDY_NS;
    if (dispatch_run_apart(dispatch, tidy, calls) != 0) {
        atomic_store(&calls->is_tidying, false);
    }
}

/* ---- lifetime ---- */

static const struct metric metric_rows[] = {
    METRIC_ROW_AS(METRIC_GAUGE, call_counts, calls, "calls_running", NULL,
                  "Voice and video calls that run in the cluster."),
    METRIC_ROW_AS(METRIC_GAUGE, call_counts, participants, "call_participants", NULL,
                  "People who take part in them."),
};

static void read_metrics(void *dispatch, void *figures)
{
    struct calls *calls = calls_lock(dispatch);
    *(struct call_counts *)figures = calls->counts;
    calls_unlock(calls);
}

static int start(struct dispatch *dispatch, void *state)
{
    const struct dispatch_calls_options *options = &dispatch->options.calls;
    struct calls *calls = state;
    calls->dispatch = dispatch;
    pthread_mutex_init(&calls->lock, NULL);
    rooms_init(&calls->rooms);
    struct relay_settings *own = &calls->relays[dispatch->options.self];
    *own = (struct relay_settings){.is_known = true,
                                   .has_relay = options->is_enabled && options->has_relay,
                                   .has_tls = dispatch->options.has_tls};
    if (options->relay_advertise_addr != NULL) {
        (void)snprintf(own->advertise_addr, sizeof(own->advertise_addr), "%s",
                       options->relay_advertise_addr);
    }
    calls->metrics =
        (struct metric_source){.rows = metric_rows,
                               .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
                               .size = sizeof(struct call_counts),
                               .read = read_metrics,
                               .context = dispatch};
    dispatch_add_metrics(dispatch, &calls->metrics);
    return 0;
}

static void stop(void *state)
{
    struct calls *calls = state;
    dispatch_remove_metrics(calls->dispatch, &calls->metrics);
}

static void finish(void *state)
{
    struct calls *calls = state;
    rooms_finish(&calls->rooms);
    pthread_mutex_destroy(&calls->lock);
}

const struct service calls_service = {
    .methods = {call_read_methods, call_write_methods, call_signal_methods},
    .rules = rules,
    .refusals = refusals,
    .state_size = sizeof(struct calls),
    .start = start,
    .stop = stop,
    .finish = finish,
};
