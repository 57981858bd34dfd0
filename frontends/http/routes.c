/* The routes: which function serves which path. */
#include "http_internal.h"
#include "services/notifications/notifications.h"

#include <string.h>

static const struct route routes[] = {
    {.path = "/debug/status", .is_probe = true, .serve = serve_status},
    {.path = "/health", .is_probe = true, .is_health = true, .serve = serve_health},
    {.path = "/livez", .is_probe = true, .is_health = true, .serve = serve_livez},
    {.path = "/login/callback", .serve_later = serve_sign_on_callback},
    {.path = "/login/connect", .checks_method = true, .serve_later = serve_sign_on_connect},
    {.path = "/login/oidc", .serve_later = serve_sign_on},
#ifdef RAFTOGRAM_FRONTEND_MCP
    {.path = "/mcp",
     .is_for_callers = true,
     .checks_method = true,
     .serve_later = serve_mcp,
     .accept_body = accept_mcp},
#endif
    {.path = "/metrics", .is_probe = true, .serve = serve_metrics},
    {.path = "/openapi.json", .is_for_callers = true, .serve = serve_openapi},
    {.path = "/readyz", .is_probe = true, .is_health = true, .serve = serve_readyz},
    {.path = "/share-target",
     .checks_method = true,
     .discards_body = true,
     .serve = serve_share_target},
    {.path = "/status", .is_probe = true, .serve = serve_status},
    {.path = "/" NOTIFICATIONS_STOP_PATH, .checks_method = true, .serve_later = serve_unsubscribe},
    {.path = "/ws", .serve = serve_ws},
};

const struct route *route_find(const char *path)
{
    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        if (strcmp(routes[i].path, path) == 0) {
            return &routes[i];
        }
    }
    return NULL;
}
