/* How far a command's effect may go beyond the news (channel_news.h) that it causes. This decides
 * what a client that resumes WatchChannels has to load again. */
#ifndef RAFTOGRAM_CHAT_COMMAND_SPREAD_H
#define RAFTOGRAM_CHAT_COMMAND_SPREAD_H

#include "chat/channels/channel_news.h"

struct command;

/* The "rest" is what clients keep beside channels, messages and the inbox. */
enum command_spread {
    SPREAD_NEWS,     /* no further */
    SPREAD_OWN_REST, /* the rest of its author, such as preferences */
    SPREAD_REST,     /* anybody's rest, such as accounts */
    SPREAD_UNKNOWN,  /* anything; no cursor from before it is used */
};

/* Under the chat's lock, before the command at `index` is applied. */
void command_note_spread(struct channel_news *news, const struct command *command, uint64_t index);

#endif
