/* The methods and the life of the service `accounts`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/accounts/account_calls.h"
#include "services/accounts/accounts.h"

extern const struct command_rule accounts_rules[];
extern const struct refusal_row accounts_refusals[];
extern const struct method_row email_methods[];
extern const struct method_row end_user_methods[];
extern const struct method_row guest_methods[];
extern const struct method_row import_user_methods[];
extern const struct method_row password_methods[];
extern const struct method_row profile_methods[];
extern const struct method_row token_methods[];
extern const struct method_row user_methods[];

static int start(struct dispatch *dispatch, void *state)
{
    struct account_indexes *indexes = state;
    directory_init(&indexes->directory, dispatch->chat);
    namesakes_init(&indexes->namesakes, dispatch->chat);
    code_drift_init(&indexes->drift);
    indexes->dispatch = dispatch;
    dispatch_add_metrics(dispatch, &indexes->drift.source);
    return 0;
}

static void finish(void *state)
{
    struct account_indexes *indexes = state;
    dispatch_remove_metrics(indexes->dispatch, &indexes->drift.source);
    code_drift_finish(&indexes->drift);
    directory_finish(&indexes->directory);
    namesakes_finish(&indexes->namesakes);
}

const struct service accounts_service = {
    .methods = {email_methods, password_methods, profile_methods, token_methods, user_methods,
                import_user_methods, guest_methods, end_user_methods},
    .rules = accounts_rules,
    .refusals = accounts_refusals,
    .state_size = sizeof(struct account_indexes),
    .start = start,
    .finish = finish,
};
