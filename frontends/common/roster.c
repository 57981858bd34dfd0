/* Rosters: their lists of users, and the notices of presence. */
#include "common/roster.h"

#include "base/memory.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

struct delivery {
    struct net_task task;
    struct roster *roster;
    struct presence_notice *notice;
};

/* ---- lists ---- */

const char *roster_next(const struct buf *users, const char *id)
{
    size_t at = id != NULL ? (size_t)(id - (const char *)users->data) + strlen(id) + 1 : 0;
    return at < users->size ? (const char *)users->data + at : NULL;
}

bool roster_has(const struct buf *users, const char *user_id)
{
    for (const char *id = NULL; (id = roster_next(users, id)) != NULL;) {
        if (strcmp(id, user_id) == 0) {
            return true;
        }
    }
    return false;
}

static size_t count_users(const struct buf *users)
{
    size_t count = 0;
    for (const char *id = NULL; (id = roster_next(users, id)) != NULL;) {
        count++;
    }
    return count;
}

void roster_replace(struct roster *roster, const char *removed, const char *added)
{
    struct buf users = {0};
    for (const char *id = NULL; (id = roster_next(&roster->users, id)) != NULL;) {
        int order = added != NULL ? strcmp(added, id) : 1;
        if (order <= 0) {
            buf_append(&users, added, strlen(added) + 1);
            added = NULL;
        }
        if (order != 0 && strcmp(id, removed) != 0) {
            buf_append(&users, id, strlen(id) + 1);
        }
    }
    buf_append(&users, added, added != NULL ? strlen(added) + 1 : 0);
    buf_finish(&roster->users);
    roster->users = users;
}

const char *roster_next_change(struct roster_changes *changes)
{
    const struct buf *before = changes->before;
    const struct buf *now = changes->now;
    while (changes->before_at < before->size || changes->now_at < now->size) {
        const char *old_id = changes->before_at < before->size
                                 ? (const char *)before->data + changes->before_at
                                 : "";
        const char *new_id =
            changes->now_at < now->size ? (const char *)now->data + changes->now_at : "";
        int order = changes->before_at == before->size ? 1
                    : changes->now_at == now->size     ? -1
                                                       : strcmp(old_id, new_id);
        changes->before_at += order <= 0 ? strlen(old_id) + 1 : 0;
        changes->now_at += order >= 0 ? strlen(new_id) + 1 : 0;
        if (order != 0) {
            changes->has_come = order > 0;
            return order > 0 ? new_id : old_id;
        }
    }
    return NULL;
}

void roster_update(struct roster *roster, void (*tell)(struct roster *, const struct buf *now))
{
    struct buf now = {0};
    dispatch_presence_list(roster->watcher, &now);
    if (buf_failed(&now) || (count_users(&now) >= ROSTER_USERS_MAX &&
                             count_users(&roster->users) >= ROSTER_USERS_MAX)) {
        buf_finish(&now);
        return;
    }
    tell(roster, &now);
    buf_finish(&roster->users);
    roster->users = now;
}

bool roster_has_left(struct roster *roster, const char *user_id)
{
    SCOPED(buf) now = {};
    dispatch_presence_list(roster->watcher, &now);
    return !buf_failed(&now) && roster_has(&roster->users, user_id) && !roster_has(&now, user_id);
}

/* ---- the life of a roster ---- */

static int compare_rosters(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void unref(struct roster *roster)
{
    if (--roster->references == 0) {
        buf_finish(&roster->users);
        free(roster);
    }
}

static void run_delivery(struct net_task *task)
{
    struct delivery *delivery = CONTAINER_OF(task, struct delivery, task);
    struct roster *roster = delivery->roster;
    const char *user_id;
    const char *kind;
    if (roster->member_count > 0 && dispatch_notice_signal(delivery->notice, &user_id, &kind)) {
        roster->kind->signal(roster, user_id, kind);
    } else if (roster->member_count > 0) {
        roster->kind->changed(roster);
    }
    dispatch_notice_unref(delivery->notice);
    unref(roster);
    free(delivery);
}

/* Any thread. */
static void on_notice(void *context, struct presence_notice *notice)
{
    struct roster *roster = context;
    struct delivery *delivery = NEW(*delivery);
    delivery->task.run = run_delivery;
    delivery->roster = roster;
    delivery->notice = dispatch_notice_ref(notice);
    roster->references++;
    net_post(net_port_loop(roster->host->port, 0), &delivery->task);
}

void roster_close(struct roster *roster)
{
    dispatch_presence_close(roster->watcher);
    (void)tdelete(roster, roster->tree, compare_rosters);
    unref(roster);
}

struct roster *roster_open(void **tree, const struct roster_kind *kind, struct client_host *host,
                           const char *channel_id)
{
    struct roster *const *found = tfind((const void *)&channel_id, tree, compare_rosters);
    if (found != NULL) {
        return *found;
    }
    struct roster *roster = calloc(1, kind->size + strlen(channel_id) + 1);
    if (roster == NULL) {
        return NULL;
    }
    roster->id = memcpy((char *)roster + kind->size, channel_id, strlen(channel_id));
    roster->kind = kind;
    roster->host = host;
    roster->tree = tree;
    roster->references = 1;
    list_init(&roster->members);
    const struct dispatch_caller nobody = {0};
    const struct dispatch_presence_events events = {.notice = on_notice, .context = roster};
    if (tsearch(roster, tree, compare_rosters) == NULL ||
        dispatch_presence_open(host->dispatch, &nobody, channel_id, "", &events,
                               &roster->watcher) != 0) {
        roster_close(roster);
        return NULL;
    }
    return roster;
}

bool roster_show(const struct client_session *session, const char *channel_id, const char *user_id,
                 struct dispatch_presence **presence, struct dispatch_status *status)
{
    static const struct dispatch_presence_events silent = {0};
    struct dispatch *dispatch = session->host->dispatch;
    struct dispatch_presence *before = *presence;
    char *name;
    if (!dispatch_presence_allow(dispatch, &session->caller, channel_id, user_id, &name, status)) {
        return false;
    }
    int rc =
        dispatch_presence_open(dispatch, &session->caller, channel_id, name, &silent, presence);
    free(name);
    if (rc != 0) {
        client_set_overloaded(status, "too many users are present");
        return false;
    }
    dispatch_presence_close(before);
    return true;
}
