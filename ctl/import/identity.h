/* Decides who of the export is the person of an earlier run. Two servers may use the same key for
 * different people, so the cluster gets several source keys for an account:
 *
 * - The *full* key includes source_person.qualifier. Only this one proves who somebody is.
 * - The *plain* key belongs to the first person who had it. Older releases store no other.
 * - The *marker* says that the holder of the plain key has a full one.
 *
 * A username without an address proves nothing. Such a person has a full key for each *fingerprint*
 * of their server: the starts of its oldest conversations, or else its list of people. */
#ifndef RAFTOGRAM_CTL_IMPORT_IDENTITY_H
#define RAFTOGRAM_CTL_IMPORT_IDENTITY_H

#include "import/importer.h"
#include "raftogram/v1/accounts.pb-c.h"

/* Call it before the other functions. */
void identity_fingerprint_server(struct importer *importer);

/* Writes the full key. Returns `out`. */
char *identity_key(const struct importer *importer, const struct source_person *person,
                   char out[IMPORT_KEY_BYTES]);

/* Fills the person's import_account with what the cluster has under their keys. */
[[nodiscard]] int identity_look_up(struct importer *importer, const struct source_person *person);

/* Once everybody is looked up: sets the id if the person is the holder of the plain key.
 * `mapped_id` is that of -user, or NULL. It writes nothing, and may set `needs_mapping`. */
[[nodiscard]] int identity_decide(struct importer *importer, const struct source_person *person,
                                  const char *mapped_id);

/* Stores the other keys, once the account has the full one. */
[[nodiscard]] int identity_store(struct importer *importer, const struct source_person *person);

/* Finds out whether a source key has an account. */
[[nodiscard]] int identity_has_key(struct importer *importer, char *key, bool *out);

/* A *fact* is a further key of the account, by which one run tells later ones what it has seen or
 * done. A dry run stores none. */
[[nodiscard]] int identity_has_fact(struct importer *importer, const struct source_person *person,
                                    const char *fact, bool *out);
[[nodiscard]] int identity_store_fact(struct importer *importer, const struct source_person *person,
                                      const char *fact);

/* Writes the id of the caller's account, or "". */
[[nodiscard]] int identity_find_caller(struct importer *importer,
                                       char out[IMPORT_USER_ID_BYTES_MAX + 1]);

/* Calls GetUsers for one account. The caller frees the response. */
[[nodiscard]] int identity_get_user(struct importer *importer, const char *id,
                                    Raftogram__V1__GetUsersResponse **out);

#endif
