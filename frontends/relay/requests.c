/* Authenticates requests, and serves Binding, Allocate, Refresh, CreatePermission and ChannelBind.
 */
#include "relay/relay_internal.h"

#include "base/check.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/table_hash.h"

#include <arpa/inet.h>
#include <stdlib.h>

/* Short, like the nonce, because anybody can have both sent to a forged address. */
#define REALM "chat"
#define LIFETIME_MIN_S 600
#define LIFETIME_MAX_S 3600
/* Responses to datagrams without credentials. A whole call may join from one address. */
#define ADDRESS_RESPONSES_PER_S 50
#define ADDRESS_RESPONSES_BURST 200
#define ALL_RESPONSES_PER_S 2000
#define IPV6_NETWORK_BYTES 8
/* A browser gives up after a 401, so a request waits in case this node applies its join late. */
#define WAIT_NS (2 * NS_PER_S)
#define RETRY_NS (25 * NS_PER_MS)
#define WAITING_MAX 512
/* A client with more unsent output does not read its responses. */
#define STREAM_QUEUE_BYTES_MAX (512u << 10)

/* The error codes of RFC 8489 and RFC 8656. */
enum {
    BAD_REQUEST = 400,
    UNAUTHENTICATED = 401,
    UNKNOWN_ATTRIBUTE = 420,
    ALLOCATION_MISMATCH = 437,
    STALE_NONCE = 438,
    UNSUPPORTED_FAMILY = 440,
    WRONG_CREDENTIALS = 441,
    UNSUPPORTED_TRANSPORT = 442,
    QUOTA_REACHED = 486,
    INSUFFICIENT_CAPACITY = 508,
};

struct exchange {
    struct relay *relay;
    const struct relay_path *path;
    const struct stun_message *request;
    struct relay_allocation *allocation;   /* of the path; may be NULL */
    struct relay_participant *participant; /* NULL: not authenticated */
    uint8_t key[STUN_KEY_BYTES];
    struct stun_builder response;
};

struct waiting {
    struct list link;
    struct relay_path path;
    uint64_t until_ns;
    struct stun_message request;
    uint8_t packet[];
};

/* ---- responses ---- */

static void begin_response(struct exchange *exchange, enum stun_class class)
{
    const struct stun_message *request = exchange->request;
    stun_begin(&exchange->response, class, request->method, request->transaction);
}

static void fail(struct exchange *exchange, int code, const char *reason)
{
    begin_response(exchange, STUN_ERROR);
    stun_add_error(&exchange->response, code, reason);
}

static void fail_for_unknown(struct exchange *exchange)
{
    const struct stun_message *request = exchange->request;
    uint16_t types[STUN_UNKNOWN_MAX];
    for (size_t i = 0; i < request->unknown_count; i++) {
        types[i] = htons(request->unknown[i]);
    }
    fail(exchange, UNKNOWN_ATTRIBUTE, "");
    stun_add(&exchange->response, STUN_UNKNOWN_ATTRIBUTES,
             (struct bytes){types, request->unknown_count * sizeof(types[0])});
}

static void challenge(struct exchange *exchange, int code)
{
    char nonce[RELAY_NONCE_BYTES + 1];
    fail(exchange, code, "");
    stun_add(&exchange->response, STUN_REALM, bytes_of_text(REALM));
    if (relay_make_nonce(exchange->relay, exchange->path, nonce)) {
        stun_add(&exchange->response, STUN_NONCE, bytes_of_text(nonce));
    }
}

static void add_mapped_address(struct exchange *exchange)
{
    const struct net_route *route = &exchange->path->route;
    stun_add_address(&exchange->response, STUN_MAPPED_ADDRESS,
                     &(struct stun_address){route->remote, route->remote_port});
}

static void respond(struct exchange *exchange)
{
    struct net_connection *stream = exchange->path->stream;
    if (stream != NULL && net_unsent(stream) > STREAM_QUEUE_BYTES_MAX) {
        net_close(stream);
        return;
    }
    if (exchange->participant != NULL) {
        stun_sign(&exchange->response, (struct bytes){exchange->key, STUN_KEY_BYTES});
    }
    if (exchange->request->has_fingerprint) {
        stun_add_fingerprint(&exchange->response);
    }
    relay_send(exchange->relay, exchange->path, &exchange->response, (struct bytes){0});
}

