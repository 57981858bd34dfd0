/* The life of the thread behind streams.h, for service.c. It starts with the first socket. */
#ifndef RAFTOGRAM_SERVICES_SLACK_RELAY_H
#define RAFTOGRAM_SERVICES_SLACK_RELAY_H

struct dispatch;

/* These are the functions of the service, whose state is a struct relay. */
[[nodiscard]] int slack_relay_start(struct dispatch *dispatch, void *state);
void slack_relay_end_streams(void *state);
void slack_relay_stop(void *state);
void slack_relay_finish(void *state);

#endif
