/* Prepares a request for libcurl's SigV4, and explains the response.
 *
 * libcurl 7.88 does not sort a query, signs some characters of a path wrongly, and does not add
 * x-amz-content-sha256. So queries come sorted, keys are plain, and the header is set here. */
#include "s3/request.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/hex.h"
#include "base/utc.h"
#include "fetch/easy.h"
#include "s3/secrets.h"

#include <inttypes.h>
#include <openssl/md5.h>
#include <stdio.h>
#include <string.h>

#define SHA256_OF_NOTHING "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define TRANSFER_BUFFER_BYTES (256L << 10)
#define IDLE_CONNECTION_S 15L /* Amazon closes one after about 20 s */

static bool set_method(CURL *easy, const struct s3_request *request)
{
    switch (request->method) {
    case S3_PUT:
        return EASY_SET(CURLOPT_UPLOAD, 1L) &&
               EASY_SET(CURLOPT_INFILESIZE_LARGE, (curl_off_t)request->size) &&
               EASY_SET(CURLOPT_UPLOAD_BUFFERSIZE, TRANSFER_BUFFER_BYTES);
    case S3_GET:
        return EASY_SET(CURLOPT_BUFFERSIZE, TRANSFER_BUFFER_BYTES);
    case S3_LIST:
        return true;
    default:
        return EASY_SET(CURLOPT_CUSTOMREQUEST, "DELETE");
    }
}

/* A bucket with Object Lock rejects a put that has neither header. */
static void append_checksum(const struct s3_request *request, struct buf *out)
{
    if (request->md5 != NULL) {
        buf_append_text(out, "Content-MD5: ");
        base64_append(out, (struct bytes){request->md5, MD5_DIGEST_LENGTH}, BASE64_PADDED);
    } else {
        buf_append_text(out, "x-amz-checksum-sha256: ");
        base64_append(out, (struct bytes){request->sha256, S3_SHA256_BYTES}, BASE64_PADDED);
    }
}

int s3_request_prepare(CURL *easy, const struct s3_request *request,
                       const struct s3_secrets *secrets, struct curl_slist **headers)
{
    char hash[] = "x-amz-content-sha256: " SHA256_OF_NOTHING;
    char range[64];
    char token[S3_CREDENTIAL_BYTES_MAX + 32];
    char scope[128];
    SCOPED(buf) checksum = {};
    struct fetch_request common = {
        .url = request->url, .headers = {hash}, .ca = buf_bytes(&secrets->ca)};
    size_t count = 1;
    if (request->method == S3_PUT) {
        hex_write(request->sha256, S3_SHA256_BYTES, strchr(hash, ' ') + 1);
        append_checksum(request, &checksum);
        common.headers[count++] = buf_text(&checksum);
    } else if (request->method == S3_GET) {
        snprintf(range, sizeof(range), "Range: bytes=%" PRIu64 "-%" PRIu64, request->offset,
                 request->offset + request->size - 1);
        common.headers[count++] = range;
    }
    if (secrets->session_token[0] != '\0') {
        snprintf(token, sizeof(token), "x-amz-security-token: %s", secrets->session_token);
        common.headers[count] = token;
    }
    snprintf(scope, sizeof(scope), "aws:amz:%s:s3", request->region);
    bool is_set = !buf_failed(&checksum) && easy_prepare(easy, &common, headers) == 0 &&
                  set_method(easy, request) && EASY_SET(CURLOPT_AWS_SIGV4, scope) &&
                  EASY_SET(CURLOPT_USERNAME, secrets->key_id) &&
                  EASY_SET(CURLOPT_PASSWORD, secrets->secret_key) &&
                  EASY_SET(CURLOPT_MAXAGE_CONN, IDLE_CONNECTION_S);
    return is_set ? 0 : ERR_NOMEM;
}

/* ---- responses ---- */

const char *s3_response_header(CURL *easy, const char *name)
{
    struct curl_header *header;
    return curl_easy_header(easy, name, 0, CURLH_HEADER, -1, &header) == CURLHE_OK ? header->value
                                                                                   : "";
}

