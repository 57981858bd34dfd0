/* The life of the thread behind streams.h, for service.c. It starts with the first socket. */
#ifndef RAFTOGRAM_SERVICES_SLACK_RELAY_H
#define RAFTOGRAM_SERVICES_SLACK_RELAY_H

struct dispatch;

/* These are the functions of the service, whose state is a struct relay. */
[[nodiscard]] int relay_start(struct dispatch *dispatch, void *state);
void relay_end_streams(void *state);
void relay_stop(void *state);
void relay_finish(void *state);

#endif
