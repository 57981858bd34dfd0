/* The commands of metadata. */
#include "chat/command_type.h"

const struct command_type metadata_commands[] = {{0}};
