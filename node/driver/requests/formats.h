/* Command formats. The newest comes into use only once all members have announced it, and releases
 * that lack a format are fenced out of the data_dir before a command of it is stored. */
#ifndef RAFTOGRAM_DRIVER_FORMATS_H
#define RAFTOGRAM_DRIVER_FORMATS_H

#include "driver/node.h"
#include "driver/requests/format_file.h"

/* Written by formats.c alone. */
struct node_formats {
    /* The newest that each member can read. 0: it has not connected since the start. */
    uint32_t readable[CLUSTER_MEMBERS_MAX];
    unsigned used; /* the newest in the log or the store, as far as this node has seen them */
    struct format_file file;
    uint64_t retry_ns; /* when to write the file again; 0: it is saved */
};

/* Loads what is remembered, and fences what is stored. Errors: those of fs, with a line. */
int node_formats_init(struct node *node, char *error, size_t error_size);
void node_formats_turn(struct node *node);
/* Notes what a member announces at the beginning of a stream, durably if it has changed. */
void node_note_member_format(struct node *node, const struct peer_event *hello);
void node_forget_member_format(struct node *node, raft_member member);
/* Notes that the log has this command, or is about to. Errors: those of fs; the command must then
 * not be stored. */
int node_note_format(struct node *node, struct bytes command);
/* The same for a snapshot that is about to be installed. Errors: ERR_VERSION, those of the store
 * and of fs. */
int node_note_snapshot_format(struct node *node, struct store *snapshot);
/* Sets the status's formats. */
void node_report_formats(const struct node *node, struct node_status *status);
/* Returns a member, perhaps this node, that has not announced the newest format, or
 * RAFT_NO_MEMBER. */
raft_member node_find_lagging(const struct node *node);
/* Returns whether the member is known to run a release that cannot read this node's data. */
bool node_is_member_too_old(const struct node *node, raft_member member);
/* For the leader: whether the command has a format that is not in use, and may not raise it. Sets
 * its `lagging`. */
bool node_is_too_new(const struct node *node, struct node_request *request);
/* The same for a follower: whether the leader could not even read it, or would apply an unsafe
 * rule. */
bool node_is_too_new_to_forward(const struct node *node, struct node_request *request);

#endif
