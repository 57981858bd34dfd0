/* The first step of an import: an account for each person. */
#ifndef RAFTOGRAM_CTL_IMPORT_ACCOUNTS_H
#define RAFTOGRAM_CTL_IMPORT_ACCOUNTS_H

#include "import/importer.h"

/* Checks that the caller may import, and that the roles exist. Needs no export. */
[[nodiscard]] int import_accounts_probe(struct importer *importer);
/* Checks every -user, and then finds or creates the accounts. */
[[nodiscard]] int import_accounts(struct importer *importer);
/* Creates the account of one person, by preference with this id, or finds that of an earlier run.
 */
[[nodiscard]] int import_account_as(struct importer *importer, const struct source_person *person,
                                    const char *id);

#endif
