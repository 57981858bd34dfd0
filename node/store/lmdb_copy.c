/* Copies the environment into one compact file while commits go on. */
#include "store/lmdb_internal.h"

#include "base/errors.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define WRITE_BACK_BYTES (4 << 20)

void store_copying_init(struct store_copying *copying)
{
    *copying = (struct store_copying){.fd = -1};
    pthread_mutex_init(&copying->lock, NULL);
}

void store_copying_finish(struct store_copying *copying)
{
    pthread_mutex_destroy(&copying->lock);
}

/* Replaces the copy's descriptor by one that cannot be written to. LMDB offers no way to cancel
 * a copy; its next write fails. */
void store_copying_cancel(struct store_copying *copying)
{
    pthread_mutex_lock(&copying->lock);
    copying->is_cancelled = true;
    int dead = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (copying->fd >= 0 && dead >= 0) {
        (void)dup3(dead, copying->fd, O_CLOEXEC);
    }
    if (dead >= 0) {
        close(dead);
    }
    pthread_mutex_unlock(&copying->lock);
}

/* Registers the descriptor: from then on the copy can be cancelled. Returns true if it has been. */
static bool copying_set(struct store_copying *copying, int fd)
{
    if (copying == NULL) {
        return false;
    }
    pthread_mutex_lock(&copying->lock);
    copying->fd = fd;
    bool is_cancelled = copying->is_cancelled;
    pthread_mutex_unlock(&copying->lock);
    return is_cancelled;
}

/* The file of a copy. */
struct copy_file {
    int fd;
    off_t size;
    off_t written_back; /* of that, what has been sent to the disk */
};

int store_write_back(int fd)
{
    /* An error that the wait has met is not reported again by the last sync. Where the call is not
     * possible, that sync does it all. */
    const bool has_failed =
        sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) != 0;
    return has_failed && (errno == EIO || errno == ENOSPC) ? store_error_of(errno) : 0;
}

static int write_back(struct copy_file *file)
{
    if (file->size - file->written_back < WRITE_BACK_BYTES) {
        return 0;
    }
    file->written_back = file->size;
    return store_write_back(file->fd);
}

static int write_piece(void *context, struct bytes data)
{
    struct copy_file *file = context;
    while (data.size > 0) {
        ssize_t size = write(file->fd, data.data, data.size);
        if (size < 0 && errno == EINTR) {
            continue;
        }
        if (size < 0) {
            return store_error_of(errno);
        }
        data = (struct bytes){(const uint8_t *)data.data + size, data.size - (size_t)size};
        file->size += size;
    }
    return write_back(file);
}

static int copy_to(struct store *store, int fd)
{
    struct copy_file file = {.fd = fd};
    const struct store_sink sink = {.write = write_piece, .context = &file};
    int rc = store_lmdb_stream(store, true, &sink);
    return rc == 0 && fsync(fd) != 0 ? store_error_of(errno) : rc;
}

int store_lmdb_copy(struct store *base, const char *path, struct store_copying *copying)
{
    int fd = open(path, O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0) {
        return store_error_of(errno);
    }
    int rc = copying_set(copying, fd) ? ERR_CLOSED : copy_to(base, fd);
    if (copying_set(copying, -1)) {
        rc = ERR_CLOSED;
    }
    if (close(fd) != 0 && rc == 0) {
        rc = store_error_of(errno);
    }
    if (rc != 0) {
        unlink(path);
    }
    return rc;
}
