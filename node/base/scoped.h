/* Local variables that are finished when they go out of scope, so that a function can return early.
 *
 *     SCOPED(buf) name = {}, text = {};    // struct buf; calls buf_finish()
 *
 * Initialize each one where it is declared. No goto or case label may jump past a declaration. */
#ifndef RAFTOGRAM_BASE_SCOPED_H
#define RAFTOGRAM_BASE_SCOPED_H

/* For any `struct NAME` that has a NAME_finish(). */
#define SCOPED(name) [[gnu::cleanup(name##_finish)]] struct name

#endif
