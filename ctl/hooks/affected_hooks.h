/* Names the hooks that a subcommand has ended, paused or handed over. It compares the lists from
 * before and after, so the rules stay with the cluster. It sees the first 1000 hooks, which is all
 * that a channel can have, and none if the caller may not list them. */
#ifndef RAFTOGRAM_CTL_AFFECTED_HOOKS_H
#define RAFTOGRAM_CTL_AFFECTED_HOOKS_H

#include "cli/arguments.h"
#include "client/cluster.h"
#include "raftogram/v1/hooks.pb-c.h"

struct affected_hooks {
    const char *channel_id; /* set one of these two */
    const char *creator_id;
    Raftogram__V1__ListHooksResponse *before; /* NULL: unknown */
    struct answer answer;                     /* why it is unknown */
};

/* Call it before the change. Returns 0, or an exit code after a line on stderr if no node responds.
 */
[[nodiscard]] int affected_hooks_load(struct cluster *cluster, struct affected_hooks *hooks);
/* Prints the loaded hooks on stderr. */
void affected_hooks_preview(const struct affected_hooks *hooks);
/* Prints what has changed on stderr. */
void affected_hooks_report(struct cluster *cluster, const struct affected_hooks *hooks);
void affected_hooks_finish(struct affected_hooks *hooks);

#endif
