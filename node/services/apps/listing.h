/* The apps that a caller may see and use. */
#ifndef RAFTOGRAM_SERVICES_APPS_LISTING_H
#define RAFTOGRAM_SERVICES_APPS_LISTING_H

#include "chat/apps/app.h"
#include "services/guests/guests.h"

struct app_listing;

typedef void app_listing_fn(struct work *work, const struct app_listing *listing);

struct listed_app {
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    struct buf record;
    struct app app; /* views of the record */
};

/* The enabled apps. */
struct app_listing {
    size_t count;
    struct listed_app apps[APPS_MAX];
    char *ids[APPS_MAX];  /* those of `apps`, with the ones that the caller may see in front */
    size_t usable_count;  /* the first of the visible ones, whose commands are listed */
    size_t visible_count; /* of `ids` */
    struct contact_cursor cursor;
    app_listing_fn *then;
};

/* For a read(). Runs `then`, or ends the call with an error. Replaces work->kept. */
void app_listing_load(struct work *work, app_listing_fn *then);

#endif
