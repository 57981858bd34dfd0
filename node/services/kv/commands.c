/* The leader's checks of the commands of `kv`. */
#include "dispatch/command_rows.h"

const struct command_rule kv_rules[] = {
    {COMMAND_KV_SET, .check = leader_check_target},
    {COMMAND_KV_DELETE, .check = leader_check_target},
    {0},
};
