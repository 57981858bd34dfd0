/* The service `attention`: joined channels, threads, the inbox, pins and preferences. */
#ifndef RAFTOGRAM_SERVICES_ATTENTION_H
#define RAFTOGRAM_SERVICES_ATTENTION_H

#include "base/buf.h"
#include "dispatch/handler.h"

struct channel_info;
struct chat;
struct dispatch_call;
struct work;
struct Raftogram__V1__SendMessageRequest;

extern const struct service attention_service;

/* The mentions of a command that is being prepared. */
struct attention_mentions {
    struct buf list;        /* chat/attention/mention_list.h */
    bool is_needed;         /* false: the command goes without the list */
    uint32_t expected_rows; /* unless an id is a group's */
    uint32_t naming_count;  /* of the messages that have an id */
};

/* Adds the entry of the next message. `has_accounts`: its sender is logged in to a cluster with
 * accounts. `call` says how the text is read. Returns NULL, or one line that says why the
 * message is refused. */
const char *attention_add_mentions(const struct Raftogram__V1__SendMessageRequest *request,
                                   bool has_accounts, const struct dispatch_call *call,
                                   struct attention_mentions *out);
/* Adds the entry of a hook's post, in a cluster with accounts. */
void attention_add_post_mentions(struct bytes text, bool may_name_everyone,
                                 struct attention_mentions *out);
/* Returns the rows beside the messages themselves, for work.expected_rows. */
uint32_t attention_expect_rows(struct chat *chat, const struct attention_mentions *mentions);

/* ---- the members of a public channel, for the methods that private channels have too ---- */

/* These end a prepare() whose fields have been checked. False: the call has been ended. */
bool attention_prepare_addition(struct work *work);
bool attention_prepare_removal(struct work *work);
/* Responds to a ListChannelMembers. */
void attention_list_members(struct work *work, const struct channel_info *channel);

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
