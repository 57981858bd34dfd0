/* Names the browser and the system of a User-Agent header. A device is stored as a number, so none
 * of the client's own text is kept or shown. */
#ifndef RAFTOGRAM_BASE_DEVICE_H
#define RAFTOGRAM_BASE_DEVICE_H

#include "base/buf.h"

#define DEVICE_NAME_BYTES 48

/* Returns 0 if neither is known. */
uint16_t device_of_agent(struct bytes user_agent);
/* Returns `out`, which has "Firefox on Linux", one of the two names, or nothing. */
char *device_name(uint64_t device, char out[DEVICE_NAME_BYTES]);

#endif
