/* Any body of a post to a hook is refused with a reason, or becomes UTF-8 without NUL within the
 * limit. As a string in JSON that no format knows, it stays inside its code block. */
#include "../../frontends/http/hooks/convert.h"
#include "base/check.h"
#include "json/json.h"

#include <string.h>

#define TEXT_BYTES_MAX 512

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct hook_post convert(struct bytes body)
{
    struct hook_post post = {0};
    CHECK(hook_convert(body, TEXT_BYTES_MAX, &post) == 0);
    CHECK((post.refusal != NULL) == (post.text.size == 0));
    CHECK(post.text.size <= TEXT_BYTES_MAX + 4);
    CHECK(bytes_is_utf8(buf_bytes(&post.text)));
    CHECK(strlen(buf_text(&post.text)) == post.text.size);
    return post;
}

static struct hook_post convert_as_member(const char *name, struct bytes value)
{
    struct buf body = {0};
    buf_printf(&body, "{\"%s\":", name);
    json_append_string(&body, value);
    buf_append_byte(&body, '}');
    struct hook_post post = convert(buf_bytes(&body));
    buf_finish(&body);
    return post;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes input = {data, size};
    struct hook_post post = convert(input);
    buf_finish(&post.text);
    post = convert_as_member("text", input);
    buf_finish(&post.text);

    post = convert_as_member("other", input);
    const char *fence = strstr(buf_text(&post.text), "\n```");
    CHECK(post.text.size <= TEXT_BYTES_MAX);
    CHECK(fence != NULL);
    CHECK(strcmp(fence, "\n```") == 0 ||
          strcmp(fence, "\n```\n… (cut: the text was too long)") == 0);
    buf_finish(&post.text);
    return 0;
}
