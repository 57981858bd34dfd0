/* Lists the mailed invites that still work, so that any admin can resume a run. */
#ifndef RAFTOGRAM_SERVICES_MAIL_OPEN_INVITES_H
#define RAFTOGRAM_SERVICES_MAIL_OPEN_INVITES_H

#include "dispatch/handler.h"
#include "raftogram/v1/accounts.pb-c.h"

/* Adds a page to the response. Reader's thread. False: the call has been ended. */
[[nodiscard]] bool mail_list_invites(struct work *work, const char *page_token,
                                     Raftogram__V1__GetMailStatusResponse *response);

#endif
