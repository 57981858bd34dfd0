/* Checks the records of a fetched backup, and reads each of its files. */
#ifndef RAFTOGRAM_CTL_DRILL_CONTENTS_H
#define RAFTOGRAM_CTL_DRILL_CONTENTS_H

#include "backup/backup.h"

struct drill_contents {
    uint64_t account_count; /* people and bots, without the erased */
    uint64_t file_count;
    uint64_t lost_file_count; /* of those, the missing and the damaged */
    uint64_t finding_count;   /* of the checker */
};

/* Names the first lost files and findings on stderr. Returns false, after a message, if it could
 * not finish. */
[[nodiscard]] bool drill_contents_check(struct backup_file *backup, struct drill_contents *out);

#endif