void s3_explain_failure(CURLcode code, const char *text, struct s3_outcome *out)
{
    const bool is_untrusted =
        code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
    out->rc = is_untrusted ? ERR_ACCESS : code == CURLE_OUT_OF_MEMORY ? ERR_NOMEM : ERR_IO;
    out->is_temporary = !is_untrusted;
    /* Under load, a store or its load balancer also drops connections. */
    out->is_overload =
        code == CURLE_SEND_ERROR || code == CURLE_RECV_ERROR || code == CURLE_GOT_NOTHING;
    snprintf(out->text, sizeof(out->text), "%s%s", *text != '\0' ? text : curl_easy_strerror(code),
             is_untrusted ? "; check files.s3.ca_file and the endpoint's host name" : "");
}

/* What the store sends may reach a terminal. */
static void copy_printable(const char *text, size_t size, char *out, size_t out_size)
{
    size = size < out_size ? size : out_size - 1;
    for (size_t i = 0; i < size; i++) {
        out[i] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?');
    }
    out[size] = '\0';
}

static void copy_element(const char *xml, const char *tag, char *out, size_t out_size)
{
    const char *found = strstr(xml, tag);
    const char *text = found != NULL ? found + strlen(tag) : "";
    copy_printable(text, strcspn(text, "<"), out, out_size);
}

#define CHECK_CREDENTIALS "check files.s3.credentials_file"
#define CHECK_ENDPOINT "check that files.s3.endpoint is the S3 API of the bucket's region"
#define USE_VIRTUAL_HOST "set files.s3.addressing to virtual"

static const struct known_error {
    const char *code;
    int rc;
    const char *remedy;
} known_errors[] = {
    {"NoSuchKey", ERR_NOT_FOUND, ""},
    {"InvalidRange", ERR_CORRUPT, "the object is shorter than the file"},
    {"XAmzContentSHA256Mismatch", ERR_CORRUPT, "the data changed on its way to the store"},
    {"BadDigest", ERR_CORRUPT, "the data changed on its way to the store"},
    {"NoSuchBucket", ERR_INVALID, "create the bucket, or correct files.s3.bucket"},
    {"AuthorizationHeaderMalformed", ERR_INVALID, "check files.s3.region"},
    {"InvalidAccessKeyId", ERR_ACCESS, CHECK_CREDENTIALS},
    {"SignatureDoesNotMatch", ERR_ACCESS, CHECK_CREDENTIALS ", and any proxy before the store"},
    {"InvalidToken", ERR_ACCESS, CHECK_CREDENTIALS},
    {"ExpiredToken", ERR_ACCESS, "write new credentials to files.s3.credentials_file"},
    {"RequestTimeTooSkewed", ERR_ACCESS, "synchronize the clocks"},
    {"InvalidObjectState", ERR_ACCESS, "restore the object, and archive none in this bucket"},
    {"SecondLevelDomainForbidden", ERR_INVALID, USE_VIRTUAL_HOST},
    {"PathStyleDomainForbidden", ERR_INVALID, USE_VIRTUAL_HOST},
    {"VirtualHostDomainRequired", ERR_INVALID, USE_VIRTUAL_HOST},
    /* These are temporary with any status. */
    {"SlowDown", ERR_IO, ""},
    {"Throttling", ERR_IO, ""},
    {"ThrottlingException", ERR_IO, ""},
    {"KMS.ThrottlingException", ERR_IO, ""},
    {"RequestLimitExceeded", ERR_IO, ""},
    {"ServiceUnavailable", ERR_IO, ""},
    {"InternalError", ERR_IO, ""},
    {"RequestTimeout", ERR_IO, ""},
    {"OperationAborted", ERR_IO, ""},
};

static const char *const permissions[S3_METHODS] = {
    [S3_PUT] = "allow s3:PutObject on the objects",
    [S3_GET] = "allow s3:GetObject on the objects, and s3:ListBucket on the bucket",
    [S3_DELETE] = "allow s3:DeleteObject on the objects",
    [S3_LIST] = "allow s3:ListBucket on the bucket",
};

