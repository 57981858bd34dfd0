/* The request and the response of ListObjectsV2, for one object or a page. */
#include "base/errors.h"
#include "base/percent.h"
#include "s3/s3_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TOKEN_BYTES_MAX 8192
#define REPEATED_TOKEN_PAGES 100 /* what a page counts as if it returns the token that it got */

void s3_listing_write_query(const struct s3_call *call, struct buf *out)
{
    const struct s3_options *options = &call->s3->options;
    buf_append_byte(out, '?');
    if (call->token.size > 0) {
        buf_append_text(out, "continuation-token=");
        percent_append(out, buf_bytes(&call->token));
        buf_append_byte(out, '&');
    }
    buf_printf(out, "list-type=2&max-keys=%d&prefix=", call->is_page ? S3_PAGE_OBJECTS : 1);
    percent_append(out, bytes_of_text(options->prefix));
    percent_append(out, (struct bytes){call->key, call->size});
    if (call->token.size == 0) {
        buf_append_text(out, "&start-after=");
        percent_append(out, bytes_of_text(options->prefix));
        percent_append(out, bytes_of_text(call->key));
    }
}

static const char *find_element(const char *xml, const char *tag)
{
    const char *found = strstr(xml, tag);
    return found != NULL ? found + strlen(tag) : "";
}

/* Reads one byte of XML text, or a reference to an ASCII character. Returns what follows it. */
static const char *read_character(const char *text, uint8_t *out)
{
    static const char *const entities[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&apos;"};
    for (size_t i = 0; i < sizeof(entities) / sizeof(entities[0]); i++) {
        if (strncmp(text, entities[i], strlen(entities[i])) == 0) {
            *out = (uint8_t)"&<>\"'"[i];
            return text + strlen(entities[i]);
        }
    }
    if (strncmp(text, "&#", 2) == 0) {
        char *end;
        const bool is_hex = text[2] == 'x';
        const unsigned long code = strtoul(text + 2 + is_hex, &end, is_hex ? 16 : 10);
        if (*end == ';' && code > 0 && code < 128) {
            *out = (uint8_t)code;
            return end + 1;
        }
    }
    *out = (uint8_t)*text;
    return text + 1;
}

/* A token that is too long counts as none. */
static void read_token(const char *xml, struct buf *out)
{
    const char *text = find_element(xml, "<NextContinuationToken>");
    const size_t size = strcspn(text, "<");
    for (const char *at = text; size <= TOKEN_BYTES_MAX && at < text + size;) {
        uint8_t byte;
        at = read_character(at, &byte);
        buf_append_byte(out, byte);
    }
}

static bool is_empty_and_truncated(const struct s3_call *call)
{
    return s3_page_is_truncated(call) && strstr((const char *)call->page.data, "<Key>") == NULL;
}

void s3_listing_judge(struct s3_slot *slot)
{
    struct s3_call *call = slot->call;
    const char *xml = buf_text(&call->page);
    struct buf token = {0};
    read_token(xml, &token);
    const char *problem = NULL;
    if (strstr(xml, "</ListBucketResult>") == NULL) {
        problem = "the listing ends early";
    } else if (buf_failed(&token)) {
        problem = "out of memory";
    } else if (token.size == 0 && is_empty_and_truncated(call)) {
        problem = "the listing has an empty page without a continuation token";
    }
    if (problem != NULL) {
        slot->outcome = (struct s3_outcome){.rc = ERR_IO, .is_temporary = true};
        (void)snprintf(slot->outcome.text, sizeof(slot->outcome.text), "%s", problem);
        buf_finish(&token);
        return;
    }
    slot->pages +=
        bytes_equal(buf_bytes(&token), buf_bytes(&call->token)) ? REPEATED_TOKEN_PAGES : 1;
    buf_finish(&call->token);
    call->token = token;
}

bool s3_listing_advance(struct s3_slot *slot)
{
    struct s3_outcome *outcome = &slot->outcome;
    /* A store that refuses to go on must not pass for one that has no listings. */
    if (slot->pages > 0 && s3_is_refusal(outcome->rc)) {
        outcome->rc = ERR_IO;
    }
    if (slot->call->method != S3_LIST || outcome->rc != 0 || !is_empty_and_truncated(slot->call)) {
        return false;
    }
    if (slot->pages >= S3_EMPTY_PAGES_MAX) {
        *outcome = (struct s3_outcome){
            .rc = ERR_IO,
            .text = "the listing has too many empty pages; if the bucket keeps versions, let a "
                    "lifecycle rule remove its delete markers"};
        return false;
    }
    slot->failures = slot->overloads = 0;
    return true;
}

bool s3_is_refusal(int rc)
{
    return rc == ERR_ACCESS || rc == ERR_INVALID || rc == ERR_NOT_FOUND;
}

static void read_object(const char *prefix, const char *xml, struct s3_object *out)
{
    const char *key = find_element(xml, "<Key>");
    if (key[0] == '\0' || strncmp(key, prefix, strlen(prefix)) != 0) {
        return;
    }
    key += strlen(prefix);
    size_t size = strspn(key, S3_KEY_CHARACTERS);
    size = size < S3_KEY_BYTES_MAX ? size : S3_KEY_BYTES_MAX - 1;
    (void)snprintf(out->key, sizeof(out->key), "%.*s%s", (int)size, key,
                   key[size] == '<' ? "" : "z");
    out->size_bytes = strtoull(find_element(xml, "<Size>"), NULL, 10);
}

struct s3_object s3_listed(const struct s3_call *call)
{
    struct s3_object object = {0};
    read_object(call->s3->options.prefix, (const char *)call->page.data, &object);
    return object;
}

bool s3_page_next(struct s3_call *call, struct s3_object *out)
{
    const char *page = (const char *)call->page.data;
    const char *contents = find_element(page + call->page_offset, "<Contents>");
    if (contents[0] == '\0') {
        return false;
    }
    call->page_offset = (size_t)(contents - page);
    *out = (struct s3_object){0};
    read_object(call->s3->options.prefix, contents, out);
    return true;
}

bool s3_page_is_truncated(const struct s3_call *call)
{
    return strstr((const char *)call->page.data, "<IsTruncated>true<") != NULL;
}

struct bytes s3_page_token(const struct s3_call *call)
{
    return buf_bytes(&call->token);
}
