/* Formats of commands: a newer one is proposed only once all members understand it, and older
 * releases are fenced out of the data_dir before it is stored. */
#ifndef RAFTOGRAM_DRIVER_FORMATS_H
#define RAFTOGRAM_DRIVER_FORMATS_H

#include "driver/node.h"
#include "driver/requests/format_file.h"

#define NODE_SEARCH_ENTRIES_MAX 4096u /* of the log's end, searched for a newer format */
#define NODE_SEARCH_BYTES_MAX (16u << 20)
/* The newest format of a release that refuses every fence (storage/data_dir.h): 9ad814d8. */
#define NODE_UNFENCED_FORMAT 8
/* That of the oldest release that reads a converted store: 71b341c. */
#define NODE_CONVERTED_FORMAT 3
/* A membership with a replica counts as a command of this format. */
#define NODE_REPLICAS_FORMAT COMMAND_ATTENTION_FORMAT

/* Written by formats.c alone. */
struct node_formats {
    /* The newest that each member can read, and that it agrees to use. 0: it has not connected
     * since the start. */
    uint32_t members[CLUSTER_MEMBERS_MAX];
    uint32_t announced[CLUSTER_MEMBERS_MAX];
    unsigned log; /* newest format in the log or the store, as far as this node has seen it */
    bool is_log_searched;
    struct format_file file;
    uint64_t retry_ns; /* when to write the file again; 0: it is saved */
    /* Reactions that were proposed without their share, until that index is applied (senders.h). */
    size_t unshared_reactions;
    raft_index unshared_index;
};

/* Loads what is remembered, and fences what is stored. Errors: those of fs, with a line. */
int node_formats_init(struct node *node, char *error, size_t error_size);
void node_formats_turn(struct node *node);
/* Notes what a member says at the beginning of a stream, durably if it is news. */
void node_note_member_format(struct node *node, const struct peer_event *hello);
void node_forget_member_format(struct node *node, raft_member member);
/* Returns the newest format that the member has last announced, also before a restart; 0: none. */
uint32_t node_member_format(const struct node *node, raft_member member);
/* Notes that the log has this command, or is about to: all members understand its format. Errors:
 * those of fs; the command must then not be stored. */
int node_note_format(struct node *node, struct bytes command);
/* The same for a change of the members. */
int node_note_change_format(struct node *node, struct bytes change);
/* The same for a snapshot that is about to be installed. Errors: ERR_VERSION, those of the store
 * and of fs. */
int node_note_snapshot_format(struct node *node, struct store *snapshot);
/* Returns the newest format of which this node has seen a command, or has records in its state. */
unsigned node_used_format(const struct node *node);
/* Returns whether a command may be of format 11 for the sake of a part that it can go without. */
bool node_may_use_team_format(const struct node *node);
/* Sets the status's formats and may_fence, without reading the log. */
void node_report_formats(const struct node *node, struct node_status *status);
/* Returns whether all members are known to understand commands of the format. */
bool node_members_understand(struct node *node, unsigned format);
/* Returns a voter that is not known to understand the format, or RAFT_NO_MEMBER. */
raft_member node_find_lagging(struct node *node, unsigned format);
/* Returns whether the member is no voter, and has announced a format older than the log's. It
 * responds to heartbeats like one that has caught up, but as a voter it would commit nothing. */
bool node_is_learner_too_old(const struct node *node, raft_member member);
/* Ends a command that not all members are known to understand. Returns whether it did. */
bool node_refuse_too_new(struct node *node, struct node_request *request);
/* Returns whether the leader is known to understand the command. */
bool node_leader_understands(const struct node *node, const struct node_request *request);

#endif
