/* Chooses the relays of a call, and says how clients reach them. */
#include "fetch/fetch.h"
#include "services/calls/state.h"

#include <string.h>

struct relay {
    const struct cluster_member *member;
    struct relay_settings settings;
    bool is_reachable;
};

struct relays {
    size_t count;
    struct relay items[CLUSTER_MEMBERS_MAX];
};

/* Lists all members: the reachable ones first, and voters before learners. One that has sent no
 * settings is taken to have those of this node, unless that has an address of its own. */
static void list_members(struct dispatch *dispatch, struct relays *out)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    const uint32_t reachable = calls_find_reachable(dispatch);
    const uint32_t voters = node.raft.voters;
    const uint32_t learners = node.raft.learners & ~voters;
    const uint32_t ranks[] = {voters & reachable, learners & reachable, voters & ~reachable,
                              learners & ~reachable};
    struct calls *calls = calls_lock(dispatch);
    const struct relay_settings *own = &calls->relays[dispatch->options.self];
    const struct relay_settings assumed = {
        .has_relay = own->has_relay && own->advertise_addr[0] == '\0', .has_tls = own->has_tls};
    out->count = 0;
    for (size_t rank = 0; rank < sizeof(ranks) / sizeof(ranks[0]); rank++) {
        RAFT_FOR_EACH (i, ranks[rank]) {
            if (node.who[i] != NULL) {
                out->items[out->count++] = (struct relay){
                    node.who[i], calls->relays[i].is_known ? calls->relays[i] : assumed,
                    .is_reachable = (reachable >> i & 1) != 0};
            }
        }
    }
    calls_unlock(calls);
}

/* Empty if it has no relay. */
static const char *address_of(const struct relay *relay)
{
    const struct relay_settings *settings = &relay->settings;
    if (!settings->has_relay) {
        return "";
    }
    return settings->advertise_addr[0] != '\0' ? settings->advertise_addr
                                               : relay->member->http_addr;
}

static void choose(const struct relays *relays, size_t count_max, struct buf *out)
{
    for (size_t i = 0, count = 0; i < relays->count && count < count_max; i++) {
        if (address_of(&relays->items[i])[0] != '\0') {
            account_list_add(out, bytes_of_text(relays->items[i].member->node_id));
            count++;
        }
    }
}

void calls_choose_relays(struct dispatch *dispatch, struct buf *out)
{
    struct relays relays;
    list_members(dispatch, &relays);
    choose(&relays, CALL_RELAYS_MAX, out);
}

/* ---- URLs (RFC 7065) ---- */

static void add_urls(struct arena *arena, const char *address, bool has_udp, bool has_tls,
                     Raftogram__V1__CallRelay *out)
{
    if (has_udp) {
        PROTO_ADD_VALUE(arena, out, urls, arena_printf(arena, "turn:%s?transport=udp", address));
    }
    PROTO_ADD_VALUE(
        arena, out, urls,
        arena_printf(arena, "%s:%s?transport=tcp", has_tls ? "turns" : "turn", address));
}

/* Clients may reach a node only by http.public_url, as through a forwarded port. Nothing says to
 * which node that leads, but every relay accepts the same credential. */
static void add_public_urls(struct work *work, const struct relays *relays,
                            Raftogram__V1__CallRelay *out)
{
    const char *url = work->dispatch->options.public_url;
    struct fetch_origin origin;
    if (url == NULL || url[0] == '\0' || fetch_find_origin(url, &origin) != NULL ||
        origin.is_tls != work->dispatch->options.has_tls) {
        return; /* a proxy that ends TLS passes only HTTP on */
    }
    const struct address *public = &origin.address;
    for (size_t i = 0; i < relays->count; i++) {
        struct address own;
        if (address_split(relays->items[i].member->http_addr, &own, NULL) == 0 &&
            address_equal(&own, public)) {
            return;
        }
    }
    add_urls(&work->arena,
             arena_printf(&work->arena, public->is_ipv6 ? "[%s]:%u" : "%s:%u", public->host,
                          (unsigned)public->port),
             true, origin.is_tls, out);
}

