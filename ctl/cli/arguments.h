/* The command line, read into one structure. */
#ifndef RAFTOGRAM_CTL_ARGUMENTS_H
#define RAFTOGRAM_CTL_ARGUMENTS_H

#include "cli/repeats.h"
#include "cli/verb.h"
#include "client/cluster.h"

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ARGUMENTS_TIMEOUT_MS_DEFAULT 5000
#define ARGUMENTS_OPERANDS_MAX 52 /* app set, a bot and its 50 commands */
#define ARGUMENTS_FILES_MAX 10    /* of one message */

/* The values of a flag that may be repeated, such as FROM=TO. */
struct mappings {
    const char **values;
    size_t count;
    size_t capacity;
};

/* All pointers are into argv and the environment, except addresses, lists and paths. */
struct arguments {
    const struct verb *const *verbs; /* the table */
    const struct verb *verb;         /* NULL: none was given, as with -h alone */
    bool is_help;
    bool is_version;
    char *operands[ARGUMENTS_OPERANDS_MAX];
    size_t operand_count;
    option_set options;                   /* the OPTION()s (flags.h) that were given */
    const char *typed_flags[FLAGS_COUNT]; /* the words that have given them */
    struct repeats repeats;
    char *address_text;
    char *addresses[CLUSTER_ADDRESSES_MAX];
    size_t address_count;
    bool has_address;      /* from -addr or its variable */
    bool has_token_flag;   /* token_file is from the flag, and not from its variable */
    bool has_stored_token; /* set by connection_open() */
    bool is_forwarding;
    bool is_json;
    bool has_timeout;
    uint64_t timeout_ms;
    const char *author;     /* NULL: not given */
    const char *id;         /* NULL: not given */
    const char *name;       /* NULL: not given */
    const char *prefix;     /* NULL: not given */
    const char *ca;         /* a path or "system"; NULL: no TLS */
    const char *cert;       /* a path; NULL: not given */
    const char *key;        /* a path; NULL: not given */
    const char *token_file; /* a path; NULL: no token */
    const char *roles;      /* with commas between them; NULL: not given */
    const char *audience;   /* NULL: not given */
    const char *issuer;     /* NULL: not given */
    const char *kid;        /* NULL: not given */
    const char *san;        /* with commas between them; NULL: not given */
    const char *acme;       /* these seven: NULL if not given */
    const char *domain;
    const char *acme_directory;
    const char *acme_ca;
    const char *acme_port;
    const char *acme_eab_key_id;
    const char *acme_eab_key_file;
    const char *backup_s3; /* these three: NULL if not given */
    const char *backup_credentials;
    const char *backup_region;
    uint64_t ttl_ms;       /* 0: not given */
    uint64_t max_messages; /* these five: `options` says whether they are given */
    uint64_t max_bytes;
    uint64_t max_age_ms;
    uint64_t dedupe_window_ms;
    bool expire_newest;
    uint64_t after;
    uint32_t limit; /* 0: not given */
    uint32_t last;  /* 0: not given */
    bool is_all;
    bool is_live;
    const char *invite;        /* a code or a link; NULL: not given */
    const char *invite_file;   /* a path; NULL: not given */
    const char *password_file; /* a path; NULL: not given */
    uint32_t uses;             /* 0: not given */
    const char *members;       /* with commas between them; NULL: not given */
    const char *topic;         /* NULL: not given */
    bool is_since_join;
    const char *format;                     /* one of the verb's; NULL: not given */
    const char *files[ARGUMENTS_FILES_MAX]; /* paths, as given */
    size_t file_count;
    bool has_operand_after_file; /* the second operand follows a -file */
    const char *channel;         /* NULL: not given */
    const char *creator;         /* NULL: not given */
    const char *query;           /* NULL: not given */
    const char *every;           /* NULL: not given */
    const char *zone;            /* NULL: not given */
    const char *with_user;       /* NULL: not given */
    const char *file_type;       /* NULL: not given */
    const char *without;         /* NULL: not given */
    const char *kinds;           /* with commas between them; NULL: not given */
    const char *user_ids;        /* with commas between them; NULL: not given */
    const char *delay;           /* NULL: not given */
    const char *member_id;       /* NULL: not given */
    const char *channels;        /* with commas between them; NULL: not given */
    const char *language;        /* NULL: not given */
    const char *email;           /* NULL: not given */
    const char *until;           /* NULL: not given */
    const char *code;            /* of a second factor; NULL: not given */
    const char *filter;          /* NULL: not given */
    uint64_t thread;             /* 0: not given */
    const char *page;            /* NULL: not given */
    const char *actor;           /* NULL: not given */
    const char *target;          /* NULL: not given */
    const char *files_dir;       /* a path, as given; NULL: not given */
    int64_t since_unix_ms;       /* these two: `options` says whether they are given */
    int64_t before_unix_ms;
    struct mappings renames;
    struct mappings users;
    struct mappings metadata;
    struct mappings channel_ids;  /* each -channel */
    const char *backup;           /* a path, as given; NULL: not given */
    const char *hold_id;          /* NULL: not given */
    const char *team;             /* NULL: not given */
    const char *files_token_file; /* a path; NULL: not given */
    const char *files_origin;     /* NULL: not given */
    const char *config;           /* a path, as given; NULL: not given */
    const char *cluster_id;       /* NULL: not given */
    const char *manifest;         /* a path; NULL: not given */
    char paths[8][PATH_MAX];      /* the paths above, with ~ expanded */
};

/* Returns 0, or EXIT_USAGE after a line on stderr. Finish `out` in every case. */
int arguments_parse(int argc, char **argv, const struct verb *const *verbs, struct arguments *out);
void arguments_finish(struct arguments *arguments);

/* Reads a message's sequence, from 1. Returns 0, or EXIT_USAGE after a line on stderr. */
int arguments_read_sequence(const struct arguments *arguments, const char *text, uint64_t *out);

/* True if the calls carry a token or a client certificate. */
bool arguments_have_login(const struct arguments *arguments);

/* Expands a leading ~, which a shell leaves alone in -flag=~/file and in quotes. Returns 0, or
 * EXIT_USAGE after a line on stderr. */
int arguments_expand_path(const char *path, char out[static PATH_MAX]);

#endif
