/* The methods of the service `policy`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/policy/policy.h"

extern const struct command_rule policy_rules[];
extern const struct refusal_row policy_refusals[];
extern const struct method_row policy_methods[];

const struct service policy_service = {
    .methods = {policy_methods},
    .rules = policy_rules,
    .refusals = policy_refusals,
};
