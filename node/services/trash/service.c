/* The methods of the service `trash`. */
#include "dispatch/command_rows.h"
#include "dispatch/handler.h"
#include "services/trash/trash.h"

extern const struct command_rule trash_rules[];
extern const struct refusal_row trash_refusals[];
extern const struct method_row trash_methods[];
extern const struct method_row trash_list_methods[];

const struct service trash_service = {
    .methods = {trash_methods, trash_list_methods},
    .rules = trash_rules,
    .refusals = trash_refusals,
};
