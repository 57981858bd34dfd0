/* Confines the child. It uses prctl() and prlimit(), because the shipped units forbid the system
 * calls seccomp and setrlimit. */
#include "previews/preview_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#define ARCHITECTURE 0
#endif

/* A sanitizer reserves terabytes of addresses. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define IS_SANITIZED
#endif
#endif

#define NICENESS 5

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define RETURN(action) BPF_STMT(BPF_RET | BPF_K, (action))
#define ALLOW(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (call), 0, 1), RETURN(SECCOMP_RET_ALLOW)

void sandbox_give_up(void)
{
    uint32_t size = 0;
    /* As after a preview, it waits to be killed. Input that is left must not block the node. */
    if (write(STDOUT_FILENO, &size, sizeof(size)) > 0) {
        char rest[4096];
        while (read(STDIN_FILENO, rest, sizeof(rest)) > 0) {
        }
    }
    _exit(0);
}

void *sandbox_allocate(size_t count, size_t size)
{
    void *memory = calloc(count, size);
    require(memory != NULL);
    return memory;
}

static void on_fatal_signal(int number)
{
    sandbox_give_up();
}

/* The image causes these, and would again. A child that ends in silence was killed by others. */
static void catch_fatal_signals(void)
{
    static const int numbers[] = {SIGXCPU, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP};
    const struct sigaction action = {.sa_handler = on_fatal_signal};
    sigset_t none;
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        (void)sigaction(numbers[i], &action, NULL);
    }
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

static void yield_to_node(void)
{
    (void)setpriority(PRIO_PROCESS, 0, NICENESS);
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd >= 0) {
        ssize_t ignored = write(fd, "1000", 4);
        (void)ignored;
        close(fd);
    }
}

static bool lower_limit(int resource, rlim_t soft, rlim_t hard)
{
    struct rlimit limit;
    if (prlimit(0, resource, NULL, &limit) != 0) {
        return false;
    }
    limit.rlim_max = hard < limit.rlim_max ? hard : limit.rlim_max;
    limit.rlim_cur = soft < limit.rlim_max ? soft : limit.rlim_max;
    return prlimit(0, resource, &limit, NULL) == 0;
}

static bool lower_limits(unsigned cpu_s, unsigned memory_bytes)
{
#ifndef IS_SANITIZED
    if (!lower_limit(RLIMIT_AS, memory_bytes, memory_bytes)) {
        return false;
    }
#endif
    return lower_limit(RLIMIT_CPU, cpu_s, cpu_s + 1) && lower_limit(RLIMIT_CORE, 0, 0) &&
           lower_limit(RLIMIT_NOFILE, 0, 0);
}

static bool install_filter(void)
{
    struct sock_filter rules[] = {
        LOAD(arch),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0),
        RETURN(SECCOMP_RET_KILL_PROCESS),
        LOAD(nr),
        ALLOW(SYS_read),
        ALLOW(SYS_write),
        ALLOW(SYS_brk),
        ALLOW(SYS_munmap),
        ALLOW(SYS_mremap),
        ALLOW(SYS_exit_group),
#ifdef IS_SANITIZED
        ALLOW(SYS_madvise),
        ALLOW(SYS_sigaltstack),
        ALLOW(SYS_rt_sigprocmask),
        ALLOW(SYS_rt_sigreturn),
        ALLOW(SYS_clock_gettime),
        ALLOW(SYS_futex),
#endif
        /* Nothing executable, and no shared memory, which could outlast its addresses. */
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_mmap, 0, 5),
        LOAD(args[2]),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, PROT_EXEC, 3, 0),
        LOAD(args[3]),
        BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, MAP_SHARED, 1, 0),
        RETURN(SECCOMP_RET_ALLOW),
        RETURN(SECCOMP_RET_ERRNO | EPERM),
    };
    const struct sock_fprog program = {sizeof(rules) / sizeof(rules[0]), rules};
    errno = ENOSYS;
    return ARCHITECTURE != 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0;
}

static bool is_denied(int result)
{
    return result < 0 && errno == EPERM;
}

const char *sandbox_enter(unsigned cpu_s, unsigned memory_bytes)
{
    catch_fatal_signals();
    yield_to_node();
    closefrom(STDERR_FILENO); /* what constructors have opened */
    (void)prctl(PR_SET_NAME, "preview");
    /* If the node has died already, the greeting cannot be sent. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || prctl(PR_SET_DUMPABLE, 0) != 0 ||
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) {
        return "prctl";
    }
    if (!lower_limits(cpu_s, memory_bytes)) {
        return "prlimit";
    }
    if (!install_filter()) {
        return "seccomp";
    }
    /* An emulator may accept a filter and ignore it. */
    if (!is_denied(open("/proc/self/exe", O_RDONLY | O_CLOEXEC)) ||
        !is_denied(socket(AF_UNIX, SOCK_STREAM, 0))) {
        errno = ENOTSUP;
        return "checking the seccomp filter";
    }
    return NULL;
}
