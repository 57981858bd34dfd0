/* The second step of an import: a channel for each conversation, with its members. */
#ifndef RAFTOGRAM_CTL_IMPORT_CHANNELS_H
#define RAFTOGRAM_CTL_IMPORT_CHANNELS_H

#include "import/importer.h"

#define IMPORT_LABEL_BYTES 128

/* Checks every -rename. Calls nothing. */
[[nodiscard]] int import_channels_rename(struct importer *importer);
/* Finds or creates the channels. One that is refused is reported, and is no error. */
[[nodiscard]] int import_channels(struct importer *importer);

/* Reports that a channel gets no messages, and says on stderr what helps. */
void import_channel_refuse(struct importer *importer,
                           const struct source_conversation *conversation,
                           const struct answer *refusal);

/* Names on stderr each channel whose messages lose their times, with the remedy. Returns whether
 * there is one. */
bool import_channels_warn_of_late(struct importer *importer);

/* Names a conversation for people. Returns `out`. */
char *import_channel_label(const struct source_conversation *conversation,
                           char out[IMPORT_LABEL_BYTES]);
/* Appends a name, or OLD=NEW with a `new_name`, as one word for a shell. */
void import_channel_append_word(const char *old, const char *new_name, struct buf *out);
/* Appends the value of a -rename to `new_name`, or with NULL to a free id. Returns false if it
 * finds none. */
bool import_channel_suggest_rename(struct importer *importer,
                                   const struct source_conversation *conversation,
                                   const char *new_name, struct buf *out);
/* Adds to the report, with the conversation and the time of a message as the example. */
void import_channel_tally(struct importer *importer, struct tallies *tallies, const char *reason,
                          uint64_t count, const struct source_conversation *conversation,
                          uint64_t unix_ms);

#endif
