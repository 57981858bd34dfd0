/* What the last listing of the catalog says of the node's last success, and of the series. */
#ifndef RAFTOGRAM_SERVICES_BACKUPS_INVENTORY_H
#define RAFTOGRAM_SERVICES_BACKUPS_INVENTORY_H

#include "services/backups/board.h"

struct inventory {
    struct series_summary summary;
    bool has_new_damage;       /* which nobody has tried to repair */
    int64_t newest_regular_ms; /* these two: of such a backup of the owner; 0: there is none */
    int64_t newest_extra_ms;
    /* The last success, if it is damaged or gone, and what the board shows instead. */
    char lost_id[BACKUPS_ID_BYTES];
    bool is_gone;
    struct backup_success intact;
};

/* Lists the catalog again. Errors: those of backups_list(), which leave `inventory` as it was. */
[[nodiscard]] int inventory_read(struct inventory *inventory, struct backups *backups,
                                 const char *last_id, bool is_unowned);

static inline bool inventory_has_lost(const struct inventory *inventory, const char *id)
{
    return id[0] != '\0' && strcmp(inventory->lost_id, id) == 0;
}

#endif
