/* Predicts the results of commands that are not in the log yet. A forecast is a private state
 * machine on a read transaction of a chat's store. It never changes that chat or its store.
 *
 * It starts at the store's position, and the caller applies the log from there. One thread. Keep it
 * only briefly: it holds the transaction, and all that it has applied stays in memory. */
#ifndef RAFTOGRAM_CHAT_FORECAST_H
#define RAFTOGRAM_CHAT_FORECAST_H

#include "chat/chat.h"

struct forecast;

/* `chat` must outlive it. Errors: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
int forecast_create(struct chat *chat, struct forecast **out);
/* Accepts NULL. */
void forecast_destroy(struct forecast *forecast);

/* The index of the last entry that it has applied. */
uint64_t forecast_applied(const struct forecast *forecast);
/* True once it holds as much memory as an overlay may. */
bool forecast_is_full(const struct forecast *forecast);

/* Applies the next entry of the log. Views in `out` are valid until the next call. After an error,
 * the forecast can only be destroyed. Errors: those of chat_apply(). */
int forecast_apply(struct forecast *forecast, uint64_t term, struct bytes command,
                   struct command_result *out);
/* The same for an entry that changes the membership. */
int forecast_apply_config(struct forecast *forecast, uint64_t term);
/* As forecast_apply(), but a refused command leaves the state as an empty entry would. */
int forecast_try(struct forecast *forecast, uint64_t term, struct bytes command,
                 struct command_result *out);

#endif
