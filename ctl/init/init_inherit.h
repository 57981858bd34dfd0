/* What -add-node takes from the folders of the old nodes: settings, and the files that they name.
 * Functions that return int return 0, or an exit code after a line on stderr. */
#ifndef RAFTOGRAM_CTL_INIT_INHERIT_H
#define RAFTOGRAM_CTL_INIT_INHERIT_H

#include "base/buf.h"
#include "init/init_node.h"
#include "init/init_stage.h"

/* Zeroed memory has no source. */
struct init_inherit {
    const char *directory;
    const struct init_cluster *cluster;
    const struct init_node *source; /* whose settings are copied; NULL: no folder has any */
    struct buf text;                /* its configuration */
    bool has_backup_bucket;
    bool has_acme;
    bool is_incomplete; /* it is invalid without environment variables */
    struct buf files;   /* the names of those to copy, each with its NUL */
    struct buf tasks;   /* lines that say what the operator has to add to the new nodes */
};

/* Reads the old nodes' configurations, chooses one, and warns of those that disagree with it.
 * `directory` and `cluster` must outlive `inherit`. */
[[nodiscard]] int init_inherit_read(struct init_inherit *inherit, const char *directory,
                                    const struct init_cluster *cluster);
void init_inherit_finish(struct init_inherit *inherit);

/* Appends the configuration of a new node, whose own keys are in `own`. Needs a source. */
[[nodiscard]] int init_inherit_append(struct init_inherit *inherit, const struct init_node *node,
                                      struct bytes own, struct buf *out);
/* Copies the files that the last such configuration names, except those that are staged already. */
[[nodiscard]] int init_inherit_copy_files(struct init_inherit *inherit,
                                          const struct init_stage *stage,
                                          const struct init_node *node);

#endif
