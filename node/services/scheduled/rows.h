/* A scheduled message as responses show it. */
#ifndef RAFTOGRAM_SERVICES_SCHEDULED_ROWS_H
#define RAFTOGRAM_SERVICES_SCHEDULED_ROWS_H

#include "chat/scheduled/scheduled_queries.h"
#include "dispatch/subscriptions/file_rows.h"

#define SCHEDULED_ID_HEX_BYTES 16

/* Returns false if the text is no id. */
bool scheduled_id_read(const char *text, uint64_t *out);
char *scheduled_id_write(uint64_t id, char out[SCHEDULED_ID_HEX_BYTES + 1]);

struct scheduled_row {
    Raftogram__V1__Scheduled scheduled;
    size_t file_count; /* after scheduled_row_load_files() */
    struct file_row files[MESSAGE_FILES_MAX];
    /* What those refer to. */
    struct scheduled stored;
    struct buf head;
    struct buf content;
    void *buttons;
    Raftogram__V1__SendMessageRequest message;
    Raftogram__V1__Mentioned mentioned;
    char *mentioned_ids[MESSAGE_MENTIONS_MAX];
    char *file_ids[MESSAGE_FILES_MAX];
    char file_texts[MESSAGE_FILES_MAX][FILE_ID_HEX_BYTES + 1];
    char id[SCHEDULED_ID_HEX_BYTES + 1];
    char author_id[ACCOUNT_ID_BYTES_MAX + 1];
    char channel_id[COMMAND_ID_BYTES_MAX + 1];
    char client_message_id[COMMAND_ID_BYTES_MAX + 1];
    char failure[SCHEDULED_FAILURE_BYTES_MAX + 1];
};

/* Errors: ERR_NOT_FOUND, ERR_NOMEM, those of the store. */
[[nodiscard]] int scheduled_row_create(struct chat *chat, const uint8_t *subject, uint64_t id,
                                       struct scheduled_row **out);
/* Leaves out those that an admin has deleted. */
[[nodiscard]] int scheduled_row_load_files(struct chat *chat, struct scheduled_row *row);
/* Accepts NULL. */
void scheduled_row_destroy(struct scheduled_row *row);

#endif
