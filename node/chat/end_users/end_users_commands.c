/* The commands of end_users. */
#include "chat/command_type.h"

const struct command_type end_users_commands[] = {{0}};
