/* What a new thread inherits from the one that starts it. */
#include "base/thread.h"

#include "base/check.h"
#include "base/clock.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#define NICENESS_MAX 19
#define LOWERED_COUNT 8

struct traits {
    char name[THREAD_NAME_BYTES_MAX + 1];
    int niceness;
    sigset_t blocked;
};

/* Held until the thread has been given its name. */
static pthread_mutex_t naming = PTHREAD_MUTEX_INITIALIZER;

static void *read_traits(void *context)
{
    struct traits *traits = context;
    traits->niceness = getpriority(PRIO_PROCESS, (id_t)gettid());
    pthread_sigmask(SIG_BLOCK, NULL, &traits->blocked);
    return NULL;
}

static void *read_name(void *context)
{
    struct traits *traits = context;
    pthread_mutex_lock(&naming);
    pthread_getname_np(pthread_self(), traits->name, sizeof(traits->name));
    pthread_mutex_unlock(&naming);
    return NULL;
}

struct family {
    pthread_t parent;
    struct traits plain;
    struct traits masked;
};

static void *start_children_at_low_priority(void *context)
{
    struct family *family = context;
    pthread_t plain;
    pthread_t masked;
    thread_lower_priority(NICENESS_MAX);
    CHECK(thread_start(&plain, NULL, read_traits, &family->plain) == 0);
    CHECK(thread_start_masked(&masked, NULL, read_traits, &family->masked) == 0);
    pthread_join(plain, NULL);
    pthread_join(masked, NULL);
    return NULL;
}

static void test_a_thread_has_its_name(void **state)
{
    struct traits traits;
    pthread_t thread;
    pthread_mutex_lock(&naming);
    assert_int_equal(thread_start_masked(&thread, "login", read_name, &traits), 0);
    pthread_mutex_unlock(&naming);
    pthread_join(thread, NULL);
    assert_string_equal(traits.name, "login");
}

static void test_a_masked_thread_inherits_neither_a_low_priority_nor_the_mask(void **state)
{
    struct traits own;
    struct family families[LOWERED_COUNT];
    read_traits(&own);
    for (struct family *family = families; family < families + LOWERED_COUNT; family++) {
        assert_int_equal(
            thread_start(&family->parent, NULL, start_children_at_low_priority, family), 0);
    }
    for (struct family *family = families; family < families + LOWERED_COUNT; family++) {
        pthread_join(family->parent, NULL);
        assert_int_equal(family->plain.niceness, NICENESS_MAX);
        assert_int_equal(sigismember(&family->plain.blocked, SIGTERM),
                         sigismember(&own.blocked, SIGTERM));
        assert_int_equal(family->masked.niceness, own.niceness);
        assert_true(sigismember(&family->masked.blocked, SIGTERM));
        assert_false(sigismember(&family->masked.blocked, SIGBUS));
    }
}

/* 0 before Linux 6.12. */
static void *read_slice(void *out_ns)
{
    struct {
        uint32_t before[6];
        uint64_t runtime_ns, after[2];
    } attributes = {0};
    (void)syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0);
    *(uint64_t *)out_ns = attributes.runtime_ns;
    return NULL;
}

static void *read_slices_at_low_priority(void *context)
{
    uint64_t *slices_ns = context;
    pthread_t masked;
    thread_lower_priority(NICENESS_MAX);
    read_slice(&slices_ns[0]);
    CHECK(thread_start_masked(&masked, NULL, read_slice, &slices_ns[1]) == 0);
    pthread_join(masked, NULL);
    return NULL;
}

static void test_only_a_thread_of_low_priority_has_a_long_time_slice(void **state)
{
    uint64_t usual_ns;
    uint64_t slices_ns[2];
    pthread_t lowered;
    read_slice(&usual_ns);
    if (usual_ns == 0) {
        skip();
    }
    assert_int_equal(thread_start(&lowered, NULL, read_slices_at_low_priority, slices_ns), 0);
    pthread_join(lowered, NULL);
    assert_int_equal(slices_ns[0], 20 * NS_PER_MS);
    assert_int_equal(slices_ns[1], usual_ns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_thread_has_its_name),
        cmocka_unit_test(test_a_masked_thread_inherits_neither_a_low_priority_nor_the_mask),
        cmocka_unit_test(test_only_a_thread_of_low_priority_has_a_long_time_slice),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
