/* Counts the imported messages and reactions that this process has applied, so that the node can
 * compact its store after a large import. The count is not replicated or stored. Any thread. */
#ifndef RAFTOGRAM_CHAT_IMPORT_COUNT_H
#define RAFTOGRAM_CHAT_IMPORT_COUNT_H

#include <stdint.h>

struct chat;

uint64_t chat_imported_count(const struct chat *chat);
void chat_reset_imported_count(struct chat *chat);

#endif
