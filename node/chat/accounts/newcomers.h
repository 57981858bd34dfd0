/* What keeps an unknown identity from getting an account: a restricted address, or the block after
 * a damaged backup has lost identities. */
#ifndef RAFTOGRAM_CHAT_NEWCOMERS_H
#define RAFTOGRAM_CHAT_NEWCOMERS_H

#include "base/buf.h"

struct account_change;
struct chat;

/* While this subject is disabled, single sign-on creates and claims no account. */
#define NEWCOMERS_SUBJECT "sso:newcomers"
#define NEWCOMERS_IF_GAP                                                                     \
    "single sign-on now admits no unknown identity; once the provider refuses all who were " \
    "disabled or erased, and the others are linked, run raftogramctl user "                  \
    "enable " NEWCOMERS_SUBJECT

/* True for an ACCOUNT_ENROL of an unknown identity during the block. Apply does not ask, because
 * a logged command must keep its result. Any thread. */
bool chat_refuses_newcomer(struct chat *chat, const struct account_change *change);

/* True if a provisioned account has this externalId. A first login with it takes that account or is
 * refused, and never creates one. Any thread. */
bool chat_expects_newcomer(struct chat *chat, struct bytes external_id);

/* False if no address can restrict a newcomer. An erased identity counts, since its hash looks like
 * that of an address. Any thread. */
bool chat_restricts_addresses(struct chat *chat);
/* True also if an address could show that a newcomer has an account already. Any thread. */
bool chat_checks_addresses(struct chat *chat);
/* False if no account and no guest's invite has an address. Any thread. */
bool chat_has_addresses(struct chat *chat);

#endif
