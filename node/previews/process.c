/* Starts the child, talks to it, and ends it. Nothing that it sends after its greeting is trusted.
 */
#include "base/ascii.h"
#include "base/clock.h"
#include "base/log.h"
#include "previews/preview_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define WORDS_MAX 64
#define WORDS_BYTES_MAX 65536
#define CANCEL_POLL_MS 100
#define PROBES_MAX 3
#define LINK_RESPONSE_BYTES_MAX (64u << 10)

static char child_flags[CHILD_JOBS][24] = {"-preview-decoder", "-preview-thumbnail",
                                           "-preview-page"};
static size_t argument_count; /* of this process, without the program's name */

struct child {
    enum child_job job;
    pid_t pid;
    int fd;
    uint64_t deadline_ns;
    const struct preview_limit *limit;
    bool has_died_early; /* before its greeting */
};

void preview_main(int argc, char **argv)
{
    for (enum child_job job = 0; argc == 2 && job < CHILD_JOBS; job++) {
        if (strcmp(argv[1], child_flags[job]) == 0) {
            child_run(job);
        }
    }
    argument_count = (size_t)argc - 1;
}

/* In the portable archive, /proc/self/exe is the loader. Its arguments precede ours, and the child
 * needs them too. Returns an errno. */
static int read_command(enum child_job job, char *text, char **words)
{
    int fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    ssize_t size = read(fd, text, WORDS_BYTES_MAX - 1);
    close(fd);
    size_t count = 0;
    for (ssize_t at = 0; at < size && count < WORDS_MAX; at += (ssize_t)strlen(text + at) + 1) {
        words[count++] = text + at;
    }
    if (count <= argument_count || count == WORDS_MAX) {
        return E2BIG;
    }
    words[count - argument_count] = child_flags[job];
    words[count - argument_count + 1] = NULL;
    return 0;
}

/* In the portable archive, it says where the converters of charsets are. */
static char *find_gconv_variable(void)
{
    char **variable = environ;
    while (*variable != NULL && !ascii_has_prefix(bytes_of_text(*variable), "GCONV_PATH=")) {
        variable++;
    }
    return *variable;
}

/* Returns an errno. */
static int spawn(enum child_job job, int fd, pid_t *pid)
{
    char text[WORDS_BYTES_MAX] = "";
    char *words[WORDS_MAX + 1] = {0};
    char *environment[] = {find_gconv_variable(), NULL};
    posix_spawn_file_actions_t actions;
    int error = read_command(job, text, words);
    if (error != 0) {
        return error;
    }
    if (posix_spawn_file_actions_init(&actions) != 0) {
        return ENOMEM;
    }
    bool is_prepared = posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO) == 0 &&
                       posix_spawn_file_actions_adddup2(&actions, fd, STDOUT_FILENO) == 0 &&
                       posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO) == 0;
    error = is_prepared ? posix_spawn(pid, "/proc/self/exe", &actions, NULL, words, environment)
                        : ENOMEM;
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

/* Returns an errno. */
static int start(struct child *child)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return errno;
    }
    int error = spawn(child->job, ends[1], &child->pid);
    close(ends[1]);
    if (error != 0) {
        close(ends[0]);
        return error;
    }
    child->fd = ends[0];
    return 0;
}

static bool is_late(const struct child *child)
{
    return clock_monotonic_ns(clock_system()) >= child->deadline_ns;
}

static bool may_continue(const struct child *child)
{
    return !child->limit->is_cancelled(child->limit->context) && !is_late(child);
}

static bool await(const struct child *child, short events)
{
    struct pollfd entry = {.fd = child->fd, .events = events};
    while (may_continue(child)) {
        if (poll(&entry, 1, CANCEL_POLL_MS) > 0) {
            return true;
        }
    }
    return false;
}

