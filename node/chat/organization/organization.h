/* The organization: the name and the logo that the web UI shows, also before a login. */
#ifndef RAFTOGRAM_CHAT_ORGANIZATION_H
#define RAFTOGRAM_CHAT_ORGANIZATION_H

#include "chat/accounts/account.h"

#define ORGANIZATION_NAME_BYTES_MAX 128
#define ORGANIZATION_LOGO_BYTES_MAX ACCOUNT_AVATAR_BYTES_MAX
#define ORGANIZATION_VERSION_BYTES ACCOUNT_AVATAR_VERSION_BYTES

/* Absent if both are empty. */
struct organization {
    struct bytes name;
    struct bytes logo_version; /* empty: no logo */
};
RECORD_TYPE(organization_record, struct organization, void);

/* With its version, so that one read gives a pair that belongs together. */
struct organization_logo {
    struct bytes version;
    struct bytes image;
};
RECORD_TYPE(logo_record, struct organization_logo, void);

/* The value of a COMMAND_ORGANIZATION, which replaces both. */
struct organization_change {
    struct bytes name;
    struct bytes logo;
};
void organization_change_encode(const struct organization_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int organization_change_decode(struct bytes value, struct organization_change *out);

/* Appends the whole command. */
void organization_encode_command(const struct organization_change *change, struct buf *out);
/* Returns the version of a logo, as a view of `memory`. An empty logo has an empty one. */
struct bytes organization_version_of(struct bytes logo, uint8_t memory[ACCOUNT_KEY_BYTES]);

#endif
