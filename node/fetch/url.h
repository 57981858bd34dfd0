/* The rules for URLs, for the files of this module. */
#ifndef RAFTOGRAM_FETCH_URL_H
#define RAFTOGRAM_FETCH_URL_H

/* True if the host, as libcurl reads it, is localhost, in 127.0.0.0/8 or [::1]. */
bool url_is_loopback(const char *url);

#endif
