/* Slack's JSON of users, conversations, files and texts. Pure. Each function returns a new value,
 * or NULL without memory. `base_url` is "http(s)://HOST/". */
#ifndef RAFTOGRAM_SLACK_OBJECTS_H
#define RAFTOGRAM_SLACK_OBJECTS_H

#include "slack/ids.h"
#include "json/json.h"

#define SLACK_FILES_PATH "/slack/files/"
#define SLACK_OBJECT_BYTES 4096 /* about the memory of a group or a conversation */

/* `offset_s` is that of the user's time zone. */
json_t *slack_user_json(const Raftogram__V1__User *user, int32_t offset_s, const char *base_url);
/* An object with the picture's URL under each of `names`, which end with NULL. `path` is an
 * avatar_url or a logo_url; if it is empty, the web UI's icon stands in. */
json_t *slack_images_json(const char *const *names, const char *path, const char *base_url);
/* `self_id` is the caller. */
json_t *slack_conversation_json(const Raftogram__V1__Channel *channel, const char *self_id,
                                bool is_member);
/* `joined` is a page of the user's joined channels that covers this one. Such a page has no
 * archived channel, so nobody counts as a member of a public one. */
bool slack_is_member(const Raftogram__V1__Channel *channel, const char *user_id,
                     const Raftogram__V1__ListChannelsResponse *joined);
/* The `name` of a conversation unless channel_names.h finds another. It is a view into the channel.
 */
const char *slack_channel_name(const Raftogram__V1__Channel *channel);
/* An event's `channel_type`: "channel", "group", "im" or "mpim". */
const char *slack_channel_type(const Raftogram__V1__Channel *channel);
/* `message` is the one that has the file, or NULL. */
json_t *slack_file_json(const Raftogram__V1__File *file,
                        const Raftogram__V1__StoredMessage *message, const char *base_url);
/* A text without markup, such as a command's, with "&", "<" and ">" escaped. */
json_t *slack_plain_json(const char *text);
/* A name that somebody has chosen. Programs put names into their texts, where "<!channel>" would
 * mention everyone, so "<" and ">" are escaped. An "&" is harmless, and common. */
json_t *slack_name_json(const char *name);
/* A string of any bytes. What is not UTF-8 becomes U+FFFD. */
json_t *slack_string_json(struct bytes text);
/* A reaction's name, such as "+1::skin-tone-2". One that is no known emoji is its own name. */
json_t *slack_reaction_json(struct bytes payload);

/* As slack_string_json(), and finishes the buffer. NULL if that has failed. */
json_t *slack_take_string(struct buf *text);
/* Adds the members of `more` to `object`, and returns it. Takes ownership of both, and returns NULL
 * if either is NULL. */
json_t *slack_merge(json_t *object, json_t *more);

#endif
