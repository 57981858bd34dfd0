/* Counts of clients, in one table under one lock. */
#include "dispatch/quotas/clients.h"

#include "auth/auth.h"
#include "auth/guest.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/list.h"
#include "base/memory.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

/* Clients that are forgotten when another one comes. */
#define FORGOTTEN_AT_ONCE 4
/* Beyond it clients of a group without counts are forgotten, whatever they have spent. */
#define CLIENTS_MAX 100000
#define SUBJECT_MARK 's' /* begins the key of a subject; an address begins with 'a' */
#define KEY_BYTES_MAX (1 + AUTH_SUBJECT_BYTES_MAX)

/* End users are a group of their own, so that they evict nobody else. */
struct client_group {
    size_t size;
    struct list idle; /* without counts, kept until they may make a whole burst again */
};

struct client {
    UT_hash_handle by_key;
    struct client_group *group;
    struct list idle_link;
    uint64_t idle_since_ns;
    uint32_t counts[CLIENT_SHARES];
    /* Requests that it may make at once, in billionths, at `refilled_ns`. */
    uint64_t allowance;
    uint64_t refilled_ns;
    size_t key_size;
    char key[];
};

struct clients {
    uint32_t limits[CLIENT_SHARES]; /* 0: none */
    uint64_t requests_per_second;   /* 0: no limit */
    uint64_t burst;
    bool is_counting;
    pthread_mutex_t lock;
    struct client *table;
    struct client_group end_users;
    struct client_group others;
};

static const char *const share_names[CLIENT_SHARES] = {"connections", "calls", "subscriptions",
                                                       "searches", "uploads"};

static bool is_fixed(enum client_share share)
{
    return share == CLIENT_SEARCH || share == CLIENT_UPLOAD;
}

struct clients *clients_create(const struct dispatch_client_limits *limits)
{
    struct clients *clients = NEW(struct clients);
    clients->limits[CLIENT_CONNECTION] = limits->connections;
    clients->limits[CLIENT_CALL] = limits->calls;
    clients->limits[CLIENT_SUBSCRIPTION] = limits->subscriptions;
    clients->limits[CLIENT_SEARCH] = CLIENT_SEARCHES_MAX;
    clients->limits[CLIENT_UPLOAD] = limits->uploads > 0 && limits->uploads < CLIENT_UPLOADS_MAX
                                         ? (uint32_t)limits->uploads
                                         : CLIENT_UPLOADS_MAX;
    clients->requests_per_second = limits->requests_per_second;
    clients->burst = limits->burst > 0 ? limits->burst : limits->requests_per_second;
    clients->is_counting = limits->connections > 0 || limits->calls > 0 ||
                           limits->subscriptions > 0 || limits->requests_per_second > 0;
    pthread_mutex_init(&clients->lock, NULL);
    list_init(&clients->end_users.idle);
    list_init(&clients->others.idle);
    return clients;
}

static void forget(struct clients *clients, struct client *client)
{
    list_remove(&client->idle_link);
    HASH_DELETE(by_key, clients->table, client);
    client->group->size--;
    free(client);
}

static void forget_idle(struct clients *clients, struct client_group *group)
{
    while (!list_is_empty(&group->idle)) {
        forget(clients, LIST_ENTRY(group->idle.next, struct client, idle_link));
    }
}

void clients_destroy(struct clients *clients)
{
    if (clients == NULL) {
        return;
    }
    forget_idle(clients, &clients->end_users);
    forget_idle(clients, &clients->others);
    CHECK(clients->table == NULL);
    pthread_mutex_destroy(&clients->lock);
    free(clients);
}

/* ---- the table ---- */

static size_t write_key(const struct dispatch_caller *caller, char key[KEY_BYTES_MAX])
{
    const char *name = caller->address != NULL ? caller->address : "";
    if (caller->principal != NULL) {
        name = caller->principal->subject;
    }
    const size_t size = strnlen(name, KEY_BYTES_MAX - 1);
    key[0] = caller->principal != NULL ? SUBJECT_MARK : 'a';
    memcpy(key + 1, name, size);
    return 1 + size;
}

bool clients_is_caller(const struct client *client, const struct dispatch_caller *caller)
{
    char key[KEY_BYTES_MAX];
    return client == NULL || (write_key(caller, key) == client->key_size &&
                              memcmp(key, client->key, client->key_size) == 0);
}

/* Time matters only to the rate of requests. */
static uint64_t read_clock(const struct clients *clients)
{
    return clients->requests_per_second > 0 ? clock_monotonic_ns(clock_system()) : 0;
}

/* Time after which a client without calls may make a whole burst. */
static uint64_t refill_ns(const struct clients *clients)
{
    return clients->requests_per_second == 0
               ? 0
               : clients->burst * NS_PER_S / clients->requests_per_second;
}

static void forget_some(struct clients *clients, struct client_group *group, uint64_t now_ns)
{
    for (int i = 0; i < FORGOTTEN_AT_ONCE && !list_is_empty(&group->idle); i++) {
        struct client *client = LIST_ENTRY(group->idle.next, struct client, idle_link);
        if (now_ns < client->idle_since_ns + refill_ns(clients) && group->size < CLIENTS_MAX) {
            return;
        }
        forget(clients, client);
    }
}

