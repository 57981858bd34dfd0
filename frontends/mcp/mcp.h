/* The Model Context Protocol (modelcontextprotocol.io) over Streamable HTTP, without sessions. The
 * HTTP frontend accepts the POST and identifies its caller. Each tool is a chain of dispatch's
 * calls on the connection's loop.
 *
 * A request has at most one call or subscription pending, so it needs no reference count. If the
 * client leaves, the chain ends at its next step. Once it holds a page or a text, it does not wait
 * for the memory of a further response, since such requests would wait for each other.
 *
 * Reading order: mcp.c, request.c, tools.c, arguments.c, then a tool's steps, as in lists.c. */
#ifndef RAFTOGRAM_MCP_MCP_H
#define RAFTOGRAM_MCP_MCP_H

#include "common/session.h"
#include "http1/http1.h"

/* Zeroed, and shared by the loops of a port. */
struct mcp_service {
    atomic_uint_fast64_t calls_total;
    atomic_uint_fast64_t errors_total;
    atomic_uint_fast64_t waiting_count;
};

/* Takes ownership of `body`, which is JSON or empty. After a 504 the connection must end. */
typedef void mcp_responder(struct client_session *session, int http_status, struct buf body);

/* Serves the request whose body `http` has read. `respond` runs once, perhaps inside this call,
 * unless the connection is lost. Errors: ERR_NOMEM (it does not run). */
[[nodiscard]] int mcp_serve(struct mcp_service *service, struct client_session *session,
                            struct http1 *http, mcp_responder *respond);

#endif
