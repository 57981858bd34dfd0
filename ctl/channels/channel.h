/* What the subcommands that manage channels share. */
#ifndef RAFTOGRAM_CTL_CHANNEL_H
#define RAFTOGRAM_CTL_CHANNEL_H

#include "cli/arguments.h"
#include "cli/flags.h"
#include "cli/output.h"
#include "raftogram/v1/messaging.pb-c.h"

#define OPTIONS_OF_RETENTION                                                              \
    (OPTION(MAX_MESSAGES) | OPTION(MAX_BYTES) | OPTION(MAX_AGE) | OPTION(DEDUPE_WINDOW) | \
     OPTION(EXPIRE_NEWEST))

/* As cluster_call(). Errors name the channel, unless its id is empty. */
[[nodiscard]] int channel_call(struct cluster *cluster, enum call_kind kind, const char *method,
                               const char *channel_id, const ProtobufCMessage *request, void *out);

/* Finds the channel by ListChannels. The page owns it, and is NULL if the channel is absent or the
 * caller may not read it. */
[[nodiscard]] int channel_find(struct cluster *cluster, const char *channel_id,
                               Raftogram__V1__ListChannelsResponse **out);
/* Finds the last sequence of the channel in the first operand. Returns 0, or an exit code after a
 * line on stderr. */
[[nodiscard]] int channel_find_end(struct cluster *cluster, const struct arguments *arguments,
                                   uint64_t *out);
/* Reports that ListChannels does not show the channel, and returns the exit code. */
[[nodiscard]] int channel_report_absent(const struct arguments *arguments, const char *channel_id);

/* Sets the limits that the command line names, and keeps the others. */
void channel_set_retention(const struct arguments *arguments, Raftogram__V1__Retention *retention);

/* Prints the channel as a table of its fields, or as JSON. */
void channel_show(const struct arguments *arguments, const Raftogram__V1__Channel *channel);
/* The same, but the table also names a private channel's owner. Returns 0 or an exit code. */
[[nodiscard]] int channel_show_with_owner(struct cluster *cluster,
                                          const struct arguments *arguments,
                                          const Raftogram__V1__Channel *channel);
/* Adds a cell for a list: "General", "Plans (private, 3 members)" or "ann, bob (direct)". */
void channel_add_name(struct table *table, const Raftogram__V1__Channel *channel);

#endif
