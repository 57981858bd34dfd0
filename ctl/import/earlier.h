/* Asks the cluster what earlier runs have made of the export's conversations. It writes nothing.
 *
 * Two servers' conversations may have the same key. So a key has *variants*, numbered from 1, and
 * each may have a channel. */
#ifndef RAFTOGRAM_CTL_IMPORT_EARLIER_H
#define RAFTOGRAM_CTL_IMPORT_EARLIER_H

#include "import/importer.h"
#include "raftogram/v1/import.pb-c.h"

/* Writes the cluster's key for a variant. Returns `out`. */
char *earlier_key(const struct importer *importer, const struct source_conversation *conversation,
                  unsigned variant, char out[IMPORT_KEY_BYTES]);

/* Finds out whether such a key has a channel, or has had one. */
[[nodiscard]] int earlier_has_key(struct importer *importer, char *key, bool *out);

/* Finds the channel of a key, which the caller frees; NULL if there is none. */
[[nodiscard]] int earlier_find_channel(struct importer *importer, const char *key,
                                       Raftogram__V1__ImportChannelResponse **out);

/* Appends the id of the public channel that a key has, or else that `name` would get, if an import
 * has brought messages into it. `name` may be NULL. */
[[nodiscard]] int earlier_find_open_history(struct importer *importer, const char *key,
                                            const char *name, struct buf *id);

/* Finds whether the cluster has a message of this export. `author` may be NULL for anybody's. */
[[nodiscard]] int earlier_find_history(struct importer *importer,
                                       const struct source_person *author, bool *out);

/* Sets the importer's `has_history`, once. */
[[nodiscard]] int earlier_check_history(struct importer *importer);

/* Names the person's conversations that an earlier run has given to the holder of their key. */
[[nodiscard]] int earlier_warn_of_holder(struct importer *importer,
                                         const struct source_person *person);

/* Sets the `variant` of the conversation's import_channel, and what belongs to it: the variant that
 * it had before, or else a free one. `members` are the distinct ids of its accounts. */
[[nodiscard]] int earlier_choose_variant(struct importer *importer,
                                         const struct source_conversation *conversation,
                                         char **members, size_t count);

/* Finds whether the conversation has a message that its channel lacks. */
[[nodiscard]] int earlier_find_new_message(struct importer *importer,
                                           const struct source_conversation *conversation,
                                           char *channel_id, bool *out);
/* Sets was_private and was_public for a public conversation, whose channel has this key. */
[[nodiscard]] int earlier_find_kind(struct importer *importer,
                                    const struct source_conversation *conversation,
                                    const char *key);

#endif
