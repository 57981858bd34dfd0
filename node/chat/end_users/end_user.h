/* End users: the accounts of an application's own users. */
#ifndef RAFTOGRAM_CHAT_END_USER_H
#define RAFTOGRAM_CHAT_END_USER_H

#include "chat/accounts/account.h"

/* Which messages of a private channel were written while it had an end user. */
struct end_user_channel {
    uint64_t count;          /* of the end users who are members now */
    uint64_t first_sequence; /* the first one since the count last rose from 0 */
    uint64_t last_sequence;  /* while the count is 0: the last one before it fell to 0 */
};
/* It exists for each channel with CONVERSATION_HAS_END_USERS. */
RECORD_TYPE(end_user_channel_record, struct end_user_channel, uint64_t life);

#endif
