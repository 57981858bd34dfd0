/* What describes a subcommand. A table of them is an array of pointers that ends with NULL. */
#ifndef RAFTOGRAM_CTL_VERB_H
#define RAFTOGRAM_CTL_VERB_H

#include "cli/flags.h"

#include <stddef.h>
#include <stdint.h>

struct arguments;
struct cluster;

#define VERBS_MAX 64 /* in a table */
#define VERB_EXCLUSIVE_MAX 5

struct verb {
    const char *name;
    const char *synopsis; /* what follows the name */
    const char *summary;  /* one line */
    const char *help;     /* its flags, what it promises, and examples */
    size_t operands_min;
    size_t operands_max;
    option_set options;          /* OPTION()s that it takes */
    option_set single_options;   /* those that may not be repeated, whatever their rows say */
    option_set repeated_options; /* those that may be, whatever their rows say */
    const char *formats[2];      /* the values of -format */
    const char *idle_flag;       /* typed from habit for what it does anyway; may be NULL */
    bool is_user_an_id;          /* -user is not SOURCE=ID */
    /* Pairs of options that contradict each other, ended by 0. */
    option_set exclusive[VERB_EXCLUSIVE_MAX + 1];
    /* The first operand is a channel's id. It may be left out, but it may not be empty. */
    bool is_of_channel;
    /* True: it runs without a cluster, which is NULL then. */
    bool is_local;
    /* For a local verb: true if these operands need the cluster after all. May be NULL. */
    bool (*needs_cluster)(const struct arguments *arguments);
    /* What shells offer as the first operand: "channel", "key" or "node" of the cluster, "verb", or
     * choices ("a|b"). NULL: nothing. */
    const char *first_operand;
    /* Returns an exit code. */
    int (*run)(struct cluster *cluster, const struct arguments *arguments);
};

/* Returns the subcommand of that name, or NULL after a line on stderr with a suggestion. */
const struct verb *verb_find(const struct verb *const *verbs, const char *name);

#endif
