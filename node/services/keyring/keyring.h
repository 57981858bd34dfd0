/* The service `keyring`: keys that all nodes share outside the replicated state, so that no backup
 * has them. Whatever a node signs in order to accept it later needs a seal from one of them
 * (docs/design/keyring.md). It has no methods. Any thread. */
#ifndef RAFTOGRAM_SERVICES_KEYRING_H
#define RAFTOGRAM_SERVICES_KEYRING_H

#include "services/keyring/keys.h"

struct dispatch;

extern const struct service keyring_service;

/* ---- for other services ---- */

/* Copies the keys, of which there is at least one. Seal with the first, and accept any. */
void keyring_get(struct dispatch *dispatch, struct keyring *out);

/* ---- for the daemon ---- */

/* Saves and sends the keys if that is due. Called a few times a second, by one thread. */
void keyring_exchange(struct dispatch *dispatch, uint64_t now_ns);
/* These two do not block. Sends the keys on a stream that has just come up. */
void keyring_greet(struct dispatch *dispatch, int member);
/* Returns false for a note that is about something else. */
bool keyring_take_note(struct dispatch *dispatch, struct bytes note);

#endif
