/* Tells the failures of the environment's proxy from those of the host behind it. */
#ifndef RAFTOGRAM_FETCH_PROXY_H
#define RAFTOGRAM_FETCH_PROXY_H

#include <curl/curl.h>

/* Returns the HTTP status with which a proxy refused the finished request, or 0. Without a tunnel,
 * only 407 is certainly the proxy's. */
[[nodiscard]] int proxy_refusal(CURL *easy);

/* Returns true if the finished request failed at the proxy. `error` is the handle's error buffer,
 * and then gets the cause and the remedy in at most 100 bytes, without any address or password. */
bool proxy_explain(CURL *easy, CURLcode code, char error[CURL_ERROR_SIZE]);

#endif