static struct known_error classify(long status, const char *code)
{
    for (size_t i = 0; i < sizeof(known_errors) / sizeof(known_errors[0]); i++) {
        if (strcmp(code, known_errors[i].code) == 0) {
            return known_errors[i];
        }
    }
    if ((status >= 500 && status != 501) || status == 408 || status == 429) {
        return (struct known_error){code, ERR_IO, ""};
    }
    if (status / 100 == 3) {
        return (struct known_error){code, ERR_INVALID,
                                    "redirects are not followed; " CHECK_ENDPOINT};
    }
    if (status == 416) {
        return (struct known_error){code, ERR_CORRUPT, "the object is shorter than the file"};
    }
    return (struct known_error){code, status == 401 || status == 403 ? ERR_ACCESS : ERR_INVALID,
                                code[0] == '\0' ? CHECK_ENDPOINT : ""};
}

/* Writes what the response says of the store's clock or the bucket's region, or "". */
static void find_detail(CURL *easy, long status, const char *code, const char *body, char *out,
                        size_t out_size)
{
    char region[64];
    const char *header = s3_response_header(easy, "x-amz-bucket-region");
    copy_printable(header, strlen(header), region, sizeof(region));
    if (region[0] == '\0') {
        copy_element(body, "<Region>", region, sizeof(region));
    }
    const int64_t store_s = utc_parse_http_ms(s3_response_header(easy, "Date")) / 1000;
    const int64_t ahead_s = clock_wall_ms(clock_system()) / 1000 - store_s;
    out[0] = '\0';
    if (strcmp(code, "RequestTimeTooSkewed") == 0 && store_s > 0) {
        snprintf(out, out_size, "; this node's clock is %" PRId64 " s %s the store's",
                 ahead_s < 0 ? -ahead_s : ahead_s, ahead_s < 0 ? "behind" : "ahead of");
    } else if (region[0] != '\0' && (status / 100 == 3 || status == 400)) {
        snprintf(out, out_size, "; the bucket is in the region %s", region);
    }
}

void s3_explain_response(CURL *easy, enum s3_method method, const char *body,
                         struct s3_outcome *out)
{
    long status = 0;
    char code[48];
    char message[480]; /* Amazon names the user, the resource and then the policy */
    char detail[100];
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    copy_element(body, "<Code>", code, sizeof(code));
    copy_element(body, "<Message>", message, sizeof(message));
    /* A web server, such as a store's console, may respond with 200 to anything. */
    const bool is_success = status / 100 == 2 && code[0] == '\0' &&
                            (method != S3_PUT || *s3_response_header(easy, "ETag") != '\0') &&
                            (method != S3_DELETE || body[0] == '\0') &&
                            (method != S3_LIST || strstr(body, "<ListBucketResult") != NULL);
    if (is_success || (method == S3_DELETE && strcmp(code, "NoSuchKey") == 0)) {
        *out = (struct s3_outcome){0};
        return;
    }
    struct known_error known = classify(status, code);
    const bool is_denied = strcmp(code, "AccessDenied") == 0;
    const bool lacks_kms = is_denied && strstr(body, "kms:") != NULL;
    if (is_denied) {
        known.rc = ERR_ACCESS;
        known.remedy = lacks_kms ? "allow kms:GenerateDataKey and kms:Decrypt on the bucket's key"
                                 : permissions[method];
    }
    curl_off_t retry_after_s = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &retry_after_s);
    find_detail(easy, status, code, body, detail, sizeof(detail));
    *out = (struct s3_outcome){
        .rc = known.rc,
        .is_temporary = known.rc == ERR_IO,
        .is_overload = known.rc == ERR_IO && status != 507, /* the store is full */
        .is_ambiguous = method == S3_GET && is_denied && !lacks_kms,
        .may_need_md5 =
            method == S3_PUT && known.rc == ERR_INVALID && (status == 400 || status == 501),
        .retry_after_s = retry_after_s > 0 ? (uint64_t)retry_after_s : 0,
    };
    SCOPED(buf) text = {};
    buf_printf(&text, "HTTP %ld %s", status, code[0] != '\0' ? code : "is not a response of S3");
    if (message[0] != '\0') {
        buf_printf(&text, " (%s)", message);
    }
    buf_printf(&text, "%s%s%s", detail, known.remedy[0] != '\0' ? "; " : "", known.remedy);
    snprintf(out->text, sizeof(out->text), "%s", buf_text(&text));
}
