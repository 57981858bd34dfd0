/* The service `import`: channels and history from another chat system. */
#ifndef RAFTOGRAM_SERVICES_IMPORT_H
#define RAFTOGRAM_SERVICES_IMPORT_H

#include "driver/node.h"

struct leader_check;

extern const struct service import_service;

/* The leader's check of a forwarded command of an import, which may also be an upload. */
enum node_outcome import_check_command(const struct leader_check *leader,
                                       const struct command *command);

#endif
