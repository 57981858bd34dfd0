/* Participants, their allocations and channels, their limits, and their end. */
#include "relay/relay_internal.h"

#include "base/errors.h"
#include "base/memory.h"
#include "base/table_hash.h"

#include <stdlib.h>

#define PORT_MIN (UINT16_MAX + 1 - RELAY_ALLOCATIONS_MAX)
#define SWEEP_NS (200 * NS_PER_MS)
/* For a participant, with a burst of one second: a camera and a screen to each of seven peers. */
#define PACKETS_PER_S 10000
#define BYTES_PER_S 6000000
/* The last eighth of the allocations is for participants who have few. */
#define CROWDED_ALLOCATIONS (RELAY_ALLOCATIONS_MAX / 8 * 7)
#define CROWDED_PARTICIPANT_ALLOCATIONS_MAX 16
#define UNUSED_NS (10 * NS_PER_S) /* ICE checks a path that it uses every 5 s */
#define CHANNEL_RESERVED_S 600    /* RFC 8656 12: the lifetime of a binding */

static size_t bucket_of(const void *key, size_t size)
{
    return table_hash(key, size) % RELAY_BUCKETS;
}

struct relay_allocation *relay_find(const struct relay *relay, const struct relay_path *path)
{
    LIST_FOR_EACH (link, &relay->by_path[bucket_of(&path->route, sizeof(path->route))]) {
        struct relay_allocation *allocation =
            LIST_ENTRY(link, struct relay_allocation, bucket_link);
        if (net_route_equal(&allocation->path.route, &path->route)) {
            return allocation;
        }
    }
    return NULL;
}

struct relay_allocation *relay_find_port(const struct relay *relay, uint16_t port)
{
    return port >= PORT_MIN ? relay->by_port[port - PORT_MIN] : NULL;
}

/* ---- participants ---- */

struct relay_participant *relay_enter(struct relay *relay, const struct calls_grant *grant,
                                      struct bytes username)
{
    struct list *bucket = &relay->by_participant[bucket_of(grant->participant, CALLS_ID_BYTES)];
    LIST_FOR_EACH (link, bucket) {
        struct relay_participant *known = LIST_ENTRY(link, struct relay_participant, bucket_link);
        if (memcmp(known->id, grant->participant, CALLS_ID_BYTES) == 0 &&
            memcmp(known->call, grant->call, CALLS_ID_BYTES) == 0) {
            return known;
        }
    }
    if (list_is_empty(&relay->participants)) {
        net_timer_set(&relay->sweep, net_now_ns(relay->loop) + SWEEP_NS);
    }
    struct relay_participant *participant = NEW(struct relay_participant);
    memcpy(participant->call, grant->call, CALLS_ID_BYTES);
    memcpy(participant->id, grant->participant, CALLS_ID_BYTES);
    memcpy(participant->username, username.data, username.size);
    participant->username_size = username.size;
    list_init(&participant->allocations);
    list_push_back(bucket, &participant->bucket_link);
    list_push_back(&relay->participants, &participant->link);
    return participant;
}

bool relay_charge(struct relay *relay, struct relay_participant *participant, size_t size)
{
    const uint64_t now_ns = net_now_ns(relay->loop);
    if (relay_rate_take(&participant->packets, now_ns, 1, PACKETS_PER_S, PACKETS_PER_S) &&
        relay_rate_take(&participant->bytes, now_ns, size, BYTES_PER_S, BYTES_PER_S)) {
        return true;
    }
    relay_count(relay, RELAY_DROPPED_RATE, 1);
    return false;
}

/* ---- allocations ---- */

void relay_release(struct relay *relay, struct relay_allocation *allocation)
{
    struct net_connection *stream = allocation->path.stream;
    if (stream != NULL) {
        net_set_idle(stream, true);
        net_set_deadline(stream, net_now_ns(relay->loop) + RELAY_UNALLOCATED_NS);
    }
    relay->by_port[allocation->port - PORT_MIN] = NULL;
    relay_count(relay, RELAY_ALLOCATIONS, -1);
    allocation->participant->allocation_count--;
    list_remove(&allocation->bucket_link);
    list_remove(&allocation->link);
    free(allocation);
}

/* Ends an allocation against its client's will. */
static void revoke_allocation(struct relay *relay, struct relay_allocation *allocation)
{
    if (allocation->path.stream != NULL) {
        net_close(allocation->path.stream);
    }
    relay_release(relay, allocation);
}

/* Allocations that an ICE restart has left behind must not lock their participant out. */
static bool evict_unused(struct relay *relay, struct relay_participant *participant)
{
    LIST_FOR_EACH (link, &participant->allocations) {
        struct relay_allocation *allocation = LIST_ENTRY(link, struct relay_allocation, link);
        if (allocation->used_ns + UNUSED_NS < net_now_ns(relay->loop)) {
            revoke_allocation(relay, allocation);
            return true;
        }
    }
    return false;
}

