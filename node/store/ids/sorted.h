/* Client ids on their way through the external sorter, for a dump and its loading. */
#ifndef RAFTOGRAM_STORE_IDS_SORTED_H
#define RAFTOGRAM_STORE_IDS_SORTED_H

#include "store/row.h"
#include "store/sorter.h"

/* Zeroed memory with a `scratch_dir` is empty, and has no file yet. */
struct sorted_ids {
    const char *scratch_dir;
    struct sorter *sorter;
    int fd;
    bool has_last;
    struct sorter_record last;
};

/* Errors: those of the sorter. */
[[nodiscard]] int sorted_ids_add(struct sorted_ids *ids, const struct sorter_record *record);
/* Skips repetitions. Also ERR_NOT_FOUND: none is left. */
[[nodiscard]] int sorted_ids_next(struct sorted_ids *ids, struct sorter_record *out);
void sorted_ids_finish(struct sorted_ids *ids);

/* Both orders begin with the channel. */
enum id_order { ID_BY_SEQUENCE, ID_BY_DIGEST };
struct sorter_record id_record_of(const struct store_client_id *id, enum id_order order);
struct store_client_id id_of_record(const uint8_t record[SORTER_RECORD_BYTES], enum id_order order);

/* For a message that has a client id. */
struct store_client_id id_of_message(const struct client_id_secret *secret,
                                     const struct row_message *message);

#endif
