/* What the handlers of attention share. */
#ifndef RAFTOGRAM_SERVICES_ATTEND_H
#define RAFTOGRAM_SERVICES_ATTEND_H

#include "chat/attention/attention_queries.h"
#include "chat/messages/content.h"
#include "dispatch/handler.h"

/* Completes, checks and prepares a COMMAND_ATTEND. False: the call has been ended. */
[[nodiscard]] bool attend_prepare(struct work *work, const char *channel_id, const char *person_id,
                                  struct command command);
/* The prepare() of a read. False: the call has been ended. */
[[nodiscard]] bool attend_prepare_read(struct work *work, const char *channel_id,
                                       const char *reader_id);

/* The prepare() of a reader's list whose pages end at a struct inbox_position. */
[[nodiscard]] bool attend_prepare_list(struct work *work, const char *reader_id,
                                       const char *page_token);

/* An empty token gives a position of zeros. False: it is malformed. */
bool page_token_parse(const char *token, struct inbox_position *out);
char *page_token_of(struct arena *arena, const struct inbox_position *position);

void thread_fill(struct arena *arena, const struct thread_summary *summary, uint64_t root,
                 Raftogram__V1__Thread *out);

/* A message as it is now, for a response. What it points to lives until the call ends. */
struct current_message {
    Raftogram__V1__StoredMessage *message; /* without its payload once it was edited */
    char *text;
    char *editor_id;   /* NULL: the author wrote the text */
    size_t bytes;      /* about what it takes in a response */
    size_t held_bytes; /* of the whole messages, which stay in memory */
};
/* Cuts the text to `text_bytes_max`. The call must not use work->kept for anything else.
 * Errors: ERR_NOT_FOUND, those of the store. */
[[nodiscard]] int current_message_load(struct work *work, const struct channel_info *channel,
                                       uint64_t sequence, size_t text_bytes_max,
                                       struct current_message *out);

#endif
