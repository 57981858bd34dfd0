/* Tests of gzip.h. */
#include "base/gzip.h"

#include "base/errors.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include <cmocka.h>

static struct bytes packed_zeros(uint8_t *room, size_t room_size, size_t size)
{
    void *zeros = calloc(1, size);
    uLongf packed = room_size;
    assert_int_equal(compress(room, &packed, zeros, size), Z_OK);
    free(zeros);
    return (struct bytes){room, packed};
}

static void test_a_small_message_unpacks_within_the_limit_only(void **state)
{
    uint8_t room[65536];
    struct bytes packed = packed_zeros(room, sizeof(room), 1 << 20);
    struct buf out;
    buf_init(&out, 1 << 20);
    assert_int_equal(gzip_inflate(packed, &out), 0);
    assert_int_equal(out.size, 1 << 20);
    buf_finish(&out);
    buf_init(&out, (1 << 20) - 1);
    assert_int_equal(gzip_inflate(packed, &out), ERR_FULL);
    buf_finish(&out);
}

static void test_what_is_cut_off_or_no_deflate_is_corrupt(void **state)
{
    uint8_t room[65536];
    struct bytes packed = packed_zeros(room, sizeof(room), 1000);
    for (size_t size = 1; size < packed.size; size++) {
        struct buf out;
        buf_init(&out, 1 << 20);
        assert_int_equal(gzip_inflate((struct bytes){packed.data, size}, &out), ERR_CORRUPT);
        buf_finish(&out);
    }
    struct buf out;
    buf_init(&out, 1 << 20);
    assert_int_equal(gzip_inflate(bytes_of_text("plain"), &out), ERR_CORRUPT);
    buf_finish(&out);
}

static void test_what_was_compressed_unpacks(void **state)
{
    char text[100000];
    static const size_t sizes[] = {0, 1, 1000, sizeof(text)};
    for (size_t i = 0; i < sizeof(text); i++) {
        text[i] = (char)('a' + (i * i / 7) % 26);
    }
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct buf packed = {0};
        struct buf plain = {0};
        buf_append_text(&packed, "before");
        gzip_deflate((struct bytes){text, sizes[i]}, &packed);
        assert_false(buf_failed(&packed));
        assert_int_equal(packed.data[6], 0x1f); /* gzip's own format, not zlib's */
        assert_int_equal(gzip_inflate((struct bytes){packed.data + 6, packed.size - 6}, &plain), 0);
        assert_int_equal(plain.size, sizes[i]);
        if (sizes[i] > 0) {
            assert_memory_equal(plain.data, text, sizes[i]);
        }
        buf_finish(&packed);
        buf_finish(&plain);
    }
}

static void test_every_member_is_unpacked(void **state)
{
    struct buf packed = {0};
    struct buf plain = {0};
    gzip_deflate(bytes_of_text("one "), &packed);
    size_t first_size = packed.size;
    gzip_deflate(bytes_of_text("two"), &packed);
    for (size_t size = first_size + 1; size < packed.size; size++) {
        assert_int_equal(gzip_inflate((struct bytes){packed.data, size}, &plain), ERR_CORRUPT);
        buf_finish(&plain);
    }
    buf_append_byte(&packed, 0); /* padding */
    assert_int_equal(gzip_inflate(buf_bytes(&packed), &plain), 0);
    assert_string_equal(buf_text(&plain), "one two");
    buf_finish(&packed);
    buf_finish(&plain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_small_message_unpacks_within_the_limit_only),
        cmocka_unit_test(test_what_is_cut_off_or_no_deflate_is_corrupt),
        cmocka_unit_test(test_what_was_compressed_unpacks),
        cmocka_unit_test(test_every_member_is_unpacked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
