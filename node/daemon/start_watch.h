/* Logs what a slow start is waiting for. Any file may be on a disk that hangs, and the thread that
 * reads it then cannot say so. Main thread. */
#ifndef RAFTOGRAM_DAEMON_START_WATCH_H
#define RAFTOGRAM_DAEMON_START_WATCH_H

/* Names the step that begins. `what` must stay valid until the next call of either function. */
void start_watch_step(const char *what);
/* The start has succeeded or failed. Does nothing without a step. */
void start_watch_end(void);

#endif
