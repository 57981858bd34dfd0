/* raftogram-age -e|-d KEY_FILE: encrypts or decrypts stdin, as the objects of a backup are. */
#include "backups/age.h"
#include "base/errors.h"
#include "base/text_file.h"
#include "base/write.h"

#include <stdio.h>

int main(int argc, char **argv)
{
    char error[512] = "";
    struct age_identity identity;
    struct buf input = {0};
    struct buf output = {0};
    int rc = argc == 3 ? age_read_identity(argv[2], &identity, error, sizeof(error)) : ERR_INVALID;
    if (rc == 0) {
        rc = text_file_read_bytes(STDIN_FILENO, "stdin", 64u << 20, &input, error, sizeof(error));
    }
    if (rc == 0) {
        rc = strcmp(argv[1], "-d") == 0 ? age_decrypt(&identity, buf_bytes(&input), &output)
                                        : age_encrypt(&identity, buf_bytes(&input), &output);
    }
    if (rc == 0) {
        rc = write_all(STDOUT_FILENO, output.data, output.size);
    } else {
        (void)fprintf(stderr, "%s\n", error[0] != '\0' ? error : error_text(rc));
    }
    buf_finish(&input);
    buf_finish(&output);
    return rc != 0;
}
