/* Parses and checks the nodes of `init`. */
#include "init/init_node.h"

#include "base/loopback.h"
#include "cli/complain.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LABEL_BYTES_MAX 63
#define PORT_UNPRIVILEGED_MIN 1024
#define HTTPS_PORT 443
#define DIGITS "0123456789"
#define LABEL_CHARACTERS "abcdefghijklmnopqrstuvwxyz-" DIGITS

/* Each further node on a host gets the next ones. */
static const uint16_t default_ports[INIT_PORTS_COUNT] = {7000, 9000, 8080, 6697};

/* ---- hosts ---- */

/* RFC 1123, which TLS clients enforce more strictly than resolvers do. */
static bool is_label(const char *text, size_t size)
{
    return size > 0 && size <= LABEL_BYTES_MAX && strspn(text, LABEL_CHARACTERS) >= size &&
           text[0] != '-' && text[size - 1] != '-';
}

static bool is_dns_name(const char *text)
{
    for (;;) {
        size_t size = strcspn(text, ".");
        if (!is_label(text, size)) {
            return false;
        }
        if (text[size] == '\0') {
            /* Browsers take a name that ends in a number for an IPv4 address. */
            return strspn(text, DIGITS) < size;
        }
        text += size + 1;
    }
}

const char *init_host_read(const char *text, size_t size, struct init_host *out)
{
    bool has_brackets = size >= 2 && text[0] == '[' && text[size - 1] == ']';
    if (has_brackets) {
        text++;
        size -= 2;
    }
    if (size > ADDRESS_HOST_BYTES_MAX) {
        return "the host is too long; a DNS name has at most 253 characters";
    }
    struct init_host host = {.family = AF_UNSPEC};
    for (size_t i = 0; i < size; i++) {
        host.text[i] = (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i]);
    }
    struct in_addr ipv4;
    struct in6_addr ipv6;
    if (inet_pton(AF_INET6, host.text, &ipv6) == 1 && !IN6_IS_ADDR_V4MAPPED(&ipv6)) {
        host.family = AF_INET6;
        inet_ntop(AF_INET6, &ipv6, host.text, sizeof(host.text));
    } else if (!has_brackets && inet_pton(AF_INET, host.text, &ipv4) == 1) {
        host.family = AF_INET;
    } else if (has_brackets || !is_dns_name(host.text)) {
        return "the host is neither an IP address nor a DNS name; write it like 10.0.0.1, fd00::1 "
               "or chat1.example.com (letters, digits and hyphens between the dots)";
    }
    if (strcmp(host.text, "0.0.0.0") == 0 || strcmp(host.text, "::") == 0) {
        return "nobody can connect to that address; give the host's own address or name";
    }
    host.is_loopback = loopback_is_host(host.text);
    bool is_ipv6 = host.family == AF_INET6;
    snprintf(host.in_url, sizeof(host.in_url), "%s%s%s", is_ipv6 ? "[" : "", host.text,
             is_ipv6 ? "]" : "");
    *out = host;
    return NULL;
}

static bool is_same_machine(const struct init_host *a, const struct init_host *b)
{
    return (a->is_loopback && b->is_loopback) || strcmp(a->text, b->text) == 0;
}

static bool may_be_localhost(const struct init_host *host)
{
    return loopback_is_localhost(host->text);
}

/* Nodes on different loopback addresses each bind their own, so they can use the same ports. */
bool init_host_is_same_address(const struct init_host *a, const struct init_host *b)
{
    bool has_name = a->family == AF_UNSPEC || b->family == AF_UNSPEC;
    return strcmp(a->text, b->text) == 0 ||
           (has_name && may_be_localhost(a) && may_be_localhost(b));
}

int init_cluster_add_sans(struct init_cluster *cluster, const char *list)
{
    for (;;) {
        size_t size = strcspn(list, ",");
        struct init_host host;
        const char *problem = init_host_read(list, size, &host);
        if (problem != NULL) {
            complain("-san \"%.*s\": %s", (int)size, list, problem);
            return EXIT_USAGE;
        }
        size_t at = 0;
        while (at < cluster->san_count && strcmp(cluster->sans[at].text, host.text) != 0) {
            at++;
        }
        if (at == INIT_SANS_MAX) {
            complain("-san has too many hosts; give at most %d", INIT_SANS_MAX);
            return EXIT_USAGE;
        }
        cluster->sans[at] = host;
        cluster->san_count += at == cluster->san_count;
        if (list[size] == '\0') {
            return 0;
        }
        list += size + 1;
    }
}

/* ---- nodes ---- */

/* The IRC port may be left out. A node then opens no port that its operator did not choose. */
static bool read_ports(const char *text, uint16_t out[INIT_PORTS_COUNT])
{
    for (size_t i = 0; i < INIT_PORTS_COUNT; i++) {
        size_t digits = strspn(text, DIGITS);
        unsigned long port = strtoul(text, NULL, 10);
        if (digits == 0 || port == 0 || port > UINT16_MAX) {
            return false;
        }
        for (size_t earlier = 0; earlier < i; earlier++) {
            if (out[earlier] == port) {
                return false;
            }
        }
        out[i] = (uint16_t)port;
        if (text[digits] != ',') {
            return text[digits] == '\0' && i >= INIT_HTTP;
        }
        text += digits + 1;
    }
    return false;
}

