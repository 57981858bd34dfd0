/* Encodes memberships and their changes, with members by name. */
#ifndef RAFTOGRAM_DRIVER_MEMBERSHIP_CODEC_H
#define RAFTOGRAM_DRIVER_MEMBERSHIP_CODEC_H

#include "driver/node.h"

#define NODE_CONFIG_BYTES_MAX 6144 /* of an encoded membership */

/* Encodes the data of a CONFIG_CHANGE entry. Members are named by id. */
void node_change_encode(const struct node *node, const struct raft_change *change, struct buf *out);
/* Decodes the data of a CONFIG_CHANGE entry, and gives new node ids their numbers. Errors:
 * ERR_CORRUPT, ERR_VERSION, ERR_FULL (no number is free yet). */
int node_change_decode(struct node *node, struct bytes data, struct raft_change *out);
/* Encodes and decodes the membership as the store keeps it. */
void node_config_encode(const struct node *node, const struct raft_config *config, struct buf *out);
int node_config_decode(struct node *node, struct bytes data, struct raft_config *out);
/* Turns the data of a GENESIS entry into the membership that the store keeps after it.
 * Errors: ERR_CORRUPT, ERR_NOMEM. */
int node_config_of_genesis(struct bytes data, struct buf *out,
                           uint8_t cluster_id[CLUSTER_ID_BYTES]);

#endif
