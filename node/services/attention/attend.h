/* What the handlers of attention share. */
#ifndef RAFTOGRAM_SERVICES_ATTEND_H
#define RAFTOGRAM_SERVICES_ATTEND_H

#include "chat/attention/attention_queries.h"
#include "chat/messages/content.h"
#include "dispatch/handler.h"

/* Completes, checks and prepares a COMMAND_ATTEND. False: the call has been ended. */
bool attend_prepare(struct work *work, const char *channel_id, const char *person_id,
                    struct command command);
/* Responds with the method's response, without fields. */
void attend_respond_empty(struct work *work);
/* The prepare() of a read. False: the call has been ended. */
bool attend_prepare_read(struct work *work, const char *channel_id, const char *reader_id);

/* The prepare() of a reader's list whose pages end at a struct inbox_position. */
bool attend_prepare_list(struct work *work, const char *reader_id, const char *page_token);

#define PAGE_TOKEN_BYTES (3 * sizeof(uint64_t))
struct page_token {
    char text[2 * PAGE_TOKEN_BYTES + 1];
};
/* An empty token gives a position of zeros. False: it is malformed. */
bool page_token_parse(const char *token, struct inbox_position *out);
struct page_token page_token_of(const struct inbox_position *position);

struct thread_row {
    Raftogram__V1__Thread message;
    char *authors[THREAD_AUTHORS_MAX];
    struct thread_summary summary;
};
/* Returns the row's message, made from its summary. */
Raftogram__V1__Thread *thread_row_fill(struct thread_row *row, uint64_t root);

/* A message as it is now, for a response. */
struct current_message {
    Raftogram__V1__StoredMessage *message; /* without its payload once it was edited */
    char *text;
    char *editor_id; /* NULL: the author wrote the text */
    size_t bytes;    /* about what it takes in a response */
    struct message_page *page;
    struct stored_messages *rows;
};
/* Cuts the text to `text_bytes_max`. Errors: ERR_NOT_FOUND, those of the store. Finish it on
 * success. */
[[nodiscard]] int current_message_load(struct chat *chat, const struct channel_info *channel,
                                       uint64_t sequence, size_t text_bytes_max,
                                       struct current_message *out);
void current_message_finish(struct current_message *current);

#endif