static struct relay_rate *responses_to(struct relay *relay, const struct relay_path *path)
{
    const struct in6_addr *ip = &path->route.remote;
    const uint32_t hash =
        table_hash(ip, IN6_IS_ADDR_V4MAPPED(ip) ? sizeof(*ip) : IPV6_NETWORK_BYTES);
    return &relay->responses[hash % RELAY_BUCKETS];
}

static bool take_response(struct relay_rate *rate, uint64_t now_ns)
{
    return relay_rate_take(rate, now_ns, 1, ADDRESS_RESPONSES_PER_S, ADDRESS_RESPONSES_BURST);
}

/* Checking credentials takes several MACs and a read of the store, on the loop that carries all
 * media. So an address that has used up its responses gets no check, except for its allocations. */
static bool may_check(struct relay *relay, const struct relay_path *path)
{
    struct relay_rate copy = *responses_to(relay, path);
    return path->stream != NULL || take_response(&copy, net_now_ns(relay->loop)) ||
           relay_find(relay, path) != NULL;
}

/* For a request without valid credentials. A stream has a limit of its own. A client that has
 * proved its address is exempt from the total, which forged packets can use up. */
static bool may_respond(struct relay *relay, const struct relay_path *path, bool is_proved)
{
    const uint64_t now_ns = net_now_ns(relay->loop);
    if (path->stream != NULL ||
        (take_response(responses_to(relay, path), now_ns) &&
         (is_proved || relay_rate_take(&relay->all_responses, now_ns, 1, ALL_RESPONSES_PER_S,
                                       ALL_RESPONSES_PER_S)))) {
        return true;
    }
    relay_count(relay, RELAY_DROPPED_UNAUTHENTICATED, 1);
    return false;
}

/* ---- methods ---- */

static void grant_lifetime(struct exchange *exchange)
{
    const struct bytes wanted = exchange->request->lifetime;
    uint32_t seconds = wanted.data != NULL ? stun_load_u32(wanted.data) : 0;
    seconds = seconds < LIFETIME_MIN_S ? LIFETIME_MIN_S : seconds;
    seconds = seconds > LIFETIME_MAX_S ? LIFETIME_MAX_S : seconds;
    exchange->allocation->expires_ns = net_now_ns(exchange->relay->loop) + seconds * NS_PER_S;
    stun_add_u32(&exchange->response, STUN_LIFETIME, seconds);
}

static bool create_allocation(struct exchange *exchange)
{
    const struct stun_message *request = exchange->request;
    const uint8_t *transport = request->transport.data;
    const uint8_t *family = request->family.data;
    if (transport == NULL || transport[0] != IPPROTO_UDP) {
        fail(exchange, transport == NULL ? BAD_REQUEST : UNSUPPORTED_TRANSPORT,
             "REQUESTED-TRANSPORT must be UDP");
        return false;
    }
    if (family != NULL && family[0] != STUN_FAMILY_IPV4) {
        fail(exchange, UNSUPPORTED_FAMILY, "relayed addresses are IPv4");
        return false;
    }
    if (exchange->relay->is_closing) {
        fail(exchange, INSUFFICIENT_CAPACITY, "this node is shutting down");
        return false;
    }
    int rc = relay_allocate(exchange->relay, exchange->participant, exchange->path,
                            &exchange->allocation);
    if (rc == ERR_FULL) {
        static_assert(RELAY_PARTICIPANT_ALLOCATIONS_MAX == 256);
        fail(exchange, QUOTA_REACHED, "a participant may have 256 allocations");
    } else if (rc != 0) {
        fail(exchange, INSUFFICIENT_CAPACITY, "this relay has too many allocations or connections");
    } else {
        memcpy(exchange->allocation->key, exchange->key, STUN_KEY_BYTES);
        memcpy(exchange->allocation->transaction, request->transaction, STUN_TRANSACTION_BYTES);
    }
    return rc == 0;
}

static void allocate(struct exchange *exchange)
{
    if (exchange->allocation == NULL && !create_allocation(exchange)) {
        return;
    }
    const struct relay_allocation *allocation = exchange->allocation;
    if (memcmp(allocation->transaction, exchange->request->transaction, STUN_TRANSACTION_BYTES) !=
        0) {
        fail(exchange, ALLOCATION_MISMATCH, "this address has an allocation already");
        return;
    }
    stun_add_address(&exchange->response, STUN_RELAYED_ADDRESS,
                     &(struct stun_address){exchange->relay->ip, allocation->port});
    grant_lifetime(exchange);
    add_mapped_address(exchange);
}

