/* The methods and the life of the service `messages`. */
#include "base/check.h"
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/messages/state.h"

extern const struct command_rule messages_rules[];
extern const struct refusal_row messages_refusals[];
extern const struct method_row messenger_methods[];
extern const struct method_row related_methods[];
extern const struct method_row reply_methods[];
extern const struct method_row unread_methods[];

static int start(struct dispatch *dispatch, void *state)
{
    struct messages_state *messages = state;
    pthread_mutex_init(&messages->publishes.lock, NULL);
    list_init(&messages->publishes.open);
    quote_blocks_init(&messages->quote_blocks);
    return 0;
}

static void end_publishes(void *state)
{
    struct messages_state *messages = state;
    publishes_end(&messages->publishes);
}

static void finish(void *state)
{
    struct messages_state *messages = state;
    CHECK(list_is_empty(&messages->publishes.open));
    quote_blocks_finish(&messages->quote_blocks);
    pthread_mutex_destroy(&messages->publishes.lock);
}

const struct service messages_service = {
    .methods = {messenger_methods, related_methods, reply_methods, unread_methods},
    .rules = messages_rules,
    .refusals = messages_refusals,
    .state_size = sizeof(struct messages_state),
    .start = start,
    .end_streams = end_publishes,
    .finish = finish,
};
