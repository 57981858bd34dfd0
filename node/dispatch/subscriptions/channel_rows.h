/* A channel, and a reader's unread messages there, as responses have them. A row points into its
 * channel_info, which must outlive it. */
#ifndef RAFTOGRAM_DISPATCH_CHANNEL_ROWS_H
#define RAFTOGRAM_DISPATCH_CHANNEL_ROWS_H

#include "chat/attention/attention_queries.h"
#include "chat/channels/permissions.h"
#include "chat/messages/unread.h"
#include "raftogram/v1/messaging.pb-c.h"

struct access_view;
struct dispatch;
struct work;

struct channel_row {
    Raftogram__V1__Channel channel;
    Raftogram__V1__Retention retention;
    Raftogram__V1__ChannelPolicy policy;
    const char *permissions[CHANNEL_ACTION_COUNT];
    char **posters; /* and their texts */
    void *texts;    /* the topic and the members */
    void *metadata; /* its entries and their texts */
    size_t bytes;   /* about what it takes in a response */
};

/* For whom a row is. Without one, or for a guest, a row has no metadata. */
struct channel_viewer {
    const struct access_view *view;
    bool wants_permissions;
};

/* `retention` may be NULL. */
struct store_retention channel_retention_of(const Raftogram__V1__Retention *retention);

/* Reads the rest of the channel. `viewer` may be NULL. On success, finish the row.
 * Errors: ERR_NOT_FOUND (it was deleted meanwhile), those of the store. */
[[nodiscard]] int channel_row_load(struct chat *chat, const struct channel_info *info,
                                   const struct channel_viewer *viewer, struct channel_row *out);
/* The same with the result of chat_find_conversation(). */
[[nodiscard]] int channel_row_load_from(struct chat *chat, const struct channel_info *info,
                                        struct bytes record, const struct channel_viewer *viewer,
                                        struct channel_row *out);
/* Also accepts a zeroed row whose loading has failed. */
void channel_row_finish(struct channel_row *row);
/* For `applied`: fills in the channel of a command's result. False: the call has been ended. */
[[nodiscard]] bool channel_row_of_result(struct work *work, struct channel_info *info,
                                         struct channel_row *out);
/* For `applied`: responds with a ChannelResponse. */
void channel_row_respond(struct work *work);

/* A finished count, which the next one can go on from. Zeroed: there is none. */
struct unread_tally {
    uint64_t life;
    uint64_t first_sequence; /* of those that it covers */
    uint64_t index;          /* that was applied when it was counted */
    bool has_account;
    struct unread_counts counts;
};

/* `known` is the reader's state if the caller has just read it. It and `tally` may be NULL.
 * `progress` and `budget` are those of unread_count(); without a budget nothing is counted. After
 * several slices, the row has the last sequence that the channel had at the first.
 * Errors: ERR_NOT_FOUND as above, ERR_BUSY (the budget is spent), those of the store. */
[[nodiscard]] int unread_row_load(struct dispatch *dispatch, struct channel_info *info,
                                  const struct chat_reader *reader,
                                  const struct reader_state *known, struct unread_tally *tally,
                                  struct unread_progress *progress, size_t *budget,
                                  Raftogram__V1__UnreadRow *out);

#endif
