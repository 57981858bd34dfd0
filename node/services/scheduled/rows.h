/* A scheduled message as responses show it. */
#ifndef RAFTOGRAM_SERVICES_SCHEDULED_ROWS_H
#define RAFTOGRAM_SERVICES_SCHEDULED_ROWS_H

#include "chat/scheduled/scheduled_queries.h"
#include "dispatch/handler.h"

/* Returns false if the text is no id. */
[[nodiscard]] bool scheduled_id_read(const char *text, uint64_t *out);
char *scheduled_id_write(struct arena *arena, uint64_t id);

/* Zeroed at first. Finish it in every case, but only after the response, which has views of it. */
struct scheduled_row {
    Raftogram__V1__Scheduled scheduled;
    struct scheduled stored;
    struct buf head;
    struct buf content;
};

/* Loads one of the caller's. Errors: ERR_NOT_FOUND, those of the store. */
[[nodiscard]] int scheduled_row_load(struct work *work, uint64_t id, struct scheduled_row *row);
/* Leaves out those that an admin has deleted. */
[[nodiscard]] int scheduled_row_add_files(struct work *work, const struct scheduled_row *row,
                                          Raftogram__V1__ListScheduledResponse *out);
void scheduled_row_finish(struct scheduled_row *row);

#endif
