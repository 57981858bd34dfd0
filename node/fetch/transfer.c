/* Asks the gate, and then libcurl. */
#include "fetch/transfer.h"

#include "base/errors.h"
#include "base/isolation.h"

#include <stdio.h>

static bool is_refused(char error[CURL_ERROR_SIZE])
{
    if (isolation_is_on()) {
        (void)snprintf(error, CURL_ERROR_SIZE, ISOLATION_REASON);
    }
    return isolation_is_on();
}

int transfer_start(CURLM *multi, CURL *easy, enum transfer_kind kind, char error[CURL_ERROR_SIZE])
{
    if (kind != TRANSFER_READS_BUCKET && is_refused(error)) {
        return ERR_IO;
    }
    return curl_multi_add_handle(multi, easy) == CURLM_OK ? 0 : ERR_NOMEM;
}

CURLcode transfer_perform(CURL *easy, char error[CURL_ERROR_SIZE])
{
    return is_refused(error) ? CURLE_COULDNT_CONNECT : curl_easy_perform(easy);
}
