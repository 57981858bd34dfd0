/* Compares the lineages of the series in a destination. */
#include "backups/series_relations.h"

#include "base/errors.h"

static int read_lineage(struct series_session *session, const struct series_info *info,
                        uint64_t *out)
{
    backups_select(session->backups, info->series.id);
    const int rc = backups_read_lineage(session->backups, out);
    backups_select(session->backups, session->chosen->series.id);
    return rc;
}

bool series_find_relations(struct series_session *session, enum relation *out)
{
    uint64_t own = 0, other = 0;
    const int rc = read_lineage(session, session->chosen, &own);
    for (size_t i = 0; i < session->all_count; i++) {
        const struct series_info *info = &session->all[i];
        if (info == session->chosen) {
            continue;
        }
        if (series_share_cluster(info, session->chosen)) {
            out[i] = RELATION_CERTAIN;
        } else if (rc == 0 && read_lineage(session, info, &other) == 0) {
            out[i] = own == other ? RELATION_CERTAIN : RELATION_NONE;
        } else {
            out[i] = RELATION_UNKNOWN;
        }
    }
    return rc == ERR_NOT_FOUND;
}
