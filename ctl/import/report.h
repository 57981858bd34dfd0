/* What an import has done, or a dry run would do. Zeroed memory is an empty report. */
#ifndef RAFTOGRAM_CTL_IMPORT_REPORT_H
#define RAFTOGRAM_CTL_IMPORT_REPORT_H

#include "cli/output.h"

#include <stdio.h>

#define REPORT_REASON_BYTES 160
#define REPORT_EXAMPLE_BYTES 256

struct tally {
    char reason[REPORT_REASON_BYTES];
    char example[REPORT_EXAMPLE_BYTES];
    uint64_t count;
};

struct tallies {
    struct tally *rows;
    size_t count;
    size_t capacity;
};

/* What a run adds to the cluster. */
struct additions {
    uint64_t users;
    uint64_t channels;
    uint64_t members; /* of those channels */
    uint64_t messages;
    uint64_t replies;
    uint64_t reactions;
    uint64_t text_bytes;
    uint64_t unused_bytes; /* that the texts may leave unused in the store's pages */
    uint64_t file_bytes;
};

/* Only of a dry run: see space.h. */
struct space_report {
    uint64_t message_bytes;
    struct buf text;        /* lines for people */
    struct buf short_nodes; /* JSON strings, with commas between them */
};

struct report {
    /* What the export holds and the cluster has, also from earlier runs. */
    uint64_t users;
    uint64_t channels;
    uint64_t messages; /* includes the replies */
    uint64_t replies;
    uint64_t reactions;
    uint64_t files;
    uint64_t emoji;
    const char *emoji_note;   /* static; why none were tried, or NULL */
    bool has_used_link_token; /* one that the export itself holds */

    struct additions added;
    struct space_report space;
    uint64_t links;     /* that now lead to the web UI */
    uint64_t downloads; /* that a dry run has not tried */
    uint64_t refused_channels;
    struct tallies skipped;
    struct tallies altered; /* imported, but not as it was */
    struct table plan;      /* people and channels */
    struct buf removals;    /* JSON objects, with commas between them */
    bool is_incomplete;     /* for lack of memory */

    bool is_of_backup;    /* then it has the next two */
    char channel_id[257]; /* empty if there is none yet */
    struct buf members;   /* JSON strings, with commas between them */
};

/* Adds `count` to the reason's row. The first example is kept. */
void report_tally(struct report *report, struct tallies *tallies, const char *reason,
                  uint64_t count, const char *example);
/* Says what becomes of a person or a channel. `target` may be NULL. */
void report_plan(struct report *report, const char *kind, const char *source, const char *target,
                 const char *outcome);
void report_add_member(struct report *report, const char *id);
/* Says that a member leaves a private channel. */
void report_add_removal(struct report *report, const char *user_id, const char *channel_id,
                        const char *label);

void report_print(struct report *report, bool is_dry_run, const char *web_url);
void report_print_json(const struct report *report, bool is_dry_run);
/* Says what the admin still has to do about the export itself, if anything. */
void report_print_reminder(const struct report *report, FILE *file);
void report_finish(struct report *report);

#endif
