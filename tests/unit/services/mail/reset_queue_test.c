/* The bounds of the queue of requested resets, and its end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "base/errors.h"
#include "services/mail/reset_queue.h"

#include <cmocka.h>
#include <semaphore.h>

static struct reset_queue queue;
static sem_t has_begun;
static sem_t may_go_on;
static size_t run_count;

/* Holds the thread in the first request. */
static void run(struct reset_hold *hold)
{
    if (run_count++ == 0) {
        sem_post(&has_begun);
        sem_wait(&may_go_on);
    }
}

static int push(uint32_t owner)
{
    static struct reset_hold holds[RESET_QUEUE_MAX + 2];
    static size_t count;
    holds[count] = (struct reset_hold){.owner = owner, .release = run};
    const int rc = reset_queue_push(&queue, &holds[count]);
    count += rc == 0;
    return rc;
}

static uint32_t owner_of(uint32_t number)
{
    return number << 16 | number;
}

static size_t fill(uint32_t owner)
{
    size_t count = 0;
    while (push(owner) == 0) {
        count++;
    }
    assert_int_equal(push(owner), ERR_FULL);
    return count;
}

static void test_owners_have_shares_and_a_stop_loses_nothing(void **state)
{
    sem_init(&has_begun, 0, 0);
    sem_init(&may_go_on, 0, 0);
    reset_queue_init(&queue);
    assert_int_equal(push(owner_of(1)), 0);
    sem_wait(&has_begun);
    assert_int_equal(fill(owner_of(1)), RESET_QUEUE_SHARE_MAX);
    assert_int_equal(fill(owner_of(2)), RESET_QUEUE_SHARE_MAX);
    const size_t count = (size_t)2 * RESET_QUEUE_SHARE_MAX + fill(0);
    assert_int_equal(count, RESET_QUEUE_MAX);
    sem_post(&may_go_on);
    reset_queue_stop(&queue);
    reset_queue_stop(&queue);
    assert_int_equal(run_count, 1 + count);
    assert_int_equal(push(owner_of(1)), ERR_CLOSED);
    reset_queue_finish(&queue);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_owners_have_shares_and_a_stop_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
