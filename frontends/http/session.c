/* A connection's begin and end, and the tasks that other threads post to the service thread. */
#include "base/proxies.h"
#include "body.h"
#include "dispatch/login.h"
#include "http_internal.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define UNCHARGED_HEAD_BYTES (8u << 10) /* always fits, so that probes are served */

void frontend_post_task(struct http_frontend *frontend, struct task *task)
{
    if (atomic_exchange(&task->is_posted, true)) {
        return;
    }
    pthread_mutex_lock(&frontend->lock);
    bool is_first = list_is_empty(&frontend->inbox);
    list_push_back(&frontend->inbox, &task->link);
    pthread_mutex_unlock(&frontend->lock);
    if (is_first) {
        lws_cancel_service(frontend->context);
    }
}

void frontend_run_tasks(struct http_frontend *frontend)
{
    struct list tasks; /* later tasks wait for the next turn */
    list_init(&tasks);
    pthread_mutex_lock(&frontend->lock);
    list_splice_back(&tasks, &frontend->inbox);
    pthread_mutex_unlock(&frontend->lock);
    struct list *link;
    while ((link = list_pop_front(&tasks)) != NULL) {
        struct task *task = LIST_ENTRY(link, struct task, link);
        /* From here on the task may be posted again: it is off the list, and sees earlier changes.
         */
        atomic_store(&task->is_posted, false);
        task->run(task);
    }
}

void frontend_check_empty(struct http_frontend *frontend)
{
    if (frontend->phase == HTTP_SERVING || frontend->session_count > 0 ||
        frontend->socket_count > 0 || frontend->works > 0) {
        return;
    }
    pthread_mutex_lock(&frontend->lock);
    frontend->is_empty = true;
    pthread_cond_broadcast(&frontend->changed);
    pthread_mutex_unlock(&frontend->lock);
}

static bool on_head_grew(struct http_filter *filter, size_t size)
{
    struct session *session = CONTAINER_OF(filter, struct session, wire.filter);
    size_t more = filter->text.capacity - session->head_bytes;
    if (size <= UNCHARGED_HEAD_BYTES || more == 0) {
        return true;
    }
    if (!memory_take_arriving(session->frontend, MEMORY_HEADS, session->head_bytes, more)) {
        return false;
    }
    session->head_bytes += more;
    return true;
}

/* Sets the address of a new request's client, and whether the request is private. */
static void find_client(struct session *session)
{
    struct forwarded forwarded;
    session->is_peer_proxy =
        forwarded_begin(&forwarded, dispatch_trusted_proxies(session->frontend->dispatch),
                        session->peer, session->is_peer_local, session->wire.tls != NULL);
    if (session->is_peer_proxy) {
        struct bytes value;
        struct bytes fields = session->wire.filter.head.fields;
        while (http_head_next_value(&fields, "x-forwarded-for", &value)) {
            forwarded_add_for(&forwarded, value);
        }
        fields = session->wire.filter.head.fields;
        while (http_head_next_value(&fields, "x-forwarded-proto", &value)) {
            forwarded_add_proto(&forwarded, value);
        }
    }
    memcpy(session->address, forwarded.address, sizeof(session->address));
    session->is_private = forwarded_is_private(&forwarded);
}

static void on_head_read(struct http_filter *filter)
{
    struct session *session = CONTAINER_OF(filter, struct session, wire.filter);
    find_client(session);
    session_check_host(session);
}

static void on_head_freed(struct http_filter *filter)
{
    struct session *session = CONTAINER_OF(filter, struct session, wire.filter);
    if (session->head_bytes > 0) {
        memory_give_arriving(session->frontend, MEMORY_HEADS, session->head_bytes);
        session->head_bytes = 0;
    }
    /* An idle connection in a proxy's pool belongs to no client. */
    if (session->is_peer_proxy) {
        dispatch_leave_seat(session->frontend->dispatch, &session->seat);
    }
}

static const struct http_filter_events filter_events = {
    .head_grew = on_head_grew, .head_read = on_head_read, .head_freed = on_head_freed};

void session_create(struct http_frontend *frontend, int fd, const struct sockaddr_storage *from,
                    enum http_port port, const struct wire_events *events)
{
    const int on = 1;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    struct session *session = calloc(1, sizeof(*session));
    if (session == NULL) {
        close(fd);
        return;
    }
    session->frontend = frontend;
    session->port = port;
    bool is_tls = port == HTTP_PORT_CLIENTS && frontend->tls != NULL;
    if (!wire_init(&session->wire, fd, is_tls, events)) {
        close(fd);
        free(session);
        return;
    }
    session->wire.filter.events = &filter_events;
    session->wire.filter.head_bytes_max = frontend->options.max_header_bytes;
    session->wsi = lws_adopt_socket_vhost(frontend->vhost, fd); /* closes it when it fails */
    if (session->wsi == NULL) {
        wire_finish(&session->wire);
        free(session);
        return;
    }
    lws_set_opaque_user_data(session->wsi, session);
    list_push_back(&frontend->sessions, &session->link);
    session->is_peer_local = client_address_write(from, session->peer);
    session->caller.address = session->address;
    crowd_enter(session, from);
    frontend->session_count++;
    if (!wire_add(&session->wire)) {
        lws_set_timeout(session->wsi, PENDING_TIMEOUT_USER_OK, LWS_TO_KILL_ASYNC);
        return;
    }
    crowd_note_idle(session);
    session_set_deadline(session, session->crowd.is_reserved ? HTTP_RESERVED_S : HTTP_HEAD_S);
}

void session_destroy(struct session *session)
{
    struct http_frontend *frontend = session->frontend;
    struct responder *responder = session->responder;
    if (responder != NULL) {
        responder->session = NULL;
        responder->kind->gone(responder);
    }
    session_drop_answer(session);
    dispatch_leave_seat(frontend->dispatch, &session->seat);
    dispatch_drop_principal(session->caller.principal);
    body_drop(session);
    list_remove(&session->link);
    crowd_leave(session);
    wire_finish(&session->wire);
    frontend->session_count--;
    free(session);
    frontend_check_empty(frontend);
}
