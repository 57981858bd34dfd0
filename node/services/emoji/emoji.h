/* The service `emoji`: SetEmoji, DeleteEmoji, ListEmoji and GetEmoji. */
#ifndef RAFTOGRAM_SERVICES_EMOJI_H
#define RAFTOGRAM_SERVICES_EMOJI_H

/* Emoji.url is this, the name of the image, a slash and its version. */
#define EMOJI_PATH "/v1/emoji/"

extern const struct service emoji_service;

#endif
