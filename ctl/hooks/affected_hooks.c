/* Compares the hooks from before and after a change. */
#include "hooks/affected_hooks.h"

#include "accounts/accounts.h"
#include "cli/field.h"

#include <stdio.h>
#include <string.h>

#define LISTED_HOOKS_MAX 1000
#define LIST_TIMEOUT_MS 2000

/* One short attempt, so that it cannot hold up the change. Returns NULL on failure. */
static Raftogram__V1__ListHooksResponse *
list(struct cluster *cluster, const struct affected_hooks *hooks, struct answer *answer)
{
    Raftogram__V1__ListHooksRequest request = RAFTOGRAM__V1__LIST_HOOKS_REQUEST__INIT;
    request.channel_id = field_of_text(hooks->channel_id);
    request.creator_id = field_of_text(hooks->creator_id);
    request.limit = LISTED_HOOKS_MAX;
    return cluster_try(cluster, "ListHooks", &request.base, LIST_TIMEOUT_MS, answer);
}

static void print(const char *label, const Raftogram__V1__Hook *hook)
{
    accounts_say(stderr, "%s: %s  %s (%s%s), made by %s", label, hook->hook_id, hook->name,
                 hook->is_incoming ? "incoming" : "to ", hook->url, hook->creator_id);
}

/* Returns NULL if nothing is known to have changed. */
static const char *describe_change(const Raftogram__V1__Hook *hook,
                                   const Raftogram__V1__ListHooksResponse *after)
{
    for (size_t i = 0; i < after->n_hooks; i++) {
        const Raftogram__V1__Hook *now = after->hooks[i];
        if (strcmp(now->hook_id, hook->hook_id) != 0) {
            continue;
        }
        if (now->is_paused && !hook->is_paused) {
            return "Hook paused";
        }
        return strcmp(now->creator_id, hook->creator_id) != 0 ? "Hook adopted" : NULL;
    }
    return after->has_more ? NULL : "Hook ended";
}

int affected_hooks_load(struct cluster *cluster, struct affected_hooks *hooks)
{
    const int code = cluster_reach(cluster);
    if (code == 0) {
        hooks->before = list(cluster, hooks, &hooks->answer);
    }
    return code;
}

void affected_hooks_preview(const struct affected_hooks *hooks)
{
    for (size_t i = 0; hooks->before != NULL && i < hooks->before->n_hooks; i++) {
        print("  Hook", hooks->before->hooks[i]);
    }
}

void affected_hooks_report(struct cluster *cluster, const struct affected_hooks *hooks)
{
    if (hooks->before == NULL && answer_classify(&hooks->answer) != ANSWER_REFUSED) {
        accounts_say(stderr, "Hooks may have paused or ended. They could not be listed: %s",
                     hooks->answer.message);
    }
    if (hooks->before == NULL || hooks->before->n_hooks == 0) {
        return;
    }
    struct answer answer;
    SCOPED_PROTO Raftogram__V1__ListHooksResponse *after = list(cluster, hooks, &answer);
    for (size_t i = 0; i < hooks->before->n_hooks; i++) {
        const Raftogram__V1__Hook *hook = hooks->before->hooks[i];
        const char *change = after != NULL ? describe_change(hook, after) : "Hook to check";
        if (change != NULL) {
            print(change, hook);
        }
    }
    if (hooks->before->has_more) {
        accounts_say(stderr, "Only the first %zu hooks were checked.", hooks->before->n_hooks);
    }
}

void affected_hooks_finish(struct affected_hooks *hooks)
{
    raftogram__v1__list_hooks_response__free_unpacked(hooks->before, NULL);
    hooks->before = NULL;
}
