/* The part of an avatar_url that says whose picture it is, which GetAvatar takes as its user_id. It
 * is the user id, or "USER~SEQUENCE~CHANNEL" for a guest who knows the person only as the author of
 * that message. The channel id is in hex. */
#ifndef RAFTOGRAM_SERVICES_AVATAR_NAME_H
#define RAFTOGRAM_SERVICES_AVATAR_NAME_H

#include "chat/accounts/account.h"

struct avatar_name {
    char user_id[ACCOUNT_ID_BYTES_MAX + 1];
    char channel_id[ACCOUNT_CHANNEL_ID_BYTES_MAX + 1];
    uint64_t sequence; /* 0: it names no message */
};

/* Returns false if it is malformed. */
bool avatar_name_parse(const char *text, struct avatar_name *out);
/* Appends a plain avatar_url with the message added to its name. */
void avatar_name_extend_url(const char *url, const char *channel_id, uint64_t sequence,
                            struct buf *out);

#endif
