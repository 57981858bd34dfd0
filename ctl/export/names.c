/* See "Naming Files, Paths, and Namespaces" in the documentation of Windows. */
#include "export/names.h"

#include "base/utf8.h"

#include <stdlib.h>
#include <strings.h>
#include <utf8proc.h>

#define EXTENSION_BYTES_MAX 16

static bool is_allowed(utf8proc_int32_t point)
{
    switch (utf8proc_category(point)) {
    case UTF8PROC_CATEGORY_CC:
    case UTF8PROC_CATEGORY_CF: /* bidirectional controls could disguise an extension */
    case UTF8PROC_CATEGORY_CN: /* APFS refuses unassigned code points */
    case UTF8PROC_CATEGORY_CO:
    case UTF8PROC_CATEGORY_ZL:
    case UTF8PROC_CATEGORY_ZP:
        return false;
    default:
        return point >= 0x80 || strchr("<>:\"/\\|?*", point) == NULL;
    }
}

static void append_allowed(struct bytes text, struct buf *out)
{
    const uint8_t *data = text.data;
    for (size_t at = 0; at < text.size;) {
        utf8proc_int32_t point;
        const utf8proc_ssize_t size =
            utf8proc_iterate(data + at, (utf8proc_ssize_t)(text.size - at), &point);
        if (size > 0 && is_allowed(point)) {
            buf_append(out, data + at, (size_t)size);
        } else {
            buf_append_byte(out, '_');
        }
        at += size > 0 ? (size_t)size : 1;
    }
}

/* Windows ignores the extension, and spaces before it. */
static bool is_device(const char *name)
{
    static const char *const devices[] = {"con", "prn", "aux", "nul", "conin$", "conout$"};
    size_t size = strcspn(name, ".");
    while (size > 0 && name[size - 1] == ' ') {
        size--;
    }
    for (size_t i = 0; i < sizeof(devices) / sizeof(devices[0]); i++) {
        if (size == strlen(devices[i]) && strncasecmp(name, devices[i], size) == 0) {
            return true;
        }
    }
    const bool has_digit = (size == 4 && name[3] >= '0' && name[3] <= '9') ||
                           (size == 5 && name[3] == '\xc2'); /* a superscript */
    return has_digit && (strncasecmp(name, "com", 3) == 0 || strncasecmp(name, "lpt", 3) == 0);
}

void export_name_append(struct bytes wanted, struct buf *out)
{
    SCOPED(buf) allowed = {}, name = {};
    append_allowed(wanted.size > 0 ? wanted : bytes_of_text("_"), &allowed);
    const char *text = buf_text(&allowed);
    const char *dot = strrchr(text, '.');
    const char *extension = dot != NULL && strlen(dot) <= EXTENSION_BYTES_MAX ? dot : "";
    const struct bytes stem = {text, strlen(text) - strlen(extension)};
    buf_append(&name, text, utf8_fit(stem, EXPORT_NAME_BYTES_MAX - 1 - strlen(extension)));
    buf_append_text(&name, extension);
    if (name.size > 0) {
        uint8_t *last = &name.data[name.size - 1];
        name.data[0] = strchr(". ", name.data[0]) != NULL ? '_' : name.data[0];
        *last = strchr(". ", *last) != NULL ? '_' : *last;
    }
    buf_append_text(out, is_device(buf_text(&name)) ? "_" : "");
    buf_append(out, name.data, name.size);
    out->failed |= buf_failed(&allowed) || buf_failed(&name);
}

void export_name_claim(json_t *taken, struct bytes wanted, const char *key, struct buf *out)
{
    buf_reset(out);
    export_name_append(wanted, out);
    for (bool is_taken = true; is_taken && !buf_failed(out);) {
        char *folded = (char *)utf8proc_NFKC_Casefold((const uint8_t *)buf_text(out));
        is_taken = folded != NULL && json_object_get(taken, folded) != NULL;
        if (is_taken) {
            buf_printf(out, "-%s", key);
        } else {
            out->failed |= json_object_set_new_nocheck(taken, folded, json_true()) != 0;
        }
        free(folded);
    }
}
