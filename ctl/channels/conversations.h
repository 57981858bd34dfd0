/* The actions of `channel` for private channels, members and topics. The operands are the action's
 * name, the channel's id, and the action's own. Each returns an exit code. */
#ifndef RAFTOGRAM_CTL_CONVERSATIONS_H
#define RAFTOGRAM_CTL_CONVERSATIONS_H

#include "cli/arguments.h"
#include "cli/output.h"

#define USERS_MAX 1000 /* of one request */

struct users {
    struct buf text; /* the ids, each ended by NUL */
    char *ids[USERS_MAX];
    size_t count;
};

static inline void users_finish(struct users *users)
{
    buf_finish(&users->text);
}

/* Splits lists with commas between ids. Returns 0, or an exit code after a line on stderr. Finish
 * `out` in every case. */
[[nodiscard]] int conversation_read_users(char *const *lists, size_t count, struct users *out);
/* Adds the ids to a table as one cell; "-" for none. */
void conversation_add_users_cell(struct table *table, char *const *ids, size_t count);
/* Calls a method that returns the channel. Prints it as JSON, or else its id and `outcome`. */
[[nodiscard]] int conversation_change(struct cluster *cluster, const struct arguments *arguments,
                                      enum call_kind kind, const char *method,
                                      const char *channel_id, const ProtobufCMessage *request,
                                      const char *outcome);

/* The cluster chooses the id, so the operand is the name. */
[[nodiscard]] int conversation_create(struct cluster *cluster, const struct arguments *arguments);
[[nodiscard]] int conversation_set_topic(struct cluster *cluster,
                                         const struct arguments *arguments);
[[nodiscard]] int conversation_list_members(struct cluster *cluster,
                                            const struct arguments *arguments);
[[nodiscard]] int conversation_add_members(struct cluster *cluster,
                                           const struct arguments *arguments);
/* Without a user, the caller leaves. */
[[nodiscard]] int conversation_remove_member(struct cluster *cluster,
                                             const struct arguments *arguments);
[[nodiscard]] int conversation_set_owner(struct cluster *cluster,
                                         const struct arguments *arguments);

#endif