int relay_allocate(struct relay *relay, struct relay_participant *participant,
                   const struct relay_path *path, struct relay_allocation **out)
{
    const bool is_crowded = relay->figures[RELAY_ALLOCATIONS] >= CROWDED_ALLOCATIONS;
    const size_t limit =
        is_crowded ? CROWDED_PARTICIPANT_ALLOCATIONS_MAX : RELAY_PARTICIPANT_ALLOCATIONS_MAX;
    if (participant->allocation_count >= limit && !evict_unused(relay, participant)) {
        return is_crowded ? ERR_BUSY : ERR_FULL;
    }
    if (relay->figures[RELAY_ALLOCATIONS] == RELAY_ALLOCATIONS_MAX ||
        (path->stream != NULL && !net_admit(path->stream))) {
        return ERR_BUSY;
    }
    /* Ports are used in turn, since peers may still send to one that was just released. */
    do {
        relay->next_slot = (relay->next_slot + 1) % RELAY_ALLOCATIONS_MAX;
    } while (relay->by_port[relay->next_slot] != NULL);
    struct relay_allocation *allocation = NEW(struct relay_allocation);
    allocation->path = *path;
    allocation->participant = participant;
    allocation->port = (uint16_t)(PORT_MIN + relay->next_slot);
    allocation->used_ns = net_now_ns(relay->loop);
    relay->by_port[relay->next_slot] = allocation;
    list_push_back(&relay->by_path[bucket_of(&path->route, sizeof(path->route))],
                   &allocation->bucket_link);
    list_push_back(&participant->allocations, &allocation->link);
    participant->allocation_count++;
    relay_count(relay, RELAY_ALLOCATIONS, 1);
    if (path->stream != NULL) {
        net_set_deadline(path->stream, NET_NEVER);
    }
    *out = allocation;
    return 0;
}

int relay_bind(struct relay *relay, struct relay_allocation *allocation, uint16_t number,
               uint16_t peer_port)
{
    const uint32_t now_s = (uint32_t)(net_now_ns(relay->loop) / NS_PER_S);
    for (size_t i = allocation->channel_count; i-- > 0;) {
        struct relay_channel *channel = &allocation->channels[i];
        const bool has_number = channel->number == number;
        const bool has_peer = channel->peer_port == peer_port;
        const bool is_peer_gone = relay_find_port(relay, channel->peer_port) == NULL;
        if (has_number != has_peer && !is_peer_gone &&
            now_s < channel->bound_s + CHANNEL_RESERVED_S) {
            return ERR_INVALID;
        }
        if (has_number || has_peer || is_peer_gone) {
            *channel = allocation->channels[--allocation->channel_count];
        }
    }
    if (allocation->channel_count == RELAY_CHANNELS_MAX) {
        return ERR_FULL;
    }
    allocation->channels[allocation->channel_count++] =
        (struct relay_channel){.number = number, .peer_port = peer_port, .bound_s = now_s};
    return 0;
}

/* ---- ends ---- */

/* Ends the allocations that expire until then. A participant without any is forgotten once their
 * rate limits would have recovered. */
static void expire(struct relay *relay, struct relay_participant *participant, uint64_t until_ns)
{
    for (struct list *link = participant->allocations.next; link != &participant->allocations;) {
        struct relay_allocation *allocation = LIST_ENTRY(link, struct relay_allocation, link);
        link = link->next;
        if (allocation->expires_ns <= until_ns) {
            revoke_allocation(relay, allocation);
        }
    }
    if (participant->allocation_count == 0 && participant->packets.full_ns <= until_ns &&
        participant->bytes.full_ns <= until_ns) {
        list_remove(&participant->bucket_link);
        list_remove(&participant->link);
        free(participant);
    }
}

static void sweep(struct net_timer *timer)
{
    struct relay *relay = CONTAINER_OF(timer, struct relay, sweep);
    const uint64_t now_ns = net_now_ns(relay->loop);
    for (struct list *link = relay->participants.next; link != &relay->participants;) {
        struct relay_participant *participant = LIST_ENTRY(link, struct relay_participant, link);
        const struct bytes username = {participant->username, participant->username_size};
        struct calls_grant grant;
        link = link->next;
        expire(relay, participant,
               calls_find_grant(relay->dispatch, username, &grant) ? now_ns : NET_NEVER);
    }
    if (!list_is_empty(&relay->participants)) {
        net_timer_set(timer, now_ns + SWEEP_NS);
    }
}

void relay_allocations_init(struct relay *relay)
{
    net_timer_init(&relay->sweep, relay->loop, sweep);
    list_init(&relay->participants);
    for (size_t i = 0; i < RELAY_BUCKETS; i++) {
        list_init(&relay->by_participant[i]);
        list_init(&relay->by_path[i]);
    }
}

void relay_allocations_finish(struct relay *relay)
{
    for (struct list *link = relay->participants.next; link != &relay->participants;) {
        struct relay_participant *participant = LIST_ENTRY(link, struct relay_participant, link);
        link = link->next;
        expire(relay, participant, NET_NEVER);
    }
}
