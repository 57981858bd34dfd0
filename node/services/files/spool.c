/* Unnamed files in the data_dir, and their limits. */
#include "services/files/spool.h"

#include "base/accept.h"
#include "base/unnamed_file.h"
#include "base/write.h"
#include "chat/files/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* One connection can carry many uploads. They leave descriptors for new connections too. */
#define KEPT_DESCRIPTORS (2 * ACCEPT_KEPT_BY_CLIENTS)

static_assert(SPOOL_SHARE_BYTES_MAX >= FILE_BYTES_MAX, "one file always fits into a share");

void spools_init(struct spools *spools, const char *directory)
{
    spools->directory = directory;
    pthread_mutex_init(&spools->lock, NULL);
    list_init(&spools->open);
}

void spools_finish(struct spools *spools)
{
    pthread_mutex_destroy(&spools->lock);
}

void spool_init(struct spool *spool, struct spools *spools, const struct dispatch_caller *caller)
{
    *spool = (struct spool){.spools = spools, .is_for_node = caller == NULL, .fd = -1};
    if (caller != NULL && caller->principal != NULL) {
        spool->has_share = true;
        spool->owner = dispatch_owner_of(caller);
    }
}

static bool fail(int error, struct dispatch_status *status)
{
    if (error == ENOSPC || error == EDQUOT) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "DISK_FULL",
                            "this node's disk has no space for the file on its way to the file "
                            "store: use another node, or add space");
    } else if (error == EMFILE) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "this node has too few file descriptors for another upload: try again "
                            "later");
    } else {
        dispatch_status_set(status, DISPATCH_UNAVAILABLE, "FILE_STORE_UNAVAILABLE",
                            "this node cannot write a temporary file (%s): use another node",
                            strerror(error));
    }
    return false;
}

static bool open_file(struct spool *spool)
{
    struct spools *spools = spool->spools;
    spool->fd = unnamed_file_create(spools->directory);
    if (spool->fd >= 0 && accept_is_short(spool->fd, KEPT_DESCRIPTORS)) {
        (void)close(spool->fd);
        spool->fd = -1;
        errno = EMFILE;
    }
    if (spool->fd >= 0) {
        pthread_mutex_lock(&spools->lock);
        list_push_back(&spools->open, &spool->link);
        pthread_mutex_unlock(&spools->lock);
    }
    return spool->fd >= 0;
}

/* Messages are refused once only the volume's reserve is left (driver/space/space.h), so spools
 * stop before that. */
static bool has_disk_space(const struct spool *spool, size_t size)
{
    struct statvfs volume;
    if (fstatvfs(spool->fd, &volume) != 0) {
        return true;
    }
    uint64_t third = (uint64_t)volume.f_blocks * volume.f_frsize / 3;
    return (uint64_t)volume.f_bavail * volume.f_frsize >=
           size + (third < SPOOL_FREE_BYTES ? third : SPOOL_FREE_BYTES);
}

static bool charge(struct spool *spool, size_t size, struct dispatch_status *status)
{
    struct spools *spools = spool->spools;
    uint64_t own_bytes = 0;
    pthread_mutex_lock(&spools->lock);
    LIST_FOR_EACH (link, &spools->open) {
        const struct spool *other = LIST_ENTRY(link, struct spool, link);
        if (spool->has_share && other->has_share && other->owner == spool->owner) {
            own_bytes += other->size_bytes;
        }
    }
    bool fits_share = own_bytes + size <= SPOOL_SHARE_BYTES_MAX;
    bool fits = fits_share && (spool->is_for_node || size == 0 ||
                               atomic_load(&spools->bytes) + size <= SPOOL_BYTES_MAX);
    if (fits) {
        spool->size_bytes += size;
        atomic_fetch_add(&spools->bytes, size);
    }
    pthread_mutex_unlock(&spools->lock);
    if (!fits) {
        spool->shortage = fits_share ? SPOOL_LACKS_BYTES : SPOOL_LACKS_SHARE;
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "%s uploads on this node hold too many bytes: try again later",
                            fits_share ? "the" : "your");
    }
    return fits;
}

bool spool_append(struct spool *spool, struct bytes data, struct dispatch_status *status)
{
    spool->shortage = SPOOL_LACKS_NOTHING;
    if (spool->fd < 0 && !open_file(spool)) {
        spool->shortage = errno == EMFILE ? SPOOL_LACKS_FILE : SPOOL_LACKS_NOTHING;
        return fail(errno, status);
    }
    if (!has_disk_space(spool, data.size)) {
        spool->shortage = SPOOL_LACKS_BYTES;
        return fail(ENOSPC, status);
    }
    if (!charge(spool, data.size, status)) {
        return false;
    }
    int error = write_all(spool->fd, data.data, data.size);
    return error == 0 || fail(error, status);
}

bool spool_read(const struct spool *spool, uint64_t offset, void *out, size_t size,
                struct dispatch_status *status)
{
    const ssize_t got = pread(spool->fd, out, size, (off_t)offset);
    return got == (ssize_t)size || fail(got < 0 ? errno : EIO, status);
}

void spool_move(struct spool *to, struct spool *from)
{
    if (from->fd < 0) {
        return;
    }
    pthread_mutex_lock(&from->spools->lock);
    to->fd = from->fd;
    to->size_bytes = from->size_bytes;
    list_remove(&from->link);
    list_push_back(&from->spools->open, &to->link);
    pthread_mutex_unlock(&from->spools->lock);
    from->fd = -1;
}

void spool_close(struct spool *spool)
{
    struct spools *spools = spool->spools;
    if (spool->fd < 0) {
        return;
    }
    (void)close(spool->fd);
    spool->fd = -1;
    pthread_mutex_lock(&spools->lock);
    list_remove(&spool->link);
    atomic_fetch_sub(&spools->bytes, spool->size_bytes);
    pthread_mutex_unlock(&spools->lock);
}