/* Returns NULL without memory. */
static struct client *find_or_add(struct clients *clients, const struct dispatch_caller *caller,
                                  uint64_t now_ns)
{
    char key[KEY_BYTES_MAX];
    size_t size = write_key(caller, key);
    struct client *client;
    HASH_FIND(by_key, clients->table, key, size, client);
    if (client != NULL) {
        return client;
    }
    struct client_group *group =
        principal_is_end_user(caller->principal) ? &clients->end_users : &clients->others;
    forget_some(clients, group, now_ns);
    client = calloc(1, sizeof(*client) + size);
    if (client == NULL) {
        return NULL;
    }
    list_init(&client->idle_link);
    memcpy(client->key, key, size);
    client->key_size = size;
    client->allowance = clients->burst * NS_PER_S;
    client->refilled_ns = now_ns;
    HASH_ADD_KEYPTR(by_key, clients->table, client->key, size, client);
    if (client->by_key.tbl == NULL) {
        free(client);
        return NULL;
    }
    client->group = group;
    group->size++;
    return client;
}

/* Keeps a client without counts for a while. */
static void note_idle(struct clients *clients, struct client *client, uint64_t now_ns)
{
    for (size_t i = 0; i < CLIENT_SHARES; i++) {
        if (client->counts[i] > 0) {
            return;
        }
    }
    list_remove(&client->idle_link);
    client->idle_since_ns = now_ns;
    list_push_back(&client->group->idle, &client->idle_link);
    forget_some(clients, client->group, now_ns);
}

/* ---- limits ---- */

static bool take_request(const struct clients *clients, struct client *client, uint64_t now_ns)
{
    if (clients->requests_per_second == 0) {
        return true;
    }
    uint64_t full = clients->burst * NS_PER_S;
    /* A thread that has read the clock later may have got the lock first. */
    uint64_t passed_ns = now_ns > client->refilled_ns ? now_ns - client->refilled_ns : 0;
    bool is_full = passed_ns >= (full - client->allowance) / clients->requests_per_second;
    client->allowance =
        is_full ? full : client->allowance + passed_ns * clients->requests_per_second;
    client->refilled_ns += passed_ns;
    if (client->allowance < NS_PER_S) {
        return false;
    }
    client->allowance -= NS_PER_S;
    return true;
}

static void refuse_rate(const struct clients *clients, struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "more than %llu requests a second of one client "
                        "(limits.per_client.requests_per_second): try again later",
                        (unsigned long long)clients->requests_per_second);
}

static void refuse_share(const struct clients *clients, enum client_share share,
                         struct dispatch_status *status)
{
    if (is_fixed(share)) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "this client has %u %s under way on this node: try again later",
                            clients->limits[share], share_names[share]);
        return;
    }
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                        "this client has %u %s already (limits.per_client.%s): end one, or try "
                        "again later",
                        clients->limits[share], share_names[share], share_names[share]);
}

bool clients_enter(struct clients *clients, const struct dispatch_caller *caller,
                   enum client_share share, struct client **out, struct dispatch_status *status)
{
    *out = NULL;
    if (is_fixed(share) ? share == CLIENT_UPLOAD && caller->principal == NULL
                        : !clients->is_counting) {
        return true;
    }
    uint64_t now_ns = read_clock(clients);
    pthread_mutex_lock(&clients->lock);
    struct client *client = find_or_add(clients, caller, now_ns);
    bool has_room = client != NULL &&
                    (clients->limits[share] == 0 || client->counts[share] < clients->limits[share]);
    bool is_allowed = has_room && (share == CLIENT_CONNECTION || is_fixed(share) ||
                                   take_request(clients, client, now_ns));
    if (is_allowed) {
        list_remove(&client->idle_link);
        client->counts[share]++;
        *out = client;
    } else if (client != NULL) {
        note_idle(clients, client, now_ns);
    }
    pthread_mutex_unlock(&clients->lock);
    if (client == NULL) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "out of memory");
    } else if (!has_room) {
        refuse_share(clients, share, status);
    } else if (!is_allowed) {
        refuse_rate(clients, status);
    }
    return is_allowed;
}

uint32_t clients_count(struct clients *clients, const struct client *client,
                       enum client_share share)
{
    pthread_mutex_lock(&clients->lock);
    const uint32_t count = client->counts[share];
    pthread_mutex_unlock(&clients->lock);
    return count;
}

void clients_leave(struct clients *clients, struct client *client, enum client_share share)
{
    if (client == NULL) {
        return;
    }
    uint64_t now_ns = read_clock(clients);
    pthread_mutex_lock(&clients->lock);
    CHECK(client->counts[share] > 0);
    client->counts[share]--;
    note_idle(clients, client, now_ns);
    pthread_mutex_unlock(&clients->lock);
}

bool clients_request(struct clients *clients, const struct dispatch_caller *caller,
                     struct dispatch_status *status)
{
    if (clients->requests_per_second == 0) {
        return true;
    }
    uint64_t now_ns = read_clock(clients);
    pthread_mutex_lock(&clients->lock);
    struct client *client = find_or_add(clients, caller, now_ns);
    bool is_allowed = client != NULL && take_request(clients, client, now_ns);
    if (client != NULL) {
        note_idle(clients, client, now_ns);
    }
    pthread_mutex_unlock(&clients->lock);
    if (!is_allowed) {
        refuse_rate(clients, status);
    }
    return is_allowed;
}

bool clients_may_request(struct clients *clients, const struct dispatch_caller *caller)
{
    char key[KEY_BYTES_MAX];
    size_t size = write_key(caller, key);
    struct client *client;
    pthread_mutex_lock(&clients->lock);
    HASH_FIND(by_key, clients->table, key, size, client);
    struct client copy = client != NULL ? *client : (struct client){0};
    pthread_mutex_unlock(&clients->lock);
    return client == NULL || take_request(clients, &copy, read_clock(clients));
}
