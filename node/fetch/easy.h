/* The options that every request has, for the files of this module. */
#ifndef RAFTOGRAM_FETCH_EASY_H
#define RAFTOGRAM_FETCH_EASY_H

#include "fetch/fetch.h"

#include <curl/curl.h>

/* For functions that have a handle named `easy`. */
#define EASY_SET(option, value) (curl_easy_setopt(easy, option, value) == CURLE_OK)

/* Trusts the system's bundle of CAs, or the file that $SSL_CERT_FILE names. False: no memory. */
bool easy_use_system_cas(CURL *easy);

/* For CURLOPT_OPENSOCKETFUNCTION. Leaves the last descriptors to the node's files and peers, as the
 * ports do. */
curl_socket_t easy_open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address);

/* Sets all but what concerns the response. The caller frees `*headers` after the handle, also on
 * error. Errors: ERR_INVALID (a header has a line break), ERR_NOMEM. */
[[nodiscard]] int easy_prepare(CURL *easy, const struct fetch_request *request,
                               struct curl_slist **headers);

#endif
