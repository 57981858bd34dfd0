/* Shares this node's capacity for link previews, so that no person and no site can take all of it.
 * Any thread. */
#ifndef RAFTOGRAM_SERVICES_LINK_PREVIEWS_ADMISSION_H
#define RAFTOGRAM_SERVICES_LINK_PREVIEWS_ADMISSION_H

#include "dispatch/dispatch.h"

#include <pthread.h>

#define PREVIEWS_MAX 32 /* at once; each has a thread, and holds up to 4 MiB */
#define PREVIEWS_PER_PERSON_MAX 4
#define PREVIEWS_PER_HOST_MAX 8
#define PREVIEWS_PER_MINUTE 60  /* of a person, who may use them at once */
#define PREVIEW_PEOPLE_MAX 1024 /* who have used a part of their rate */
#define PREVIEW_DECODERS_MAX 4  /* and one for each person */

/* One preview in progress. */
struct preview_slot {
    bool is_used;
    bool is_decoding;
    uint32_t person;
    uint32_t host;
};

struct preview_admission {
    pthread_mutex_t lock;
    pthread_cond_t decoder_ended;
    struct preview_slot slots[PREVIEWS_MAX];
    struct preview_rate {
        uint32_t person;
        uint64_t full_ns; /* when the person has their whole rate again; then the entry is free */
    } rates[PREVIEW_PEOPLE_MAX];
};

/* On zeroed memory. */
void preview_admission_init(struct preview_admission *admission);
void preview_admission_finish(struct preview_admission *admission);

/* `person` and `host` are hashes. NULL: `status` says why not. */
struct preview_slot *preview_admit(struct preview_admission *admission, uint32_t person,
                                   uint32_t host, uint64_t now_ns, struct dispatch_status *status);
void preview_leave(struct preview_admission *admission, struct preview_slot *slot);

/* Waits until the slot may start a decoder. False: the deadline has passed. */
bool preview_begin_decoding(struct preview_admission *admission, struct preview_slot *slot,
                            uint64_t deadline_ns);
void preview_end_decoding(struct preview_admission *admission, struct preview_slot *slot);

#endif
