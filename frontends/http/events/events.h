/* /v1/events: messages as server-sent events (html.spec.whatwg.org, "Server-sent events"), for
 * EventSource and curl.
 *
 * Each event's id is the cursor of all its channels (cursor.h), so the browser's own reconnection
 * goes on where it stopped, on any node. An error that repeating cannot mend is an event `ended`,
 * whose id makes the next request end with 204: that stops EventSource. Any other error only ends
 * the connection, and the browser comes back.
 *
 * Reading order: events.c, cursor.c, split.c. */
#ifndef RAFTOGRAM_HTTP_EVENTS_H
#define RAFTOGRAM_HTTP_EVENTS_H

#include "../http_internal.h"

#define EVENTS_PATH "/v1/events"

/* True for a GET or HEAD of EVENTS_PATH. */
bool events_is_request(const struct request *request);
/* Refuses for now: 200 with `retry:`, then the end. EventSource stops for good at any other status.
 * `why` is one line. */
void events_answer_retry(const char *why, struct answer *answer);
/* Refuses a caller: for now if a limit was reached, else as identity_refuse() does. */
void events_refuse_caller(const struct dispatch_status *status, struct answer *answer);

/* Serves a GET or HEAD. False: `answer` is the answer. True: it comes piece by piece. */
bool events_serve(const struct request *request, struct answer *answer);

#endif
