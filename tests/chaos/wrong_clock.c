/* A wall clock that a test can set: preloaded into the daemon (LD_PRELOAD), it adds the int64_t
 * milliseconds in the file RAFTOGRAM_CLOCK_ERROR to CLOCK_REALTIME. The file may change at any
 * time.
 *
 * Only the program itself sees the error. Libraries hand absolute deadlines to the kernel, whose
 * clock stays right, so they would wait for years. */
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static const volatile int64_t *error_ms;
static uintptr_t program_begin;
static uintptr_t program_end;

/* The first object is the program. */
static int find_program(struct dl_phdr_info *info, size_t size, void *context)
{
    for (int i = 0; i < info->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &info->dlpi_phdr[i];
        if (segment->p_type == PT_LOAD && (segment->p_flags & PF_X) != 0) {
            program_begin = info->dlpi_addr + segment->p_vaddr;
            program_end = program_begin + segment->p_memsz;
        }
    }
    return 1;
}

__attribute__((constructor)) static void begin(void)
{
    const char *path = getenv("RAFTOGRAM_CLOCK_ERROR");
    int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *map = fd >= 0 ? mmap(NULL, sizeof(*error_ms), PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
    if (map == MAP_FAILED) {
        abort();
    }
    close(fd);
    error_ms = map;
    dl_iterate_phdr(find_program, NULL);
}

int clock_gettime(clockid_t id, struct timespec *out)
{
    if (real_clock_gettime == NULL) { /* other libraries' constructors may run before ours */
        *(void **)&real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    }
    int rc = real_clock_gettime(id, out);
    uintptr_t caller = (uintptr_t)__builtin_return_address(0);
    if (rc == 0 && id == CLOCK_REALTIME && caller >= program_begin && caller < program_end) {
        int64_t ms = (int64_t)out->tv_sec * 1000 + out->tv_nsec / 1000000 + *error_ms;
        *out = (struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
    }
    return rc;
}
