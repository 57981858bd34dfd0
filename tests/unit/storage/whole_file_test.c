/* Small files that are read and replaced as a whole. */
#include "storage/whole_file.h"

#include "base/errors.h"
#include "lib/scratch.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

static void test_a_file_is_replaced_and_read_within_its_limits(void **state)
{
    struct fs *fs = fs_posix();
    char dir[256];
    char path[PATH_MAX];
    scratch_make_dir(dir, sizeof(dir), "whole_file");
    snprintf(path, sizeof(path), "%s/a", dir);
    struct buf out = {0};
    assert_int_equal(whole_file_read(fs, path, 1, 3, &out), ERR_NOT_FOUND);

    assert_int_equal(whole_file_replace(fs, dir, "a", bytes_of_text("the first")), 0);
    assert_int_equal(whole_file_replace(fs, dir, "a", bytes_of_text("new")), 0);
    assert_int_equal(whole_file_read(fs, path, 1, 2, &out), ERR_CORRUPT);
    assert_int_equal(whole_file_read(fs, path, 4, 9, &out), ERR_CORRUPT);
    assert_int_equal(whole_file_read(fs, path, 3, 3, &out), 0);
    assert_string_equal(buf_text(&out), "new");
    buf_finish(&out);

    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(dir), 0); /* no temporary file is left */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_file_is_replaced_and_read_within_its_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
