/* Any manifest is rejected with a cause, or gives a name and notes that are safe to print. */
#include "base/check.h"
#include "manifest/manifest.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct json_error error;
    json_t *app = manifest_read_app((struct bytes){data, size}, &error);
    if (app == NULL) {
        CHECK(strcmp(error.text, "out of memory") != 0);
        return 0;
    }
    CHECK(json_string_length(json_object_get(app, "displayName")) > 0);
    const json_t *notes = json_object_get(app, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        CHECK(strpbrk(json_string_value(json_array_get(notes, i)), "\x1b\r\n") == NULL);
    }
    json_decref(app);
    return 0;
}
