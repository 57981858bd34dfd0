/* The service `apps`: bots' commands, and the interactions that people send to them. */
#ifndef RAFTOGRAM_SERVICES_APPS_H
#define RAFTOGRAM_SERVICES_APPS_H

#include "dispatch/command_rows.h"
#include "services/apps/interactions.h"
#include "services/apps/listing.h"

extern const struct service apps_service;

/* The rule of a COMMAND_APPS. */
enum node_outcome apps_check_change(const struct leader_check *leader,
                                    const struct command *command);
/* The rule of a COMMAND_INTERACTION and a COMMAND_APP_EVENT. */
enum node_outcome apps_check_interaction(const struct leader_check *leader,
                                         const struct command *command);

#endif