static bool send_all(const struct child *child, const void *data, size_t size)
{
    size_t done = 0;
    while (done < size && await(child, POLLOUT)) {
        ssize_t count =
            send(child->fd, (const char *)data + done, size - done, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (count < 0 && errno != EAGAIN) {
            break;
        }
        done += count > 0 ? (size_t)count : 0;
    }
    return done == size;
}

static bool receive_all(const struct child *child, void *data, size_t size)
{
    size_t done = 0;
    while (done < size && await(child, POLLIN)) {
        ssize_t count = recv(child->fd, (char *)data + done, size - done, MSG_DONTWAIT);
        if (count <= 0) {
            break;
        }
        done += (size_t)count;
    }
    return done == size;
}

static void log_no_sandbox(const char *step, const char *reason)
{
    log_warn("previews", "there are no previews: the decoder's sandbox cannot be set up",
             LOG_STR("event", "preview_sandbox_failed"), LOG_STR("step", step),
             LOG_STR("reason", reason));
}

static enum preview_outcome fail_start(const char *step, int error)
{
    if (error == EAGAIN || error == ENOMEM || error == EMFILE || error == ENFILE) {
        return PREVIEW_INTERRUPTED;
    }
    log_no_sandbox(step, strerror(error));
    return PREVIEW_NO_SANDBOX;
}

static enum preview_outcome exchange(struct child *child, struct bytes source, uint32_t side,
                                     struct buf *image)
{
    const struct child_request request = {side, (uint32_t)source.size};
    struct child_greeting greeting = {0};
    uint32_t size = 0;
    if (!receive_all(child, &greeting, sizeof(greeting))) {
        child->has_died_early = may_continue(child);
        return PREVIEW_INTERRUPTED;
    }
    if (greeting.error != 0) {
        greeting.step[sizeof(greeting.step) - 1] = '\0';
        return fail_start(greeting.step, greeting.error);
    }
    if (!send_all(child, &request, sizeof(request)) || !send_all(child, source.data, source.size) ||
        !receive_all(child, &size, sizeof(size))) {
        return PREVIEW_INTERRUPTED;
    }
    if (size == 0 ||
        size > (child->job == CHILD_IMAGE ? PREVIEW_BYTES_MAX : LINK_RESPONSE_BYTES_MAX)) {
        return PREVIEW_IMPOSSIBLE;
    }
    image->max_bytes = size;
    if (buf_extend(image, size) == NULL || !receive_all(child, image->data, size)) {
        return PREVIEW_INTERRUPTED;
    }
    const bool is_valid = child->job == CHILD_PAGE ? size == sizeof(struct card)
                                                   : format_is_preview(buf_bytes(image), side);
    return is_valid ? PREVIEW_MADE : PREVIEW_IMPOSSIBLE;
}

/* Returns the child's CPU time. */
static uint64_t stop(const struct child *child)
{
    struct timespec used = {0};
    clockid_t clock;
    /* The daemon ignores SIGCHLD, so the id of a child that has ended may be another process's. */
    if (waitpid(child->pid, NULL, WNOHANG) == 0) {
        if (clock_getcpuclockid(child->pid, &clock) == 0) {
            (void)clock_gettime(clock, &used);
        }
        (void)kill(child->pid, SIGKILL);
        while (waitpid(child->pid, NULL, 0) < 0 && errno == EINTR) {
        }
    }
    close(child->fd);
    return (uint64_t)used.tv_sec * NS_PER_S + (uint64_t)used.tv_nsec;
}

static struct preview run(struct child *child, struct bytes source, uint32_t side)
{
    struct preview preview = {0};
    child->deadline_ns = clock_monotonic_ns(clock_system()) + child->limit->timeout_ns;
    int error = start(child);
    if (error != 0) {
        preview.outcome = fail_start("executing /proc/self/exe", error);
        return preview;
    }
    preview.outcome = exchange(child, source, side, &preview.image);
    preview.cpu_ns = stop(child);
    if (preview.outcome == PREVIEW_INTERRUPTED && is_late(child)) {
        preview.outcome = PREVIEW_TIMED_OUT;
    }
    if (preview.outcome != PREVIEW_MADE) {
        buf_finish(&preview.image);
    }
    return preview;
}

static struct preview make(enum child_job job, struct bytes source, uint32_t side,
                           const struct preview_limit *limit)
{
    struct child child = {.job = job, .limit = limit};
    const struct preview preview = run(&child, source, side);
    if (child.has_died_early) {
        log_warn("previews",
                 "the decoder ended before its sandbox was set up: if raftogram's "
                 "libraries were removed or replaced, restart the node",
                 LOG_STR("event", "preview_start_failed"));
    }
    return preview;
}

struct preview preview_make(struct bytes source, uint32_t side, const struct preview_limit *limit)
{
    return make(CHILD_IMAGE, source, side, limit);
}

struct preview preview_make_thumbnail(struct bytes source, const struct preview_limit *limit)
{
    return make(CHILD_THUMBNAIL, source, THUMBNAIL_SIDE, limit);
}

enum preview_outcome preview_read_page(struct bytes html, const char *content_type,
                                       const struct preview_limit *limit, struct card *out)
{
    SCOPED(buf) input = {};
    buf_append(&input, content_type, strlen(content_type) + 1);
    buf_append(&input, html.data, html.size);
    if (buf_failed(&input)) {
        return PREVIEW_INTERRUPTED;
    }
    struct preview preview = make(CHILD_PAGE, buf_bytes(&input), 0, limit);
    if (preview.outcome != PREVIEW_MADE) {
        return preview.outcome;
    }
    const struct card *sent = (const void *)preview.image.data;
#define TAKE(field)                               \
    card_set_text(out->field, sizeof(out->field), \
                  (struct bytes){sent->field, strnlen(sent->field, sizeof(sent->field))})
    TAKE(title);
    TAKE(description);
    TAKE(site_name);
    TAKE(image_url);
    TAKE(base_url);
#undef TAKE
    buf_finish(&preview.image);
    return out->title[0] != '\0' ? PREVIEW_MADE : PREVIEW_IMPOSSIBLE;
}

bool preview_probe(const struct preview_limit *limit)
{
    /* One death may be chance. */
    for (int i = 0; i < PROBES_MAX; i++) {
        struct child child = {.limit = limit};
        struct preview preview = run(&child, (struct bytes){0}, PREVIEW_SIDE_MAX);
        buf_finish(&preview.image);
        if (!child.has_died_early) {
            return preview.outcome != PREVIEW_NO_SANDBOX;
        }
    }
    log_no_sandbox("starting the decoder",
                   "it ends at once: a system call filter kills it, or it needs LD_LIBRARY_PATH");
    return false;
}
