/* A signed request, and the meaning of its response, for the files of this module. */
#ifndef RAFTOGRAM_S3_REQUEST_H
#define RAFTOGRAM_S3_REQUEST_H

#include "s3/s3.h"

#include <curl/curl.h>

enum s3_method { S3_PUT, S3_GET, S3_DELETE, S3_LIST, S3_METHODS };

struct s3_request {
    enum s3_method method;
    const char *url; /* with a plain path, and a query that is sorted and percent-encoded */
    const char *region;
    uint64_t offset;       /* of a get */
    uint64_t size;         /* of a get or a put */
    const uint8_t *sha256; /* of a put */
    const uint8_t *md5;    /* of a put; NULL: the SHA-256 is its checksum */
};

/* Sets all but the callbacks. The caller frees `*headers` after the handle, also on error.
 * Errors: ERR_NOMEM. */
[[nodiscard]] int s3_request_prepare(CURL *easy, const struct s3_request *request,
                                     const struct s3_secrets *secrets, struct curl_slist **headers);

struct s3_outcome {
    int rc; /* as s3_poll() */
    bool is_temporary;
    bool is_overload;  /* temporary, and likely to last for seconds */
    bool is_ambiguous; /* a get is forbidden, which may mean that the object is missing */
    bool may_need_md5; /* a put is rejected, perhaps for its kind of checksum */
    uint64_t retry_after_s;
    char text[S3_ERROR_BYTES / 4 * 3];
};

/* The value of a response header, or "". Valid until the next call. */
const char *s3_response_header(CURL *easy, const char *name);
/* Describes a request that got no complete response. `text` is libcurl's, and may be "". */
void s3_explain_failure(CURLcode code, const char *text, struct s3_outcome *out);
/* Describes a complete response. `body` is its beginning, unless that was the object. */
void s3_explain_response(CURL *easy, enum s3_method method, const char *body,
                         struct s3_outcome *out);

#endif
