/* What `init` prints when it is done: the next steps, as commands that can be pasted. */
#ifndef RAFTOGRAM_CTL_INIT_STEPS_H
#define RAFTOGRAM_CTL_INIT_STEPS_H

#include "init/init_node.h"

struct init_result {
    const char *directory;
    const struct init_cluster *cluster; /* without new nodes, certificates were renewed */
    const char *setup_code;             /* NULL unless the cluster is new */
    const char *expiry;                 /* the day on which the new certificates expire */
    bool adds_replicas;                 /* the new nodes join as read replicas */
    const struct init_node *source;     /* NULL, or the old node whose settings they have got */
    const char *tasks;                  /* lines that say what they still need */
    bool has_backup_bucket;             /* they have backups.s3, */
    bool has_backup_credentials;        /* and its credentials are in their folders */
    bool has_backup_key;
};

void init_steps_print(const struct init_result *result);
/* The same facts for scripts. Returns an exit code. */
[[nodiscard]] int init_steps_print_json(const struct init_result *result);

#endif
