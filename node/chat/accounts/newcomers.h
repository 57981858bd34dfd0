/* The block on unknown identities, after a damaged backup has lost some. */
#ifndef RAFTOGRAM_CHAT_NEWCOMERS_H
#define RAFTOGRAM_CHAT_NEWCOMERS_H

/* While this subject has this `is_disabled`, single sign-on creates and claims no account. No
 * command writes the value, and enabling the subject ends it. */
#define NEWCOMERS_SUBJECT "sso:newcomers"
#define NEWCOMERS_ARE_REFUSED 2
#define NEWCOMERS_IF_GAP                                                                     \
    "single sign-on now admits no unknown identity; once the provider refuses all who were " \
    "disabled or erased, and the others are linked, run raftogramctl user "                  \
    "enable " NEWCOMERS_SUBJECT

#endif
