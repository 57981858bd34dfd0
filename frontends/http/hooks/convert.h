/* Turns the body of a post to an incoming webhook into the text of a message, in the markup of the
 * web UI. Pure. The path and the body decide its format: senders declare all kinds of content
 * types.
 *
 * Reading order: convert.c (which format), body.c, then a file for each format. Slack's is in
 * node/markup/. */
#ifndef RAFTOGRAM_HTTP_HOOKS_CONVERT_H
#define RAFTOGRAM_HTTP_HOOKS_CONVERT_H

#include "base/buf.h"
#include "base/cluster.h"

enum hook_source { HOOK_SOURCE_ANY, HOOK_SOURCE_GITHUB, HOOK_SOURCE_GITLAB };

struct hook_post {
    struct buf text;                           /* UTF-8 without NUL; empty if the body is refused */
    const char *refusal;                       /* static; NULL: none */
    char cluster_id[CLUSTER_ID_HEX_BYTES + 1]; /* where the body says it comes from; "": unknown */
    /* It succeeds without a message: an event that is no news, or a message that the sending
     * cluster has got from another one, so that no set of mirrors can loop. */
    bool is_ignored;
    bool may_mention_everyone; /* it does so in its format's own syntax, if at all */
    bool is_quoted;            /* it mentions nobody */
};

/* `out` is zeroed, and the caller finishes its text, also on error. A text that is too long keeps
 * one character beyond `text_bytes_max`, so that PostToHook cuts it and adds its note.
 * Errors: ERR_NOMEM. */
[[nodiscard]] int hook_convert(struct bytes body, enum hook_source source, size_t text_bytes_max,
                               struct hook_post *out);

#endif
