/* The gate of -isolated: whether this process may act on anything outside its data_dir.
 *
 * Only a few files can connect, look a name up or listen, and each of them asks here.
 * tests/structure/check_isolation.py lists them, and fails if any other file could. So a feature
 * needs no check of its own, unless it would record the refusal as a lasting failure. */
#ifndef RAFTOGRAM_BASE_ISOLATION_H
#define RAFTOGRAM_BASE_ISOLATION_H

#define ISOLATION_REASON "this node runs with -isolated"

/* Call it before any thread starts. It cannot be undone. */
void isolation_begin(void);
bool isolation_is_on(void);

#endif
