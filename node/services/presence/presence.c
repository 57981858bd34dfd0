/* Presence and signals: the thread that tells watchers and other nodes, and what frontends call. */
#include "services/presence/presence.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/thread.h"
#include "dispatch/access/access.h"
#include "dispatch/handler.h"
#include "dispatch/subscriptions/subscription_names.h"
#include "services/presence/presences.h"
#include "services/presence/receipts.h"

#include <stdlib.h>
#include <string.h>

/* Notes of other nodes that wait for the thread. More are dropped, and asked for again. */
#define NOTES_BYTES_MAX (4u << 20)

struct dispatch_presence {
    struct presence_watcher watcher;
    struct receipts_watcher receipts;
    struct dispatch *dispatch;
    struct dispatch_presence_events events;
    /* Of a member of a private channel; else the id is empty. */
    uint8_t member[ACCOUNT_KEY_BYTES];
    char private_id[PRIVATE_ID_BYTES + 1];
    atomic_uint_fast64_t member_as_of; /* the log index at which it was one; 0: not known */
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
    int rc = receipts_create(dispatch->chat, &presences->receipts);
    if (rc != 0) {
        goto destroy_presence;
    }
    rc = mailbox_init(&presences->mailbox);
    if (rc != 0) {
        goto destroy_receipts;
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
destroy_receipts:
    receipts_destroy(presences->receipts);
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
    receipts_destroy(presences->receipts);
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
    const uint64_t as_of = presence->member_as_of;
    if (as_of != 0 && chat_removal_index(chat) <= as_of) {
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
                 subscription_allow_name(dispatch, caller, channel_id, request.user_id, status);
    free(request.channel_id);
    if (is_allowed) {
        *name = request.user_id;
    } else {
        free(request.user_id);
    }
    return is_allowed;
}

static void on_marks_moved(struct receipts_watcher *watcher)
{
    struct dispatch_presence *presence = CONTAINER_OF(watcher, struct dispatch_presence, receipts);
    presence->events.reads(presence->events.context);
}

/* A holder of `access` may watch a private channel without being a member. The members must not
 * learn of them, so `*user_id` is emptied. Errors: ERR_NOMEM, those of the store. */
static int enter_private(struct dispatch_presence *presence, const struct dispatch_caller *caller,
                         struct bytes id, struct bytes *user_id)
{
    struct dispatch *dispatch = presence->dispatch;
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    if (caller->principal != NULL &&
        !channel_access_allows_all_private(dispatch, caller, CHANNEL_READ)) {
        memcpy(presence->member, caller->principal->standing.key, sizeof(presence->member));
        memcpy(presence->private_id, id.data, PRIVATE_ID_BYTES);
    }
    uint8_t shown[ACCOUNT_KEY_BYTES];
    struct channel_info channel;
    account_subject_key(*user_id, shown);
    int rc = channel_access_find_own(dispatch->chat, id, shown, &channel);
    if (caller->principal != NULL && rc != 0) {
        *user_id = bytes_of_text("");
    }
    if (rc == ERR_NOT_FOUND) {
        struct private_id memory;
        rc = channel_access_find(dispatch, caller, conversation_mark_id(id, &memory), CHANNEL_READ,
                                 &channel);
    }
    if (rc == 0 && presence->events.reads != NULL) {
        rc = receipts_watch(presences->receipts, &channel, &presence->receipts);
    }
    /* Without access, the subscription ends with its own error. */
    return rc == ERR_NOT_FOUND || rc == ERR_ACCESS ? 0 : rc;
}

int dispatch_presence_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                           const char *channel_id, const char *user_id,
                           const struct dispatch_presence_events *events,
                           struct dispatch_presence **out)
{
    struct dispatch_presences *presences = dispatch_state_of(dispatch, &presence_service);
    const struct bytes id = bytes_of_text(channel_id);
    const bool is_caller = user_id[0] == '\0' && caller->principal != NULL;
    struct bytes name = bytes_of_text(is_caller ? caller->principal->subject : user_id);
    struct dispatch_presence *presence = NEW(struct dispatch_presence);
    presence->dispatch = dispatch;
    presence->events = *events;
    presence->watcher.notify = notify;
    presence->watcher.connection = events->connection;
    presence->receipts.moved = on_marks_moved;
    struct channel_info channel;
    const bool is_private =
        conversation_may_be_private(id) && chat_find_channel(dispatch->chat, id, &channel) != 0;
    int rc = is_private ? enter_private(presence, caller, id, &name) : 0;
    if (rc == 0) {
        pthread_mutex_lock(&presences->lock);
        rc = presence_join(presences->presence, id, name, &presence->watcher);
        pthread_mutex_unlock(&presences->lock);
    }
    if (rc != 0) {
        receipts_unwatch(presences->receipts, &presence->receipts);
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
    receipts_unwatch(presences->receipts, &presence->receipts);
    pthread_mutex_lock(&presences->lock);
    presence_leave(presences->presence, &presence->watcher);
    pthread_mutex_unlock(&presences->lock);
    mailbox_wake(&presences->mailbox);
    free(presence);
}

int dispatch_presence_take_reads(struct dispatch_presence *presence, struct presence_notice **out)
{
    struct dispatch_presences *presences = dispatch_state_of(presence->dispatch, &presence_service);
    SCOPED(buf) marks = {};
    receipts_take(presences->receipts, &presence->receipts, &marks);
    if (buf_failed(&marks)) {
        return ERR_NOMEM;
    }
    /* Checked after the take, so that no mark is newer than the subscriber's removal. */
    if (marks.size == 0 || !dispatch_presence_may_know(presence)) {
        *out = NULL;
        return 0;
    }
    struct presence_notice *notice = presence_notice_create("reads");
    buf_printf(&notice->members, "\"reads\":[%s]", buf_text(&marks));
    if (buf_failed(&notice->members) || buf_failed(&marks)) {
        presence_notice_unref(notice);
        return ERR_NOMEM;
    }
    *out = notice;
    return 0;
}

void dispatch_presence_list(struct dispatch_presence *presence, struct buf *out)
{
    struct dispatch_presences *presences = dispatch_state_of(presence->dispatch, &presence_service);
    struct presence_list list;
    pthread_mutex_lock(&presences->lock);
    presence->watcher.reads_list = true;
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
