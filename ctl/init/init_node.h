/* The nodes that `init` writes: their names, hosts and ports, as the command line gives them.
 * Functions that return int return 0, or an exit code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_INIT_NODE_H
#define RAFTOGRAM_CTL_INIT_NODE_H

#include "base/address.h"
#include "base/cluster.h"

#include <stddef.h>
#include <stdint.h>

#define INIT_NAME_BYTES_MAX 63 /* a DNS label, because the node's certificate names it */
#define INIT_SANS_MAX 16
#define INIT_EAB_KEY_ID_BYTES_MAX 255
#define INIT_CONTACT_BYTES_MAX 200
#define INIT_URL_BYTES_MAX 512

enum init_port {
    INIT_RAFT,
    INIT_GRPC,
    INIT_HTTP,
    INIT_IRC, /* 0: the node has no IRC */
    INIT_PORTS_COUNT,
};

struct init_host {
    char text[ADDRESS_HOST_BYTES_MAX + 1];   /* normalized, without brackets */
    char in_url[ADDRESS_HOST_BYTES_MAX + 3]; /* IPv6 in brackets */
    int family;                              /* AF_INET, AF_INET6, or AF_UNSPEC for a DNS name */
    bool is_loopback;
};

struct init_node {
    char name[INIT_NAME_BYTES_MAX + 1];
    struct init_host host;
    uint16_t ports[INIT_PORTS_COUNT];
    bool is_in_place; /* it runs in its folder, not as the systemd service */
};

/* See init_acme.h. */
struct init_acme {
    bool is_on;
    char contact[INIT_CONTACT_BYTES_MAX + 1];
    struct init_host domain;                        /* its text is "" if there is none */
    char directory[INIT_URL_BYTES_MAX + 1];         /* "": the default */
    char url[INIT_URL_BYTES_MAX + 1];               /* http.public_url */
    uint16_t port;                                  /* for challenges and redirects */
    bool has_ca;                                    /* of the directory's own certificate */
    char eab_key_id[INIT_EAB_KEY_ID_BYTES_MAX + 1]; /* "": no external account */
};

/* Zeroed memory is an empty cluster. */
struct init_cluster {
    struct init_node nodes[CLUSTER_MEMBERS_MAX];
    size_t node_count;
    size_t old_count;                     /* the first nodes, whose folders exist already */
    struct init_host sans[INIT_SANS_MAX]; /* more names of every node, for clients */
    size_t san_count;
    struct init_acme acme;
    const struct language *language; /* NULL: not given */
};

/* Returns NULL, or what is wrong with the host. */
const char *init_host_read(const char *text, size_t size, struct init_host *out);
/* True if nodes on these hosts cannot both listen on one port. */
bool init_host_is_same_address(const struct init_host *a, const struct init_host *b);

/* Adds NAME=HOST or NAME=HOST:RAFT,GRPC,HTTP[,IRC], unless it collides with an earlier node. */
[[nodiscard]] int init_cluster_add_node(struct init_cluster *cluster, const char *text,
                                        bool is_in_place);
/* Adds hosts that are separated by commas, except those that it has. */
[[nodiscard]] int init_cluster_add_sans(struct init_cluster *cluster, const char *list);
/* After the last node: decides which of the new nodes run in place, and checks their ports. */
[[nodiscard]] int init_cluster_place(struct init_cluster *cluster);

#endif
