/* Asks for the password again when the cluster wants a recent login. */
#ifndef RAFTOGRAM_CTL_CONFIRM_LOGIN_H
#define RAFTOGRAM_CTL_CONFIRM_LOGIN_H

#include "client/cluster.h"

/* Needs a terminal. Returns 0, or an exit code after a line on stderr. */
[[nodiscard]] int confirm_login(struct cluster *cluster);

#endif