/* Returns the number of rows. `chosen` is a list of node ids. */
static size_t make_rows(struct work *work, const struct relays *relays, struct bytes chosen,
                        struct relay_credential credential, Raftogram__V1__CallRelay ***out)
{
    const struct dispatch_calls_options *options = &work->dispatch->options.calls;
    struct arena *arena = &work->arena;
    Raftogram__V1__JoinCallResponse list = RAFTOGRAM__V1__JOIN_CALL_RESPONSE__INIT;
    if (options->turn_url_count > 0) {
        Raftogram__V1__CallRelay *row = PROTO_ADD(arena, &list, relays);
        for (size_t i = 0; i < options->turn_url_count; i++) {
            PROTO_ADD_TEXT(arena, row, urls, bytes_of_text(options->turn_urls[i]));
        }
    }
    for (size_t i = 0; options->turn_url_count == 0 && i < relays->count; i++) {
        const struct relay *relay = &relays->items[i];
        const struct bytes id = bytes_of_text(relay->member->node_id);
        if (!account_list_has(chosen, id) || address_of(relay)[0] == '\0') {
            continue;
        }
        Raftogram__V1__CallRelay *row = PROTO_ADD(arena, &list, relays);
        row->node_id = arena_text(arena, id);
        row->is_on_http_port = relay->settings.advertise_addr[0] == '\0';
        add_urls(arena, address_of(relay), relay->settings.udp_error[0] == '\0',
                 relay->settings.has_tls && row->is_on_http_port, row);
        if (list.n_relays == 1 && row->is_on_http_port) {
            add_public_urls(work, relays, row);
        }
    }
    for (size_t i = 0; i < list.n_relays; i++) {
        list.relays[i]->username = credential.username;
        list.relays[i]->credential = credential.password;
    }
    *out = list.relays;
    return list.n_relays;
}

int calls_fill_relays(struct work *work, const struct found_call *found,
                      const struct call_participant *participant,
                      Raftogram__V1__JoinCallResponse *response)
{
    struct relay_credential credential;
    const int rc = calls_issue_credential(work, found->life, participant, &credential);
    if (rc == 0) {
        struct relays relays;
        list_members(work->dispatch, &relays);
        response->n_relays =
            make_rows(work, &relays, found->call.relays, credential, &response->relays);
    }
    return rc;
}

/* ---- TestCalls ---- */

/* Returns NULL if nothing is known to be wrong. */
static char *find_warning(struct arena *arena, const struct relay *relay)
{
    const char *id = relay->member->node_id;
    if (!relay->is_reachable) {
        return arena_printf(arena, "%s cannot be reached from this node", id);
    }
    if (address_of(relay)[0] == '\0') {
        return arena_printf(arena,
                            "%s has no relay: it needs calls.enabled, a build with the relay, and "
                            "an HTTP address or calls.relay_advertise_addr",
                            id);
    }
    return relay->settings.udp_error[0] != '\0'
               ? arena_printf(arena, "%s relays without UDP: %s", id, relay->settings.udp_error)
               : NULL;
}

void calls_respond_to_test(struct work *work)
{
    Raftogram__V1__TestCallsResponse response = RAFTOGRAM__V1__TEST_CALLS_RESPONSE__INIT;
    struct relay_credential credentials[2];
    const int rc = calls_issue_test_credentials(work, credentials);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    struct relays relays;
    SCOPED(buf) all = {};
    list_members(work->dispatch, &relays);
    choose(&relays, CLUSTER_MEMBERS_MAX, &all);
    work->arena.has_failed |= buf_failed(&all);
    response.n_relays = make_rows(work, &relays, buf_bytes(&all), credentials[0], &response.relays);
    response.n_peer_relays =
        make_rows(work, &relays, buf_bytes(&all), credentials[1], &response.peer_relays);
    for (size_t i = 0; work->dispatch->options.calls.turn_url_count == 0 && i < relays.count; i++) {
        char *warning = find_warning(&work->arena, &relays.items[i]);
        if (warning != NULL) {
            PROTO_ADD_VALUE(&work->arena, &response, warnings, warning);
        }
    }
    dispatch_finish_work(work, &response.base);
}
