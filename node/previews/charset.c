/* The labels are the common ones of WHATWG's Encoding Standard. As in browsers, most stand for the
 * superset that Windows has. */
#include "previews/charset.h"

#include "base/ascii.h"
#include "base/text_decoder.h"
#include "base/unconst.h"
#include "base/utf8.h"

#include <errno.h>
#include <iconv.h>

#define LABELS_MAX 6
#define CONVERTED_BYTES 4096

static const struct {
    const char *name;
    const char *labels[LABELS_MAX];
} charsets[] = {
    {"windows-1252", {"", "iso-8859-1", "latin1", "us-ascii", "ascii", "cp1252"}},
    {"windows-1250", {"cp1250"}},
    {"windows-1251", {"cp1251"}},
    {"windows-1253", {}},
    {"windows-1254", {"iso-8859-9"}},
    {"windows-1255", {"iso-8859-8-i"}},
    {"windows-1256", {}},
    {"windows-1257", {}},
    {"windows-1258", {}},
    {"windows-874", {"tis-620", "iso-8859-11"}},
    {"iso-8859-2", {"latin2"}},
    {"iso-8859-5", {}},
    {"iso-8859-7", {}},
    {"iso-8859-13", {}},
    {"iso-8859-15", {}},
    {"koi8-r", {}},
    {"koi8-u", {}},
    {"gb18030", {"gbk", "gb2312", "x-gbk"}},
    {"big5-hkscs", {"big5"}},
    {"windows-31j", {"shift_jis", "shift-jis", "sjis", "x-sjis"}},
    {"euc-jp-ms", {"euc-jp", "x-euc-jp"}},
    {"iso-2022-jp", {}},
    {"cp949", {"euc-kr", "ks_c_5601-1987"}},
    {"utf-16le", {}},
    {"utf-16be", {}},
};
#define CHARSET_COUNT (sizeof(charsets) / sizeof(charsets[0]))

static iconv_t converters[CHARSET_COUNT];

void charset_load(void)
{
    for (size_t i = 0; i < CHARSET_COUNT; i++) {
        converters[i] = iconv_open("UTF-8", charsets[i].name);
    }
}

struct bytes charset_of_type(const char *content_type)
{
    const char *at = strcasestr(content_type, "charset");
    if (at == NULL) {
        return (struct bytes){};
    }
    at += strlen("charset");
    at += strspn(at, " \t=\"'");
    return (struct bytes){at, strcspn(at, " \t;,\"'")};
}

/* Returns CHARSET_COUNT for an unknown label. */
static size_t find(struct bytes label)
{
    for (size_t i = 0; i < CHARSET_COUNT; i++) {
        bool is_found = ascii_equal(label, charsets[i].name);
        for (size_t j = 0; j < LABELS_MAX && charsets[i].labels[j] != NULL; j++) {
            is_found |= ascii_equal(label, charsets[i].labels[j]);
        }
        if (is_found) {
            return i;
        }
    }
    return CHARSET_COUNT;
}

/* Other charsets hardly ever look like this, and servers often declare a wrong default. */
static bool has_only_utf8_beyond_ascii(struct bytes page)
{
    /* The page may have been cut within a character. */
    page.size = page.size > 0 ? utf8_fit(page, page.size - 1) : 0;
    return bytes_is_utf8(page) && utf8_count(page) < page.size;
}

static void convert(iconv_t converter, struct bytes page, struct buf *out)
{
    char *from = unconst(page.data);
    (void)iconv(converter, NULL, NULL, NULL, NULL);
    while (page.size > 0) {
        char converted[CONVERTED_BYTES];
        char *to = converted;
        size_t space = sizeof(converted);
        const bool is_invalid =
            iconv(converter, &from, &page.size, &to, &space) == (size_t)-1 && errno != E2BIG;
        buf_append(out, converted, sizeof(converted) - space);
        if (is_invalid && page.size > 0) {
            buf_append_text(out, "\ufffd");
            from++;
            page.size--;
        }
    }
}

bool charset_convert(struct bytes page, struct bytes label, struct buf *out)
{
    const bool is_little_endian = bytes_has_prefix(page, bytes_of_text("\xff\xfe"));
    if (is_little_endian || bytes_has_prefix(page, bytes_of_text("\xfe\xff"))) {
        label = bytes_of_text(is_little_endian ? "utf-16le" : "utf-16be");
        page = ascii_skip(page, 2);
    } else if (ascii_equal(label, "utf-8") || ascii_equal(label, "utf8") ||
               has_only_utf8_beyond_ascii(page)) {
        utf8_append_repaired(out, text_skip_bom(page));
        return true;
    }
    const size_t index = find(label);
    if (index == CHARSET_COUNT || (intptr_t)converters[index] == -1) {
        return false;
    }
    convert(converters[index], page, out);
    return true;
}