static void refresh(struct exchange *exchange)
{
    const struct bytes lifetime = exchange->request->lifetime;
    if (lifetime.data == NULL || stun_load_u32(lifetime.data) != 0) {
        grant_lifetime(exchange);
        return;
    }
    relay_release(exchange->relay, exchange->allocation);
    stun_add_u32(&exchange->response, STUN_LIFETIME, 0);
}

/* A browser asks for all of its peer's candidates, and may abandon the allocation if one is
 * refused. So a permission or a channel for a foreign address succeeds, and has no effect. */
static void create_permission(struct exchange *exchange)
{
    const struct stun_message *request = exchange->request;
    if (request->peer.data == NULL) {
        fail(exchange, BAD_REQUEST, "XOR-PEER-ADDRESS is missing");
    }
    for (struct bytes peer = request->peer; peer.data != NULL;
         peer = stun_next_peer(request, peer)) {
        const struct stun_address address = stun_read_address(request, peer);
        if (IN6_ARE_ADDR_EQUAL(&address.ip, &exchange->relay->ip)) {
            exchange->allocation->has_permission = true;
        }
    }
}

static void bind_channel(struct exchange *exchange)
{
    const struct stun_message *request = exchange->request;
    const uint16_t number =
        request->channel.data != NULL ? stun_load_u16(request->channel.data) : 0;
    if (number < STUN_CHANNEL_MIN || number > STUN_CHANNEL_MAX || request->peer.data == NULL) {
        fail(exchange, BAD_REQUEST, "it needs a peer, and a channel from 0x4000 to 0x7FFF");
        return;
    }
    const uint16_t port = relay_port_of(exchange->relay, request, request->peer);
    int rc = port != 0 ? relay_bind(exchange->relay, exchange->allocation, number, port) : 0;
    if (rc == ERR_FULL) {
        static_assert(RELAY_CHANNELS_MAX == 64);
        fail(exchange, INSUFFICIENT_CAPACITY, "an allocation may have 64 channels");
    } else if (rc != 0) {
        fail(exchange, BAD_REQUEST, "the channel or the peer has another binding");
    } else if (port != 0) {
        exchange->allocation->has_permission = true;
    }
}

static void serve_authenticated(struct exchange *exchange)
{
    const struct stun_message *request = exchange->request;
    if (!relay_charge(exchange->relay, exchange->participant, request->packet.size)) {
        return;
    }
    begin_response(exchange, STUN_SUCCESS);
    if (request->unknown_count > 0) {
        fail_for_unknown(exchange);
    } else if (request->method == STUN_ALLOCATE) {
        allocate(exchange);
    } else if (exchange->allocation == NULL) {
        fail(exchange, ALLOCATION_MISMATCH, "this address has no allocation");
    } else if (exchange->allocation->participant != exchange->participant) {
        fail(exchange, WRONG_CREDENTIALS, "the allocation is another participant's");
    } else if (request->method == STUN_REFRESH) {
        refresh(exchange);
    } else if (request->method == STUN_CREATE_PERMISSION) {
        create_permission(exchange);
    } else if (request->method == STUN_CHANNEL_BIND) {
        bind_channel(exchange);
    } else {
        fail(exchange, BAD_REQUEST, "the method is not supported");
    }
    respond(exchange);
}

/* ---- credentials ---- */

/* Sets the participant if the request is signed by one. Returns false if its username has no grant.
 */
static bool authenticate(struct exchange *exchange)
{
    const struct stun_message *request = exchange->request;
    const struct bytes key = {exchange->key, STUN_KEY_BYTES};
    exchange->allocation = relay_find(exchange->relay, exchange->path);
    if (exchange->allocation != NULL) {
        memcpy(exchange->key, exchange->allocation->key, STUN_KEY_BYTES);
        if (stun_is_signed_by(request, key)) {
            exchange->participant = exchange->allocation->participant;
            return true;
        }
    }
    struct calls_grant grant;
    if (!calls_find_grant(exchange->relay->dispatch, request->username, &grant)) {
        return false;
    }
    for (size_t i = 0; i < grant.password_count && exchange->participant == NULL; i++) {
        if (stun_derive_key(request->username, REALM, grant.passwords[i], exchange->key) &&
            stun_is_signed_by(request, key)) {
            exchange->participant = relay_enter(exchange->relay, &grant, request->username);
        }
    }
    return true;
}

