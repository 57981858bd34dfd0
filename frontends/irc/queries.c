/* The commands that look at or manage channels and users. */
#include "client.h"

const struct irc_command irc_queries[] = {{0}};
