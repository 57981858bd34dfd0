/* The configuration that `init` writes, and the files in a node's folder that it names. */
#ifndef RAFTOGRAM_CTL_INIT_CONFIG_H
#define RAFTOGRAM_CTL_INIT_CONFIG_H

#include "base/buf.h"
#include "init/init_node.h"

#define INIT_SERVICE_DIRECTORY "/etc/raftogram" /* as in raftogram.service */
#define INIT_CONFIG_FILE "raftogram.yaml"
#define INIT_SETUP_CODE_FILE "setup-code"
#define INIT_CA_FILE "ca.pem" /* what clients trust; also at the top of the directory */
#define INIT_SERVER_CERT_FILE "tls/server.pem"
#define INIT_SERVER_KEY_FILE "tls/server.key"
#define INIT_NODE_CERT_FILE "tls/node.pem"
#define INIT_NODE_KEY_FILE "tls/node.key"
#define INIT_NODES_CA_FILE "tls/nodes-ca.pem"
#define INIT_BROWSER_CA_FILE "browser-ca.pem" /* only at the top of the directory */
#define INIT_ACME_KEY_FILE "tls/acme-account.key"
#define INIT_ACME_CA_FILE "tls/acme-ca.pem"
#define INIT_ACME_EAB_KEY_FILE "tls/acme-eab.key"
#define INIT_DROP_IN_FILE "ports.conf"

/* conf/roles.yaml, embedded by the build. */
extern const char init_roles[];

/* Appends the comments at the top of the file. */
void init_config_append_heading(const struct init_node *node, struct buf *out);
/* The node joins the cluster's old nodes if there are any, and else bootstraps it with the rest.
 * `backups` is that whole section. */
void init_config_append(const struct init_cluster *cluster, const struct init_node *node,
                        bool has_acme, struct bytes backups, struct buf *out);

#endif
