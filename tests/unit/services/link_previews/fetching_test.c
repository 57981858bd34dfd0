/* Which links are read how, and who may have a preview when. Nothing is connected to. */
#include "base/clock.h"
#include "fetch/link.h"
#include "services/link_previews/admission.h"
#include "services/link_previews/detour.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct link link_of(const char *text, const struct link *base)
{
    struct link link;
    assert_null(link_parse(text, base, &link));
    return link;
}

static void test_links_are_read_as_browsers_do(void **state)
{
    static const char *const cases[][2] = {
        {"HTTP://Bücher.example/ü b?q=é#x", "http://xn--bcher-kva.example/%C3%BC%20b?q=%C3%A9"},
        {"c.png", "https://a.example/dir/c.png"},
        {"../c.png", "https://a.example/c.png"},
        {"/c.png?a=b", "https://a.example/c.png?a=b"},
        {"//b.example/c.png", "https://b.example/c.png"},
    };
    const struct link base = link_of("https://a.example/dir/page?x=/y", NULL);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct link link = link_of(cases[i][0], &base);
        if (strcasecmp(link.url, cases[i][1]) != 0) {
            fail_msg("%s became %s", cases[i][0], link.url);
        }
    }
}

static void test_only_a_new_obstacle_is_a_detour(void **state)
{
    static const struct {
        const char *asked;
        const char *location;
        bool is_detour;
    } cases[] = {
        {"https://a.example/x", "https://consent.a.example/m", true},
        {"https://a.example/x", "/users/sign_in", true},
        {"https://a.example/x", "/Login.aspx?a=b", true},
        {"https://a.example/x", "/inloggen?a=b&next=%2Fx", true},
        {"https://a.example/x", "/", true},
        {"https://a.example/x", "https://b.example/", false},
        {"http://a.example/", "https://a.example/", false},
        {"https://a.example/index.html", "/", false},
        {"https://a.example/x", "/why-login-is-hard?q=login", false},
        {"http://a.example/docs/login", "https://a.example/docs/login/", false},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct link asked = link_of(cases[i].asked, NULL);
        const struct link reached = link_of(cases[i].location, &asked);
        if (link_is_detour(&asked, &reached) != cases[i].is_detour) {
            fail_msg("%s to %s", cases[i].asked, cases[i].location);
        }
    }
}

/* Returns "OK" or the reason. The slot stays taken if `is_held`. */
static const char *ask(struct preview_admission *admission, uint32_t person, uint32_t host,
                       uint64_t now_s, bool is_held)
{
    struct dispatch_status status = {};
    struct preview_slot *slot = preview_admit(admission, person, host, now_s * NS_PER_S, &status);
    if (slot != NULL && !is_held) {
        preview_leave(admission, slot);
    }
    return slot != NULL ? "OK" : status.reason;
}

static void test_a_rate_is_a_person_s_own_and_refills(void **state)
{
    SCOPED(preview_admission) admission = {};
    preview_admission_init(&admission);
    for (int i = 0; i < PREVIEWS_PER_MINUTE; i++) {
        assert_string_equal(ask(&admission, 1, 1, 100, false), "OK");
    }
    assert_string_equal(ask(&admission, 1, 2, 100, false), "RATE_LIMITED");
    assert_string_equal(ask(&admission, 2, 1, 100, false), "OK");
    assert_string_equal(ask(&admission, 1, 1, 101, false), "OK");
    assert_string_equal(ask(&admission, 1, 1, 101, false), "RATE_LIMITED");
}

static void test_no_site_takes_all_slots(void **state)
{
    SCOPED(preview_admission) admission = {};
    preview_admission_init(&admission);
    for (uint32_t person = 0; person < PREVIEWS_MAX; person++) {
        const uint32_t host = person / PREVIEWS_PER_HOST_MAX;
        if (host > 0) {
            assert_string_equal(ask(&admission, person, 0, 100, true), "OVERLOADED");
        }
        assert_string_equal(ask(&admission, person, host, 100, true), "OK");
    }
    assert_string_equal(ask(&admission, 99, 99, 100, true), "OVERLOADED");
}

static void test_a_person_has_one_decoder(void **state)
{
    SCOPED(preview_admission) admission = {};
    preview_admission_init(&admission);
    struct dispatch_status status = {};
    struct preview_slot *first = preview_admit(&admission, 1, 1, 1, &status);
    struct preview_slot *second = preview_admit(&admission, 1, 1, 1, &status);
    assert_true(preview_begin_decoding(&admission, first, 0));
    assert_false(preview_begin_decoding(&admission, second, 0));
    for (uint32_t count = 2; count <= PREVIEW_DECODERS_MAX + 1; count++) {
        struct preview_slot *other = preview_admit(&admission, count, 1, 1, &status);
        assert_int_equal(preview_begin_decoding(&admission, other, 0),
                         count <= PREVIEW_DECODERS_MAX);
    }
    preview_end_decoding(&admission, first);
    assert_true(preview_begin_decoding(&admission, second, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_links_are_read_as_browsers_do),
        cmocka_unit_test(test_only_a_new_obstacle_is_a_detour),
        cmocka_unit_test(test_a_rate_is_a_person_s_own_and_refills),
        cmocka_unit_test(test_no_site_takes_all_slots),
        cmocka_unit_test(test_a_person_has_one_decoder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