static void stop_waiting(struct relay *relay, struct waiting *waiting)
{
    list_remove(&waiting->link);
    relay->waiting_count--;
    free(waiting);
}

static void wait_for_grant(struct relay *relay, const struct relay_path *path, struct bytes packet)
{
    LIST_FOR_EACH (link, &relay->waiting) {
        if (net_route_equal(&LIST_ENTRY(link, struct waiting, link)->path.route, &path->route)) {
            return; /* a retransmission */
        }
    }
    if (list_is_empty(&relay->waiting)) {
        net_timer_set(&relay->retry, net_now_ns(relay->loop) + RETRY_NS);
    }
    struct waiting *waiting = memory_new(sizeof(*waiting) + packet.size);
    waiting->path = *path;
    waiting->until_ns = net_now_ns(relay->loop) + WAIT_NS;
    memcpy(waiting->packet, packet.data, packet.size);
    CHECK(stun_parse((struct bytes){waiting->packet, packet.size}, &waiting->request));
    list_push_back(&relay->waiting, &waiting->link);
    relay->waiting_count++;
}

static void retry(struct net_timer *timer)
{
    struct relay *relay = CONTAINER_OF(timer, struct relay, retry);
    for (struct list *link = relay->waiting.next; link != &relay->waiting;) {
        struct waiting *waiting = LIST_ENTRY(link, struct waiting, link);
        struct exchange exchange = {
            .relay = relay, .path = &waiting->path, .request = &waiting->request};
        link = link->next;
        if (!authenticate(&exchange) && net_now_ns(relay->loop) < waiting->until_ns) {
            continue;
        }
        if (exchange.participant != NULL) {
            serve_authenticated(&exchange);
        } else {
            challenge(&exchange, UNAUTHENTICATED);
            respond(&exchange);
        }
        stop_waiting(relay, waiting);
    }
    relay_flush(relay);
    if (!list_is_empty(&relay->waiting)) {
        net_timer_set(timer, net_now_ns(relay->loop) + RETRY_NS);
    }
}

void relay_drop_waiting(struct relay *relay, const struct net_connection *stream)
{
    for (struct list *link = relay->waiting.next; link != &relay->waiting;) {
        struct waiting *waiting = LIST_ENTRY(link, struct waiting, link);
        link = link->next;
        if (waiting->path.stream == stream) {
            stop_waiting(relay, waiting);
        }
    }
}

void relay_requests_init(struct relay *relay)
{
    list_init(&relay->waiting);
    net_timer_init(&relay->retry, relay->loop, retry);
}

/* ---- any request ---- */

/* RFC 8489 9.2.4. */
static void serve_unauthenticated(struct exchange *exchange, bool has_nonce)
{
    const struct stun_message *request = exchange->request;
    if (request->method == STUN_BINDING && request->unknown_count > 0) {
        fail_for_unknown(exchange);
    } else if (request->method == STUN_BINDING) {
        begin_response(exchange, STUN_SUCCESS);
        add_mapped_address(exchange);
    } else if (request->integrity.data == NULL || has_nonce) {
        challenge(exchange, UNAUTHENTICATED);
    } else if (request->username.data == NULL || request->realm.data == NULL ||
               request->nonce.data == NULL) {
        fail(exchange, BAD_REQUEST, "");
    } else {
        challenge(exchange, STALE_NONCE);
    }
    respond(exchange);
}

bool relay_serve(struct relay *relay, const struct relay_path *path,
                 const struct stun_message *request)
{
    struct exchange exchange = {.relay = relay, .path = path, .request = request};
    const bool is_signed = request->method != STUN_BINDING && request->integrity.data != NULL &&
                           request->username.size > 0 &&
                           request->username.size <= CALLS_USERNAME_BYTES_MAX;
    const bool has_nonce =
        is_signed && may_check(relay, path) && relay_is_fresh_nonce(relay, path, request->nonce);
    const bool lacks_grant = has_nonce && !authenticate(&exchange);
    if (exchange.participant != NULL) {
        serve_authenticated(&exchange);
        return true;
    }
    if (!may_respond(relay, path, has_nonce)) {
        return false;
    }
    if (lacks_grant && request->method == STUN_ALLOCATE && relay->waiting_count < WAITING_MAX) {
        wait_for_grant(relay, path, request->packet);
    } else {
        serve_unauthenticated(&exchange, has_nonce);
    }
    return false;
}
