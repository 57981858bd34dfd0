/* Chooses the upload that gives way when the node is out of something that uploads share.
 *
 * A share is not a fixed amount, because one address may be a proxy for everybody, and a few fixed
 * shares add up to the whole. Whoever holds the most gives way, so nobody is evicted or refused who
 * holds less than an equal part. */
#include "services/files/upload_resume.h"

#include <stdlib.h>

struct holder {
    uint32_t owner;
    uint64_t amount; /* 0: the entry is free */
    struct dispatch_upload *victim;
};

static uint64_t amount_of(const struct dispatch_upload *upload, enum upload_resource resource,
                          const struct dispatch_upload *asking)
{
    switch (resource) {
    case UPLOAD_NODE_SLOTS:
        return 1;
    case UPLOAD_POOL_SLOTS:
        return upload->pool == asking->pool && !upload->is_closed && !upload->has_passed_charge;
    case UPLOAD_SPOOL_FILES:
        return upload->holds_spool && upload->spool.fd >= 0;
    case UPLOAD_SPOOL_BYTES:
        return upload->holds_spool ? upload->spool.size_bytes : 0;
    case UPLOAD_SPOOL_SHARE:
        return upload->holds_spool && upload->owner == asking->owner ? upload->spool.size_bytes : 0;
    }
    return 0;
}

static bool has_ended(const struct dispatch_upload *upload)
{
    return upload_is_over(upload) || upload->state == DISPATCH_UPLOAD_STORED;
}

/* The largest upload frees the most bytes. Any upload frees a slot, and the smallest loses least.
 * One that has ended keeps its slot until its last command. It is the last choice, and lets the
 * newcomer in early: otherwise an owner who cancels all uploads could never be evicted. One that no
 * request continues is the first choice. */
static bool is_better_victim(const struct dispatch_upload *upload,
                             const struct dispatch_upload *victim, enum upload_resource resource)
{
    if (upload_is_parked(upload) || (victim != NULL && upload_is_parked(victim))) {
        return victim == NULL || !upload_is_parked(victim) ||
               (upload_is_parked(upload) && upload->created_ns < victim->created_ns);
    }
    if (has_ended(upload)) {
        return victim == NULL && resource == UPLOAD_NODE_SLOTS;
    }
    return victim == NULL || has_ended(victim) ||
           (resource == UPLOAD_SPOOL_BYTES ? upload->size_bytes > victim->size_bytes
                                           : upload->size_bytes < victim->size_bytes);
}

/* The table always has a free entry. */
static struct holder *find_holder(struct holder *table, size_t size, uint32_t owner)
{
    size_t i = owner % size;
    while (table[i].amount > 0 && table[i].owner != owner) {
        i = (i + 1) % size;
    }
    table[i].owner = owner;
    return &table[i];
}

/* What nobody continues must not keep a running upload out for a day. Returns the oldest such
 * upload of the asking owner, or else of anybody. */
static struct dispatch_upload *find_parked(const struct dispatch_upload *asking,
                                           enum upload_resource resource)
{
    struct dispatch_upload *oldest[2] = {NULL, NULL};
    LIST_FOR_EACH (link, &asking->uploads->all) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        struct dispatch_upload **found = &oldest[upload->owner != asking->owner];
        if (upload_is_parked(upload) && amount_of(upload, resource, asking) > 0 &&
            !upload_has_same_id(asking, upload) &&
            (*found == NULL || upload->created_ns < (*found)->created_ns)) {
            *found = upload;
        }
    }
    return oldest[0] != NULL ? oldest[0] : oldest[1];
}

struct dispatch_upload *upload_choose_victim(const struct dispatch_upload *asking,
                                             enum upload_resource resource, uint64_t wanted)
{
    struct uploads *uploads = asking->uploads;
    if (resource == UPLOAD_SPOOL_SHARE) {
        return find_parked(asking, resource);
    }
    const size_t size = 2 * uploads->count + 1;
    struct holder *table = calloc(size, sizeof(*table));
    if (table == NULL) {
        return NULL;
    }
    LIST_FOR_EACH (link, &uploads->all) {
        struct dispatch_upload *upload = LIST_ENTRY(link, struct dispatch_upload, link);
        const uint64_t amount = amount_of(upload, resource, asking);
        if (amount > 0) {
            struct holder *holder = find_holder(table, size, upload->owner);
            holder->amount += amount;
            if (is_better_victim(upload, holder->victim, resource)) {
                holder->victim = upload;
            }
        }
    }
    struct holder largest = {.amount = find_holder(table, size, asking->owner)->amount + wanted};
    for (size_t i = 0; i < size; i++) {
        if (table[i].amount > largest.amount) {
            largest = table[i];
        }
    }
    free(table);
    return largest.victim != NULL ? largest.victim : find_parked(asking, resource);
}
