/* What a WebSocket client says to each measured system, and how to recognise the responses.
 * Responses are searched, not parsed: the client shares its cores with the servers. */
#ifndef RAFTOGRAM_BENCH_DIALECT_H
#define RAFTOGRAM_BENCH_DIALECT_H

#include "base/buf.h"

#include <stdint.h>

struct dialect {
    const char *name;
    const char *path;
    const char *subprotocol; /* NULL: none */
    bool is_binary;
    /* Channels must be created, sends are acknowledged with a sequence number, and subscriptions
     * resume from a cursor. */
    bool is_stored;
    const char *greeting;    /* the client's first message; NULL: none */
    const char *welcome;     /* part of the server's first message */
    const char *subscribed;  /* part of the response to a subscription */
    const char *error;       /* part of any refusal */
    const char *heartbeat;   /* part of a heartbeat, which needs no response; NULL: none */
    const char *ping, *pong; /* whole messages; NULL: the server uses ping frames */
    void (*append_subscribe)(struct buf *out, const char *channel, uint64_t cursor);
    void (*append_send)(struct buf *out, const char *channel, uint32_t id, const char *payload);
};

/* Returns NULL if no system has this name. */
const struct dialect *dialect_find(const char *name);
/* For dialects that are stored. */
void dialect_append_create(struct buf *out, const char *channel);
/* Reads the number that follows `key` in `text`, and returns its end; NULL if there is no `key`. */
const char *dialect_read_number(const char *text, const char *key, uint64_t *out);

#endif
