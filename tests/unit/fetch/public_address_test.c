/* The classification of addresses. Nothing is connected to. */
#include "fetch/public_address.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

/* Both ends of each range. */
static const char *const inner[] = {
    "0.0.0.0",         "0.255.255.255", "10.0.0.0",        "10.255.255.255",  "100.64.0.0",
    "100.127.255.255", "127.0.0.0",     "127.255.255.255", "168.63.129.16",   "169.254.0.0",
    "169.254.255.255", "172.16.0.0",    "172.31.255.255",  "192.0.0.0",       "192.0.0.255",
    "192.0.2.0",       "192.0.2.255",   "192.88.99.0",     "192.88.99.255",   "192.168.0.0",
    "192.168.255.255", "198.18.0.0",    "198.19.255.255",  "198.51.100.0",    "198.51.100.255",
    "203.0.113.0",     "203.0.113.255", "224.0.0.0",       "255.255.255.255",
};
/* Their neighbours. */
static const char *const outer[] = {
    "1.0.0.0",         "9.255.255.255",   "11.0.0.0",       "100.63.255.255",  "100.128.0.0",
    "126.255.255.255", "128.0.0.0",       "168.63.129.17",  "169.253.255.255", "169.255.0.0",
    "172.15.255.255",  "172.32.0.0",      "192.0.1.0",      "192.0.3.0",       "192.88.100.0",
    "192.167.255.255", "192.169.0.0",     "198.17.255.255", "198.20.0.0",      "198.51.101.0",
    "203.0.114.0",     "223.255.255.255",
};

static void expect(const char *text, bool is_public)
{
    struct sockaddr_in four = {.sin_family = AF_INET};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    const void *address = &four;
    if (inet_pton(AF_INET, text, &four.sin_addr) != 1) {
        assert_int_equal(inet_pton(AF_INET6, text, &six.sin6_addr), 1);
        address = &six;
    }
    if (address_is_public(address) != is_public) {
        fail_msg("%s must %sbe public", text, is_public ? "" : "not ");
    }
}

static void expect_between(const char *before, uint32_t ipv4, const char *after, bool is_public)
{
    char text[INET6_ADDRSTRLEN];
    (void)snprintf(text, sizeof(text), "%s%x:%x%s", before, ipv4 >> 16, ipv4 & 0xffff, after);
    expect(text, is_public);
}

static void expect_in_every_form(const char *text, bool is_public)
{
    const uint32_t ipv4 = ntohl(inet_addr(text));
    expect(text, is_public);
    expect_between("::ffff:", ipv4, "", is_public);
    expect_between("64:ff9b::", ipv4, "", is_public);
    expect_between("2002:", ipv4, "::1", is_public);
    expect_between("2a00::5efe:", ipv4, "", is_public);
    expect_between("2a00::200:5efe:", ipv4, "", is_public);
    /* No web site has these: compatible, translated, local NAT64, and Teredo's server and client.
     */
    expect_between("::", ipv4, "", false);
    expect_between("::ffff:0:", ipv4, "", false);
    expect_between("64:ff9b:1::", ipv4, "", false);
    expect_between("2001:0:", ipv4, "::1", false);
    expect_between("2001:0:100:1::", ~ipv4, "", false);
}

static void test_ipv4_is_judged_alike_inside_ipv6(void **state)
{
    for (size_t i = 0; i < sizeof(inner) / sizeof(inner[0]); i++) {
        expect_in_every_form(inner[i], false);
    }
    for (size_t i = 0; i < sizeof(outer) / sizeof(outer[0]); i++) {
        expect_in_every_form(outer[i], true);
    }
}

static void test_only_global_unicast_ipv6_is_public(void **state)
{
    static const char *const others[] = {
        "::",          "::1",        "100::1",  "1fff:ffff::", "2001:1ff:ffff::",
        "2001:db8::1", "3fff:fff::", "4000::",  "fc00::1",     "fdff::1",
        "fe80::1",     "fec0::1",    "ff02::1",
    };
    static const char *const global[] = {"2000::", "2001:200::", "2001:db9::", "2a00::1",
                                         "3fff:1000::"};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        expect(others[i], false);
    }
    for (size_t i = 0; i < sizeof(global) / sizeof(global[0]); i++) {
        expect(global[i], true);
    }
    assert_false(address_is_public(&(struct sockaddr){.sa_family = AF_UNIX}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ipv4_is_judged_alike_inside_ipv6),
        cmocka_unit_test(test_only_global_unicast_ipv6_is_public),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
