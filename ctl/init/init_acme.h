/* The settings of `init -acme`, and the names and ports that follow from them.
 * Functions that return int return 0, or an exit code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_INIT_ACME_H
#define RAFTOGRAM_CTL_INIT_ACME_H

#include "base/buf.h"
#include "init/init_node.h"

/* As on the command line; NULL: not given. */
struct init_acme_flags {
    const char *contact;
    const char *domain;
    const char *directory;
    const char *port;
    const char *url; /* not a flag: what init_acme_settle() chose for an existing cluster */
    const char *eab_key_id;
    bool has_ca;
    bool has_eab_key;
};

/* Before the first node is added. Does nothing without a contact. */
[[nodiscard]] int init_acme_take(struct init_cluster *cluster, const struct init_acme_flags *given);
/* Appends the text of a private file with an external account's key. */
[[nodiscard]] int init_acme_read_eab_key(const char *path, struct buf *out);
/* After the last node: checks that each new one has a name to order and leaves the port for
 * challenges free, and chooses the public URL of a new cluster. */
[[nodiscard]] int init_acme_settle(struct init_cluster *cluster);

/* True if the node orders its own host, beside the domain. */
bool init_acme_has_own_name(const struct init_cluster *cluster, const struct init_node *node);
/* Any node responds to any challenge, so only the first one at an address listens for them. */
bool init_acme_has_redirect(const struct init_cluster *cluster, const struct init_node *node);

/* The systemd drop-in that lets the service listen on ports below 1024. */
extern const char init_acme_drop_in[];

#endif
