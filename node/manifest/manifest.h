/* Reads Slack's app manifest (docs.slack.dev/reference/app-manifest), for raftogramctl and, through
 * apps.manifest.validate, for the web UI. Pure. */
#ifndef RAFTOGRAM_MANIFEST_MANIFEST_H
#define RAFTOGRAM_MANIFEST_MANIFEST_H

#include "json/json.h"

#define MANIFEST_BYTES_MAX (64u << 10)

/* Slack's scopes whose methods are served. They grant nothing: a bot's roles do. */
#define MANIFEST_SCOPES                                                                        \
    "app_mentions:read,assistant:write,channels:history,channels:join,channels:manage,"        \
    "channels:read,channels:write.invites,channels:write.topic,chat:write,chat:write.public,"  \
    "commands,connections:write,emoji:read,files:read,files:write,groups:history,groups:read," \
    "groups:write,im:history,im:read,im:write,mpim:history,mpim:read,mpim:write,pins:read,"    \
    "pins:write,reactions:read,reactions:write,team:read,usergroups:read,users.profile:read,"  \
    "users:read,users:read.email,bookmarks:write,chat:write.customize"

/* `text` is JSON or YAML, in UTF-8. Returns an object that the caller owns, or NULL with `error`:
 *
 *   botId        derived from the name; "" if that has no ASCII letter
 *   displayName
 *   commands     as in SetCommandsRequest
 *   features     as in SetAppFeaturesRequest
 *   onlySends    no scope needs the permission read in public channels
 *   notes        sentences that name what is not supported */
[[nodiscard]] json_t *manifest_read_app(struct bytes text, struct json_error *error);

#endif
