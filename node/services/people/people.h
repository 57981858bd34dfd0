/* The service `people`: what a leaver hands over, and the erasure of an account. */
#ifndef RAFTOGRAM_SERVICES_PEOPLE_H
#define RAFTOGRAM_SERVICES_PEOPLE_H

#include <stdint.h>

extern const struct service people_service;

struct work;
/* Waits until this node has applied the end of an account's erasure; with "", of all. Gives up
 * after `wait_ns`, or half of the call's time. For a thread that may wait. */
bool people_await_erasure(const struct work *work, const char *user_id, uint64_t wait_ns);

#endif
