/* Tells the service `agreement` which settings are in effect, for the comparison with other nodes.
 */
#ifndef RAFTOGRAM_DAEMON_DIGESTS_H
#define RAFTOGRAM_DAEMON_DIGESTS_H

struct config;
struct dispatch;

/* Reads the files whose contents must agree. After a reload, it takes only the keys that reload. */
void daemon_publish_digests(struct dispatch *dispatch, const struct config *config, bool is_reload);

#endif
