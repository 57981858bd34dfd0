/* What the handlers of attention share. */
#ifndef RAFTOGRAM_SERVICES_ATTEND_H
#define RAFTOGRAM_SERVICES_ATTEND_H

#include "chat/attention/attention_queries.h"
#include "chat/messages/content.h"
#include "dispatch/handler.h"
#include "services/attention/attention.h"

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

#endif
