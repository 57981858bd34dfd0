/* Which hosts and origins this node serves: origin.h applied to the configuration and the members.
 */
#include "base/device.h"
#include "base/log.h"
#include "base/log_limit.h"
#include "http_internal.h"
#include "origin.h"

#include <stdio.h>

/* The texts of the members' addresses belong to dispatch. */
static void get_rules(struct http_frontend *frontend, const char *peers[CLUSTER_MEMBERS_MAX],
                      struct origin_rules *out)
{
    struct dispatch_node_status node;
    dispatch_get_node_status(frontend->dispatch, &node);
    for (size_t i = 0; i < node.member_count; i++) {
        peers[i] = node.members[i].http_addr;
    }
    *out = (struct origin_rules){
        .hosts = frontend->options.allowed.hosts,
        .host_count = frontend->options.allowed.host_count,
        .machine_name = frontend->options.allowed.machine_name,
        .public_url = frontend->options.public_url,
        .origins = frontend->options.allowed.origins,
        .origin_count = frontend->options.allowed.origin_count,
        .peers = peers,
        .peer_count = node.member_count,
        .is_tls = frontend->tls != NULL,
    };
}

/* `key` names `value` in the line. */
static void log_refusal(const struct session *session, const char *event, const char *message,
                        const char *key, struct bytes value)
{
    static _Thread_local struct log_limit limit; /* of this loop */
    char text[LOG_LIMIT_TEXT_BYTES];
    uint64_t suppressed;
    snprintf(text, sizeof(text), "%.*s", (int)value.size, (const char *)value.data);
    if (log_limit_passes(&limit, session_now_ns(session), text, &suppressed)) {
        log_warn("http", message, LOG_STR("event", event), LOG_STR(key, text),
                 LOG_STR("client", session->client.address), LOG_U64("suppressed", suppressed));
    }
}

bool session_allows_origin(struct session *session)
{
    const struct http_head *head = &session->http.filter.head;
    const char *peers[CLUSTER_MEMBERS_MAX];
    struct origin_rules rules;
    get_rules(session->frontend, peers, &rules);
    rules.is_forwarded_https = session->is_forwarded_https;
    if (origin_is_allowed(&rules, head->origin, head->host)) {
        return true;
    }
    log_refusal(session, "origin_refused",
                "refused a page of an unknown origin: set http.public_url, or list it in "
                "http.allowed_origins",
                "origin", head->origin);
    return false;
}

bool frontend_allows_reading(struct http_frontend *frontend, const struct http_head *head)
{
    const char *peers[CLUSTER_MEMBERS_MAX];
    struct origin_rules rules;
    if (head->origin.data == NULL || frontend->options.allowed.origin_count == 0) {
        return false;
    }
    get_rules(frontend, peers, &rules);
    return origin_is_listed(&rules, head->origin);
}

bool session_is_of_own_page(const struct session *session)
{
    const struct http_head *head = &session->http.filter.head;
    const char *peers[CLUSTER_MEMBERS_MAX];
    struct origin_rules rules;
    if (head->origin.data == NULL) {
        return false;
    }
    get_rules(session->frontend, peers, &rules);
    rules.is_forwarded_https = session->is_forwarded_https;
    rules.origin_count = 0;
    return origin_is_allowed(&rules, head->origin, head->host);
}

/* Load balancers probe under names of their own. These paths give a rebinding page no data. */
static bool is_for_any_host(const struct http_head *head)
{
    return bytes_equal(head->path, bytes_of_text("/livez")) ||
           bytes_equal(head->path, bytes_of_text("/readyz"));
}

void session_check_host(struct session *session)
{
    struct http_head *head = &session->http.filter.head;
    struct authority host;
    if (head->host.data == NULL || is_for_any_host(head) || !authority_read(head->host, &host) ||
        authority_is_ip(&host)) {
        return;
    }
    const char *peers[CLUSTER_MEMBERS_MAX];
    struct origin_rules rules;
    get_rules(session->frontend, peers, &rules);
    head->is_misdirected = !origin_host_is_allowed(&rules, head->host);
    if (head->is_misdirected) {
        log_refusal(session, "host_refused",
                    "refused a request for an unknown host: list it in http.allowed_hosts", "host",
                    host.host);
    }
}

/* HTTP/1.0 is allowed without a Host. Browsers, which rebinding needs, always send one. */
bool frontend_allows_host(struct http_frontend *frontend, const struct http_head *head,
                          struct answer *answer)
{
    struct authority host;
    if (head->host.data == NULL) {
        return true;
    }
    if (!authority_read(head->host, &host)) {
        answer_error(answer, 400, "the Host is to be a name or an address, with a port or without");
        answer->is_last = true;
        return false;
    }
    if (head->is_misdirected) {
        answer_error(answer, 421, "this host is not served here: list it in http.allowed_hosts");
        answer->is_last = true;
        return false;
    }
    return true;
}

void session_note_device(struct session *session)
{
    struct bytes fields = session->http.filter.head.fields;
    struct bytes agent;
    const bool has_agent = http_head_next_value(&fields, "user-agent", &agent);
    session->client.caller.device = has_agent ? device_of_agent(agent) : 0;
}
