/* The node against a child that hangs or lies. That child is this program, which enters the real
 * sandbox, and then sends its input back as its response. */
#include "base/clock.h"
#include "previews/preview_internal.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define BYTES(text) ((struct bytes){text, sizeof(text) - 1})
#define PNG_OF_WIDTH(width) BYTES("\x18\0\0\0\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0" width "\0\0\0\1")
#define PATIENT_NS (60 * NS_PER_S)

static _Noreturn void echo(void)
{
    const struct child_greeting greeting = {
        .error = sandbox_enter(CHILD_CPU_S, CHILD_MEMORY_BYTES) != NULL};
    struct child_request request;
    char byte;
    require(write(STDOUT_FILENO, &greeting, sizeof(greeting)) > 0);
    require(read(STDIN_FILENO, &request, sizeof(request)) > 0);
    while (read(STDIN_FILENO, &byte, 1) > 0 && write(STDOUT_FILENO, &byte, 1) > 0) {
    }
    _exit(0);
}

static bool never(void *context)
{
    return false;
}

static enum preview_outcome outcome_of(struct bytes response, uint64_t timeout_ns)
{
    struct preview preview =
        preview_make(response, 400, &(struct preview_limit){timeout_ns, never, NULL});
    assert_int_equal(preview.image.size > 0, preview.outcome == PREVIEW_MADE);
    buf_finish(&preview.image);
    assert_true(waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD);
    return preview.outcome;
}

static void test_child_is_killed_at_its_deadline(void **state)
{
    assert_int_equal(outcome_of(BYTES(""), NS_PER_S / 4), PREVIEW_TIMED_OUT);
    assert_int_equal(outcome_of(BYTES("\x18\0\0\0\x89PNG"), NS_PER_S / 4), PREVIEW_TIMED_OUT);
}

static void test_only_an_image_within_the_side_is_accepted(void **state)
{
    const struct bytes lies[] = {
        PNG_OF_WIDTH("\x01\x91"),
        BYTES("\xff\xff\xff\xff"),
        BYTES("\x0d\0\0\0<html></html>"),
        BYTES("\x0c\0\0\0\xff\xd8\xff\xe0\xff\xff......"),
    };
    assert_int_equal(outcome_of(PNG_OF_WIDTH("\x01\x90"), PATIENT_NS), PREVIEW_MADE);
    for (size_t i = 0; i < sizeof(lies) / sizeof(lies[0]); i++) {
        assert_int_equal(outcome_of(lies[i], PATIENT_NS), PREVIEW_IMPOSSIBLE);
    }
}

int main(int argc, char **argv)
{
    if (argc > 1) {
        echo();
    }
    preview_main(argc, argv);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_child_is_killed_at_its_deadline),
        cmocka_unit_test(test_only_an_image_within_the_side_is_accepted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