/* Returns the colon before the ports, or NULL. IPv6 without brackets has no ports. */
static const char *find_ports(const char *host)
{
    const char *last = strrchr(host, ':');
    bool is_port = last != NULL && (last == strchr(host, ':') || last[-1] == ']');
    return is_port ? last : NULL;
}

/* Returns NULL, or what is wrong. Ports that are not given stay 0. */
static const char *read_node(const char *text, struct init_node *out)
{
    size_t size = strcspn(text, "=");
    if (text[size] == '\0') {
        return "write NAME=HOST, such as node1=chat1.example.com";
    }
    if (!is_label(text, size) || text[0] < 'a') {
        return "a node's name has up to 63 lowercase letters, digits and hyphens, begins with a "
               "letter and does not end with a hyphen, such as node1";
    }
    memcpy(out->name, text, size);
    if (strcmp(out->name, "ca") == 0) {
        return "the name ca is taken by the folder of the CAs; choose another";
    }
    const char *host = text + size + 1;
    if (strstr(host, "://") != NULL) {
        return "the host is a URL; leave out the scheme and the path";
    }
    const char *colon = find_ports(host);
    if (colon != NULL && !read_ports(colon + 1, out->ports)) {
        return "give no port, or three different ones from 1 to 65535: HOST:RAFT,GRPC,HTTP, such "
               "as 10.0.0.1:7000,9000,8080; a fourth is for IRC";
    }
    if (colon == NULL && strchr(host, ':') != NULL && strchr(host, ',') != NULL) {
        return "IPv6 needs brackets before ports, such as [fd00::1]:7000,9000,8080";
    }
    return init_host_read(host, colon == NULL ? strlen(host) : (size_t)(colon - host), &out->host);
}

/* Returns an earlier node that has one of this node's ports at the same address, or NULL. */
static const struct init_node *find_port_holder(const struct init_cluster *cluster,
                                                const struct init_node *node)
{
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct init_node *other = &cluster->nodes[i];
        for (size_t ours = 0; ours < INIT_PORTS_COUNT; ours++) {
            for (size_t theirs = 0; theirs < INIT_PORTS_COUNT; theirs++) {
                if (node->ports[ours] != 0 && node->ports[ours] == other->ports[theirs] &&
                    init_host_is_same_address(&node->host, &other->host)) {
                    return other;
                }
            }
        }
    }
    return NULL;
}

static void choose_ports(const struct init_cluster *cluster, struct init_node *node)
{
    memcpy(node->ports, default_ports, sizeof(node->ports));
    if (cluster->acme.is_on) {
        node->ports[INIT_HTTP] = HTTPS_PORT;
    }
    while (find_port_holder(cluster, node) != NULL) {
        for (size_t i = 0; i < INIT_PORTS_COUNT; i++) {
            node->ports[i]++;
        }
    }
}

static int check_against_others(const struct init_cluster *cluster, const struct init_node *node,
                                const char *text)
{
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct init_node *other = &cluster->nodes[i];
        if (strcmp(other->name, node->name) == 0) {
            complain("%s: there is a node %s already; choose another name", text, node->name);
            return EXIT_USAGE;
        }
        if (other->host.is_loopback != node->host.is_loopback) {
            complain("%s: it and %s=%s could not reach each other; use loopback addresses for all "
                     "nodes or for none",
                     text, other->name, other->host.text);
            return EXIT_USAGE;
        }
    }
    const struct init_node *holder = find_port_holder(cluster, node);
    if (holder != NULL) {
        complain("%s: %s has one of these ports at the same address; choose other ports", text,
                 holder->name);
        return EXIT_USAGE;
    }
    return 0;
}

int init_cluster_add_node(struct init_cluster *cluster, const char *text, bool is_in_place)
{
    struct init_node node = {.is_in_place = is_in_place};
    const char *problem = read_node(text, &node);
    if (problem != NULL) {
        complain("%s: %s", text, problem);
        return EXIT_USAGE;
    }
    if (cluster->node_count == CLUSTER_MEMBERS_MAX) {
        complain("%s: more than %d nodes; delete the folders of nodes that were removed", text,
                 CLUSTER_MEMBERS_MAX);
        return EXIT_USAGE;
    }
    if (node.ports[0] == 0) {
        choose_ports(cluster, &node);
    }
    int code = check_against_others(cluster, &node, text);
    if (code == 0) {
        cluster->nodes[cluster->node_count++] = node;
    }
    return code;
}

int init_cluster_place(struct init_cluster *cluster)
{
    for (size_t i = cluster->old_count; i < cluster->node_count; i++) {
        struct init_node *node = &cluster->nodes[i];
        /* A machine has only one raftogram.service. */
        for (size_t other = 0; other < cluster->node_count; other++) {
            if (other != i && is_same_machine(&node->host, &cluster->nodes[other].host)) {
                node->is_in_place = true;
            }
        }
        /* With ACME, a drop-in lifts the service's restriction. */
        bool is_restricted = !node->is_in_place && !cluster->acme.is_on;
        for (size_t port = 0; port < INIT_PORTS_COUNT && is_restricted; port++) {
            if (node->ports[port] != 0 && node->ports[port] < PORT_UNPRIVILEGED_MIN) {
                complain("%s: the systemd service may not listen on port %d; choose one from %d on",
                         node->name, node->ports[port], PORT_UNPRIVILEGED_MIN);
                return EXIT_USAGE;
            }
        }
    }
    return 0;
}
