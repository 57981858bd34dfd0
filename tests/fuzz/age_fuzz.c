/* The input as an age file, as a key file, and with 8 bytes as damage to a new file. The seeds
 * are encrypted for the example key of age's specification. */
#include "backups/age.h"
#include "base/check.h"
#include "base/errors.h"

#define KEY "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* No mutation makes a valid chunk, so files with several chunks are made here. */
static void damage_own_file(const struct age_identity *identity, const uint8_t choices[8])
{
    static const uint8_t zeros[3u << 16];
    const struct bytes plain = {zeros, load_u32(choices) % sizeof(zeros)};
    struct buf file = {0};
    struct buf opened = {0};
    CHECK(age_encrypt(identity, plain, &file) == 0);
    CHECK(age_decrypt(identity, buf_bytes(&file), &opened) == 0);
    CHECK(bytes_equal(buf_bytes(&opened), plain));
    const size_t place = (load_u32(choices + 4) >> 8) % file.size;
    file.data[place] ^= choices[4];
    buf_cut(&file, choices[4] == 0 ? place : file.size);
    CHECK(age_decrypt(identity, buf_bytes(&file), &opened) == ERR_CORRUPT);
    buf_finish(&file);
    buf_finish(&opened);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes input = {data, size};
    char error[256] = "";
    struct age_identity identity;
    int rc = age_parse_identity("key", input, &identity, error, sizeof(error));
    CHECK(rc == (error[0] == '\0' ? 0 : ERR_INVALID));

    CHECK(age_parse_identity("key", bytes_of_text(KEY), &identity, error, sizeof(error)) == 0);
    struct buf opened = {0};
    rc = age_decrypt(&identity, input, &opened);
    CHECK(rc == 0 || rc == ERR_CORRUPT);
    CHECK(rc == 0 ? opened.size < size : opened.size == 0);
    buf_finish(&opened);
    if (size == 8) {
        damage_own_file(&identity, data);
    }
    return 0;
}
