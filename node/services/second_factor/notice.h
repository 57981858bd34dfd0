/* The mail that tells a person that their second factor was added or removed. */
#ifndef RAFTOGRAM_SERVICES_SECOND_FACTOR_NOTICE_H
#define RAFTOGRAM_SERVICES_SECOND_FACTOR_NOTICE_H

#include "chat/accounts/account.h"

#include <pthread.h>

struct work;

#define FACTOR_NOTICES_PER_HOUR_MAX 6 /* to one account, from one node */
#define FACTOR_NOTICE_SLOTS 256

/* The service's state. An account takes over the slot of another, so nobody can use up another's
 * notices. */
struct factor_notices {
    pthread_mutex_t lock;
    struct factor_notice_slot {
        char user_id[ACCOUNT_ID_BYTES_MAX + 1];
        unsigned count;
        uint64_t until_ns;
    } slots[FACTOR_NOTICE_SLOTS];
};

/* As mail_send_notice(). Sends nothing if mail is off, or the account has no address. On a reader.
 */
void factor_send_notice(struct work *work, const char *user_id, bool is_added,
                        void (*respond)(struct work *work));

#endif
