/* Finds the orientation in the first directory of Exif data. */
#include "previews/preview_internal.h"

#define ENTRY_BYTES 12
#define TAG_ORIENTATION 0x0112
#define TYPE_LONG 4

/* Returns 0 outside the data. */
static uint32_t number_at(struct bytes tiff, size_t at, size_t size)
{
    const uint8_t *data = tiff.data;
    uint32_t value = 0;
    for (size_t i = 0; i < size && at + size <= tiff.size; i++) {
        value = value << 8 | data[at + (data[0] == 'M' ? i : size - 1 - i)];
    }
    return value;
}

unsigned exif_orientation(struct bytes exif)
{
    if (exif.size >= 6 && memcmp(exif.data, "Exif", 4) == 0) {
        exif = (struct bytes){(const uint8_t *)exif.data + 6, exif.size - 6};
    }
    if (number_at(exif, 2, 2) != 42) {
        return 0;
    }
    size_t directory = number_at(exif, 4, 4);
    size_t count = number_at(exif, directory, 2);
    for (size_t i = 0; i < count; i++) {
        size_t entry = directory + 2 + i * ENTRY_BYTES;
        if (number_at(exif, entry, 2) == TAG_ORIENTATION) {
            return number_at(exif, entry + 8, number_at(exif, entry + 2, 2) == TYPE_LONG ? 4 : 2);
        }
    }
    return 0;
}
