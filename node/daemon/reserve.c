/* The file that holds the volume's reserve. */
#include "daemon/reserve.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define STAT_BLOCK_BYTES 512
#define STORE_STEP_BYTES (UINT64_C(1) << 20) /* released for each commit that fails */
#define EXTRA_BYTES_MAX (UINT64_C(2) << 20)
#define REFILL_INTERVAL_NS NS_PER_S
#define REFILL_PAUSE_NS (3 * NS_PER_S) /* after a release, for whoever needs it to take it */

struct usage {
    uint64_t total_bytes;
    uint64_t free_bytes;
    uint64_t held_bytes; /* by the file */
};

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns the space that a file takes, as far as it is inside the file; 0 if there is none. */
static uint64_t allocated_bytes(const char *dir, const char *name)
{
    char path[PATH_MAX + 16];
    struct stat file;
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return stat(path, &file) == 0
               ? least((uint64_t)file.st_size, (uint64_t)file.st_blocks * STAT_BLOCK_BYTES)
               : 0;
}

/* False if the file system does not report its size. */
static bool get_usage(const struct daemon *daemon, struct usage *out)
{
    struct statvfs volume;
    if (statvfs(daemon->boot.dir.path, &volume) != 0 || volume.f_blocks == 0) {
        return false;
    }
    *out =
        (struct usage){.total_bytes = (uint64_t)volume.f_blocks * volume.f_frsize,
                       .free_bytes = (uint64_t)volume.f_bavail * volume.f_frsize,
                       .held_bytes = allocated_bytes(daemon->boot.dir.path, DATA_DIR_RESERVE_NAME)};
    return true;
}

/* Returns false if nothing has changed. Without the file a node works all the same. */
static bool resize(struct daemon *daemon, const struct usage *usage, uint64_t bytes)
{
    char path[PATH_MAX + 16];
    snprintf(path, sizeof(path), "%s/" DATA_DIR_RESERVE_NAME, daemon->boot.dir.path);
    int fd = bytes == usage->held_bytes
                 ? -1
                 : open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return false;
    }
    atomic_fetch_add(&daemon->reserve.resizes_begun, 1);
    bool is_resized;
    if (bytes > usage->held_bytes) {
        is_resized = posix_fallocate(fd, 0, (off_t)bytes) == 0;
    } else {
        /* A journalling file system hands out freed blocks only after the next commit. */
        is_resized = ftruncate(fd, (off_t)bytes) == 0 && fsync(fd) == 0;
    }
    atomic_fetch_add(&daemon->reserve.resizes_ended, 1);
    close(fd);
    return is_resized;
}

static bool release(struct daemon *daemon, const struct usage *usage, uint64_t bytes)
{
    return resize(daemon, usage, usage->held_bytes - least(bytes, usage->held_bytes));
}

bool daemon_measure_volume(void *context, struct node_volume *out)
{
    struct daemon *daemon = context;
    unsigned ended = atomic_load(&daemon->reserve.resizes_ended);
    struct usage usage;
    if (!get_usage(daemon, &usage)) {
        return false;
    }
    *out = (struct node_volume){
        .total_bytes = usage.total_bytes,
        .free_bytes = usage.free_bytes + usage.held_bytes,
        .store_bytes = allocated_bytes(daemon->boot.dir.store_path, SNAPSHOT_DATA_NAME)};
    return atomic_load(&daemon->reserve.resizes_begun) == ended;
}

bool daemon_keep_reserve(struct daemon *daemon, uint64_t now_ns, bool is_store_short)
{
    struct daemon_reserve *reserve = &daemon->reserve;
    struct node_status status;
    node_get_status(daemon->node, &status);
    struct usage usage;
    bool is_short = is_store_short || status.needs_log_segment;
    if ((!is_short && now_ns < reserve->next_ns) || !get_usage(daemon, &usage)) {
        return false;
    }
    uint64_t segment = wal_segment_bytes(daemon->boot.wal);
    /* With more than that left, it is limits.store_size that the store has reached. */
    if (is_store_short && usage.free_bytes < CHAT_GENERATION_BYTES_MAX) {
        reserve->next_ns = now_ns + REFILL_PAUSE_NS;
        return release(daemon, &usage, STORE_STEP_BYTES);
    }
    if (status.needs_log_segment) {
        reserve->next_ns = now_ns + REFILL_PAUSE_NS;
        return usage.free_bytes < segment && usage.free_bytes + usage.held_bytes >= segment &&
               release(daemon, &usage, segment - usage.free_bytes);
    }
    reserve->next_ns = now_ns + REFILL_INTERVAL_NS;
    uint64_t wanted = node_volume_reserve(usage.total_bytes, segment);
    /* With exactly the reserve, a node whose volume another program has filled would stay full
     * after a purge that only undoes its last writes. */
    wanted += least(wanted / 4, EXTRA_BYTES_MAX);
    if (usage.free_bytes > segment && !atomic_load(&reserve->is_lent)) {
        (void)resize(daemon, &usage, least(wanted, usage.held_bytes + usage.free_bytes - segment));
    }
    return false;
}

uint64_t daemon_lend_reserve(void *context, uint64_t bytes)
{
    struct daemon *daemon = context;
    struct usage usage;
    atomic_store(&daemon->reserve.is_lent, true);
    if (!get_usage(daemon, &usage)) {
        return UINT64_MAX;
    }
    uint64_t available = usage.free_bytes + usage.held_bytes;
    if (usage.free_bytes < bytes && bytes <= available) {
        (void)release(daemon, &usage, bytes - usage.free_bytes);
    }
    return available;
}

void daemon_end_loan(struct daemon *daemon)
{
    atomic_store(&daemon->reserve.is_lent, false);
}
