/* Gives each of many accounts a link. With -mail it skips those who have one by mail, and waits for
 * a relay that throttles. web/mail/invite_run.js follows the same rules. */
#ifndef RAFTOGRAM_CTL_INVITE_RUN_H
#define RAFTOGRAM_CTL_INVITE_RUN_H

#include "accounts/accounts.h"

struct invitee {
    const Raftogram__V1__User *user;
    /* Private; zero at first. */
    unsigned state;
    unsigned found;
    unsigned deferrals;
    unsigned losses;
    bool is_response_lost;
    uint64_t due_ms;
};

/* Gets a person's final result. Without a new link, `invite` is empty. */
typedef void (*invite_row_fn)(const struct arguments *arguments, const Raftogram__V1__User *user,
                              const Raftogram__V1__CreateInviteResponse *invite, const char *mail);

/* `people` are sorted by id. Prints progress and a summary on stderr. Returns an exit code. */
[[nodiscard]] int invite_run(struct cluster *cluster, const struct arguments *arguments,
                             struct invitee *people, size_t count, invite_row_fn print);

#endif
