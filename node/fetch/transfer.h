/* The only way to start a transfer of libcurl. An isolated process (base/isolation.h) is refused
 * before any lookup or connection, whatever the URL and the proxy are. */
#ifndef RAFTOGRAM_FETCH_TRANSFER_H
#define RAFTOGRAM_FETCH_TRANSFER_H

#include <curl/curl.h>

enum transfer_kind {
    TRANSFER_ACTS,
    TRANSFER_READS_BUCKET, /* allowed in isolation, so that files can be downloaded */
};

/* As curl_multi_add_handle(). Errors: ERR_IO (isolated; `error` says so), ERR_NOMEM. */
[[nodiscard]] int transfer_start(CURLM *multi, CURL *easy, enum transfer_kind kind,
                                 char error[CURL_ERROR_SIZE]);
/* As curl_easy_perform(). In isolation it returns CURLE_COULDNT_CONNECT, and `error` says why. */
CURLcode transfer_perform(CURL *easy, char error[CURL_ERROR_SIZE]);

#endif
