/* The cost of the visible text. tests/integration/push/visible_text.test.mjs checks the text. */
#include "markup/plain.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

static bool append_no_mention(void *context, struct bytes id, struct buf *out)
{
    (void)context;
    (void)id;
    (void)out;
    return false;
}

/* Returns the least CPU time of three runs, for a text of the largest size. */
static clock_t cost_of(const char *head, const char *unit)
{
    const struct plain_options options = {600, append_no_mention, NULL, NULL};
    struct buf text = {0};
    buf_append_text(&text, head);
    while (text.size + strlen(unit) < PLAIN_SOURCE_BYTES_MAX) {
        buf_append_text(&text, unit);
    }
    buf_append_text(&text, "x"); /* ends a quotation before the text ends */
    clock_t least = 0;
    for (int run = 0; run < 3; run++) {
        struct buf plain = {0};
        const clock_t begin = clock();
        plain_append(buf_bytes(&text), &options, &plain);
        const clock_t cost = clock() - begin;
        least = run == 0 || cost < least ? cost : least;
        assert_true(plain.size > 0);
        buf_finish(&plain);
    }
    buf_finish(&text);
    return least;
}

static void test_no_text_costs_much_more_than_words(void **state)
{
    (void)state;
    /* The clock may count in ticks. */
    const clock_t limit = 20 * cost_of("", "word ") + CLOCKS_PER_SEC / 50;
    assert_in_range(cost_of("", "[a](http://a(。"), 0, limit);
    assert_in_range(cost_of("> a```\n", "> ~~~ ``` ```\n"), 0, limit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_text_costs_much_more_than_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
