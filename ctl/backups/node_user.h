/* Lets root work on a node's backups, as with sudo. For any other user, these do nothing. */
#ifndef RAFTOGRAM_CTL_BACKUPS_NODE_USER_H
#define RAFTOGRAM_CTL_BACKUPS_NODE_USER_H

/* Joins the group of the node's `data_dir`. The service reads its credentials through that group,
 * and a secret that a foreign group can read is refused. */
void node_user_join_group(const char *data_dir);

/* Continues as the owner of a cluster's series in `dir`, since the node could not use files of
 * root's in it. If the owner cannot reach `dir`, it is a copy that no node uses, and root stays
 * root. Returns 0, or an exit code after a message. */
[[nodiscard]] int node_user_become(const char *dir, const char *cluster_id);

/* Gives the open file to the user who has run sudo, if it is in a `folder` of theirs. */
void node_user_give_to_caller(int fd, const char *folder);

#endif
