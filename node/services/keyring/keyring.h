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
/* True while a member that runs 0.2.0 is connected. It issues and accepts URLs without a seal. */
bool keyring_has_old_member(struct dispatch *dispatch);

/* ---- for the daemon ---- */

/* Saves and sends the keys if that is due. Called a few times a second, by one thread. */
void keyring_exchange(struct dispatch *dispatch, uint64_t now_ns);
/* These three do not block. Sends the keys on a stream that has just come up. */
void keyring_greet(struct dispatch *dispatch, int member);
/* Notes the newest command format that a member can read; 0: its stream `epoch` has ended. */
void keyring_note_format(struct dispatch *dispatch, int member, uint64_t epoch, uint32_t format);
/* Returns false for a note that is about something else. */
bool keyring_take_note(struct dispatch *dispatch, struct bytes note);

#endif
