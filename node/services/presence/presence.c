/* Presence and signals: the thread that tells watchers and other nodes, and what frontends call. */
#include "services/presence/presence.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/thread.h"
#include "dispatch/access/access.h"
#include "dispatch/handler.h"
#include "services/presence/presences.h"

#include <stdlib.h>
#include <string.h>

/* Notes of other nodes that wait for the thread. More are dropped, and asked for again. */
#define NOTES_BYTES_MAX (4u << 20)

struct dispatch_presence {
    struct presence_watcher watcher;
    struct dispatch *dispatch;
    struct dispatch_presence_events events;
    /* Of a member of a private channel; else the id is empty. */
    uint8_t member[ACCOUNT_KEY_BYTES];
    char private_id[PRIVATE_ID_BYTES + 1];
    uint64_t member_as_of; /* the log index at which it was one; 0: not known */
};

struct note {
    struct list link;
    int from;
    size_t size;
    uint8_t data[];
};

/* ---- the thread ---- */

static int send_note(void *context, int to, struct bytes note)
{
    const struct dispatch_presences *presences = context;
    return presences->send_note != NULL ? presences->send_note(presences->note_context, to, note)
                                        : ERR_CLOSED;
}

static void take_notes(struct dispatch_presences *presences, uint64_t now_ns)
{
    struct list notes;
    struct list *link;
    list_init(&notes);
    (void)mailbox_drain(&presences->mailbox, &notes);
    while ((link = list_pop_front(&notes)) != NULL) {
        struct note *note = LIST_ENTRY(link, struct note, link);
        presence_take_note(presences->presence, note->from, (struct bytes){note->data, note->size},
                           now_ns);
        atomic_fetch_sub(&presences->notes_bytes, note->size);
        free(note);
    }
}

static void *run(void *context)
{
    struct dispatch_presences *presences = context;
    while (!atomic_load(&presences->is_stopping)) {
        uint64_t now_ns = clock_monotonic_ns(clock_system());
        pthread_mutex_lock(&presences->lock);
        take_notes(presences, now_ns);
        uint64_t next_ns = presence_turn(presences->presence, now_ns);
        pthread_mutex_unlock(&presences->lock);
        if (next_ns > now_ns) {
            mailbox_wait(&presences->mailbox,
                         next_ns == UINT64_MAX ? UINT64_MAX : next_ns - now_ns);
        }
    }
    return NULL;
}

int presences_start(struct dispatch *dispatch, void *state)
{
    struct dispatch_presences *presences = state;
    struct presence_options options = {
        .self = (int)dispatch->options.self,
        .member_count = CLUSTER_MEMBERS_MAX, /* whoever is none cannot be sent to */
        .send = send_note,
        .context = presences,
    };
    random_bytes(&options.seed, sizeof(options.seed));
    presences->presence = presence_create(&options);
    int rc = mailbox_init(&presences->mailbox);
    if (rc != 0) {
        goto destroy_presence;
    }
    pthread_mutex_init(&presences->lock, NULL);
    if (thread_start(&presences->thread, "presence", run, presences) != 0) {
        rc = ERR_NOMEM;
        goto finish_mailbox;
    }
    return 0;
finish_mailbox:
    pthread_mutex_destroy(&presences->lock);
    mailbox_finish(&presences->mailbox);
destroy_presence:
    presence_destroy(presences->presence);
    return rc;
}

void presences_finish(void *state)
{
    struct dispatch_presences *presences = state;
    atomic_store(&presences->is_stopping, true);
    mailbox_wake(&presences->mailbox);
    pthread_join(presences->thread, NULL);
    take_notes(presences, 0);
    mailbox_finish(&presences->mailbox);
    pthread_mutex_destroy(&presences->lock);
    presence_destroy(presences->presence);
}

void presences_read_metrics(void *state, struct dispatch_metrics *out)
{
    struct dispatch_presences *presences = state;
    struct presence_stats stats;
    pthread_mutex_lock(&presences->lock);
    presence_get_stats(presences->presence, &stats);
    pthread_mutex_unlock(&presences->lock);
    out->presence_users = stats.users;
    out->signals_total = stats.signals;
}

/* ---- for the daemon ---- */

void dispatch_set_notes(struct dispatch *dispatch,
                        int (*send)(void *context, int to, struct bytes note), void *context)
{
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    pthread_mutex_lock(&presences->lock);
    presences->send_note = send;
    presences->note_context = context;
    pthread_mutex_unlock(&presences->lock);
}

int dispatch_send_note(struct dispatch *dispatch, int to, struct bytes note)
{
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    pthread_mutex_lock(&presences->lock);
    int rc = send_note(presences, to, note);
    pthread_mutex_unlock(&presences->lock);
    return rc;
}

void dispatch_take_note(struct dispatch *dispatch, int from, struct bytes bytes)
{
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    size_t before = atomic_fetch_add(&presences->notes_bytes, bytes.size);
    struct note *note =
        before + bytes.size <= NOTES_BYTES_MAX ? malloc(sizeof(*note) + bytes.size) : NULL;
    if (note == NULL) {
        atomic_fetch_sub(&presences->notes_bytes, bytes.size);
        return;
    }
    note->from = from;
    note->size = bytes.size;
    if (bytes.size > 0) {
        memcpy(note->data, bytes.data, bytes.size);
    }
    mailbox_post(&presences->mailbox, &note->link);
}

/* ---- for frontends ---- */

/* The subscription ends at its LEFT, but a slow reader gets there late. */
bool dispatch_presence_may_know(struct dispatch_presence *presence)
{
    if (presence->private_id[0] == '\0') {
        return true;
    }
    struct chat *chat = presence->dispatch->chat;
    uint64_t applied = chat_applied(chat);
    if (presence->member_as_of != 0 && chat_removal_index(chat) <= presence->member_as_of) {
        return true;
    }
    int rc = chat_find_membership(chat, presence->member, bytes_of_text(presence->private_id));
    presence->member_as_of = rc == 0 ? applied : 0;
    return rc == 0;
}

static void notify(struct presence_watcher *watcher, struct presence_notice *notice)
{
    struct dispatch_presence *presence = CONTAINER_OF(watcher, struct dispatch_presence, watcher);
    if (presence->events.notice != NULL && dispatch_presence_may_know(presence)) {
        presence->events.notice(presence->events.context, notice);
    }
}

bool dispatch_presence_allow(struct dispatch *dispatch, const struct dispatch_caller *caller,
                             const char *channel_id, const char *user_id, char **name,
                             struct dispatch_status *status)
{
    /* A request that names both. */
    Raftogram__V1__SendSignalRequest request = RAFTOGRAM__V1__SEND_SIGNAL_REQUEST__INIT;
    request.channel_id = strdup(channel_id);
    request.user_id = strdup(user_id);
    bool is_allowed = request.channel_id != NULL && request.user_id != NULL;
    if (!is_allowed) {
        dispatch_status_of_error(ERR_NOMEM, status);
    }
    is_allowed = is_allowed &&
                 access_begin(dispatch, caller, dispatch_method(DISPATCH_GET_PRESENCE),
                              &request.base, status) &&
                 access_allow(dispatch, caller, dispatch_method(DISPATCH_GET_PRESENCE),
                              &request.base, (struct bytes){0}, status);
    /* The subscription itself asks about membership. */
    if (is_allowed && caller->principal != NULL &&
        conversation_may_be_private(bytes_of_text(channel_id)) &&
        strcmp(request.user_id, caller->principal->subject) != 0 &&
        !channel_access_allows_all_private(dispatch, caller, CHANNEL_READ)) {
        dispatch_status_of_refusal(COMMAND_AUTHOR_MISMATCH, status);
        is_allowed = false;
    }
    free(request.channel_id);
    if (is_allowed) {
        *name = request.user_id;
    } else {
        free(request.user_id);
    }
    return is_allowed;
}

int dispatch_presence_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                           const char *channel_id, const char *user_id,
                           const struct dispatch_presence_events *events,
                           struct dispatch_presence **out)
{
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    struct dispatch_presence *presence = NEW(struct dispatch_presence);
    presence->dispatch = dispatch;
    presence->events = *events;
    struct channel_info channel;
    if (caller->principal != NULL && conversation_may_be_private(bytes_of_text(channel_id)) &&
        !channel_access_allows_all_private(dispatch, caller, CHANNEL_READ) &&
        chat_find_channel(dispatch->chat, bytes_of_text(channel_id), &channel) != 0) {
        memcpy(presence->member, caller->principal->standing.key, sizeof(presence->member));
        memcpy(presence->private_id, channel_id, PRIVATE_ID_BYTES);
    }
    presence->watcher.notify = notify;
    presence->watcher.connection = events->connection;
    pthread_mutex_lock(&presences->lock);
    int rc = presence_join(presences->presence, bytes_of_text(channel_id), bytes_of_text(user_id),
                           &presence->watcher);
    pthread_mutex_unlock(&presences->lock);
    if (rc != 0) {
        free(presence);
        return rc;
    }
    mailbox_wake(&presences->mailbox);
    *out = presence;
    return 0;
}

void dispatch_presence_close(struct dispatch_presence *presence)
{
    if (presence == NULL) {
        return;
    }
    struct dispatch_presences *presences = dispatch_state_of(presence->dispatch, &presence_service);
    pthread_mutex_lock(&presences->lock);
    presence_leave(presences->presence, &presence->watcher);
    pthread_mutex_unlock(&presences->lock);
    mailbox_wake(&presences->mailbox);
    free(presence);
}

void dispatch_presence_list(struct dispatch_presence *presence, struct buf *out)
{
    struct dispatch_presences *presences = dispatch_state_of(presence->dispatch, &presence_service);
    struct presence_list list;
    pthread_mutex_lock(&presences->lock);
    presence_get(presences->presence, presence_channel_id(&presence->watcher), &list);
    for (size_t i = 0; i < list.name_count; i++) {
        buf_append(out, list.names[i], strlen(list.names[i]) + 1);
    }
    pthread_mutex_unlock(&presences->lock);
}

void dispatch_show_online(struct dispatch *dispatch, const struct principal *principal,
                          struct presence_user **shown)
{
    bool has_account = principal != NULL && principal->standing.has_account;
    dispatch_show_name(dispatch, bytes_of_text(has_account ? principal->subject : ""), shown);
}

void dispatch_show_name(struct dispatch *dispatch, struct bytes name, struct presence_user **shown)
{
    struct presence_user *before = *shown;
    if (before == NULL && name.size == 0) {
        return;
    }
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    pthread_mutex_lock(&presences->lock);
    *shown = name.size > 0 ? presence_begin_online(presences->presence, name) : NULL;
    if (before != NULL) {
        presence_end_online(presences->presence, before);
    }
    pthread_mutex_unlock(&presences->lock);
    mailbox_wake(&presences->mailbox);
}

bool dispatch_is_online(struct dispatch *dispatch, struct bytes user_id)
{
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    pthread_mutex_lock(&presences->lock);
    const bool is_online = presence_is_online(presences->presence, user_id);
    pthread_mutex_unlock(&presences->lock);
    return is_online;
}

const char *dispatch_notice_method(const struct presence_notice *notice)
{
    return notice->method;
}

struct bytes dispatch_notice_members(const struct presence_notice *notice)
{
    return buf_bytes(&notice->members);
}

bool dispatch_notice_signal(const struct presence_notice *notice, const char **user_id,
                            const char **kind)
{
    if (notice->signal.size == 0) {
        return false;
    }
    *user_id = (const char *)notice->signal.data;
    *kind = *user_id + strlen(*user_id) + 1;
    return true;
}

struct presence_notice *dispatch_notice_ref(struct presence_notice *notice)
{
    return presence_notice_ref(notice);
}

void dispatch_notice_unref(struct presence_notice *notice)
{
    presence_notice_unref(notice);
}
