/* The steps of one attempt to deliver a message. */
#include "services/hooks/hook_outlet.h"

#include "base/errors.h"
#include "base/hex.h"
#include "base/log.h"
#include "chat/channels/conversation.h"
#include "chat/hooks/hook_queries.h"
#include "chat/messages/records.h"

#include <stdio.h>

#define RESPONSE_TIMEOUT_MS 10000
#define RESPONSE_BYTES_MAX (64u << 10)

int hook_copy_refresh(struct hook_copy *copy, struct chat *chat)
{
    if (copy->seen_index != 0 && chat_hooks_index(chat) <= copy->seen_index) {
        return 0;
    }
    const uint64_t applied = chat_applied(chat);
    struct buf record = {};
    struct hook hook;
    copy->seen_index = 0;
    const int rc = chat_find_hook(chat, copy->id, &record, &hook);
    if (rc != 0) {
        buf_finish(&record);
        return rc;
    }
    buf_finish(&copy->record);
    copy->record = record;
    copy->hook = hook;
    buf_reset(&copy->url);
    buf_append(&copy->url, hook.url.data, hook.url.size);
    if (fetch_find_origin(buf_text(&copy->url), &copy->origin) != NULL) {
        return ERR_INVALID;
    }
    copy->seen_index = applied;
    return 0;
}

void hook_copy_finish(struct hook_copy *copy)
{
    buf_finish(&copy->record);
    buf_finish(&copy->url);
}

const char *hook_outlet_make_request(const struct hook_outlet *outlet, struct hook_copy *copy,
                                     const struct channel_info *channel,
                                     const struct message_page *page, struct hook_request *memory,
                                     struct fetch_request *out)
{
    if (!outbound_targets_have(outlet->targets, &copy->origin.address)) {
        return "HOST_NOT_ALLOWED: the host is not in the leader's webhooks.allowed_hosts";
    }
    const struct hook_attempt input = {
        .hook_id = copy->id,
        .hook = &copy->hook,
        .cluster_id = outlet->cluster_id,
        .channel_id = channel_plain_id(channel),
        .life = channel_info_life(channel),
        .page = page,
        .now_ms = clock_wall_ms(outlet->options.clock),
    };
    const int rc = hook_request_make(&input, memory);
    if (rc != 0) {
        return error_text(rc);
    }
    *out = (struct fetch_request){
        .url = buf_text(&copy->url),
        /* An empty Expect keeps libcurl from waiting for 100 Continue. */
        .headers = {"Content-Type: application/json", "Expect:", memory->id_header,
                    memory->timestamp_header, memory->signature_header},
        .body = memory->body,
        .ca = copy->origin.is_tls ? outbound_targets_ca(outlet->targets) : (struct bytes){},
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = RESPONSE_TIMEOUT_MS,
    };
    return NULL;
}

enum hook_verdict hook_outlet_judge(struct hook_progress *progress,
                                    const struct fetch_response *response, bool can_end)
{
    if (response->rc == 0) {
        return hook_progress_respond(progress, response->status, response->retry_after_s, can_end);
    }
    hook_progress_fail(
        progress, response->rc == ERR_ACCESS
                      ? "the certificate is not trusted (for a private CA, set webhooks.ca_file)"
                      : response->error);
    return HOOK_RETRY;
}

struct trouble {
    const char *event;
    const char *message;
    const char *reason;
};

static void log_trouble(struct hook_outlet *outlet, const struct hook_copy *copy,
                        struct bytes channel_id, struct trouble trouble)
{
    uint64_t suppressed;
    if (!log_limit_passes(&outlet->log_limit, clock_monotonic_ns(outlet->options.clock),
                          trouble.reason, &suppressed)) {
        return;
    }
    const struct bytes plain_id = conversation_plain_id(channel_id);
    char channel[COMMAND_ID_BYTES_MAX + 1];
    char id[2 * HOOK_ID_BYTES + 1];
    (void)snprintf(channel, sizeof(channel), "%.*s", (int)plain_id.size,
                   (const char *)plain_id.data);
    hex_write(copy->id, HOOK_ID_BYTES, id);
    log_warn("hooks", trouble.message, LOG_STR("event", trouble.event), LOG_STR("hook_id", id),
             LOG_STR("channel_id", channel), LOG_STR("origin", copy->origin.text),
             LOG_STR("reason", trouble.reason), LOG_U64("suppressed", suppressed));
}

void hook_outlet_count(struct hook_outlet *outlet, const struct hook_copy *copy,
                       struct bytes channel_id, const struct hook_progress *progress,
                       enum hook_verdict verdict)
{
    const struct trouble troubles[] = {
        [HOOK_RETRY] = {"hook_failed", "a delivery failed and will be retried", progress->failure},
        [HOOK_SKIPPED] = {"hook_skipped", "a hook skips a message", progress->loss},
        [HOOK_ENDED] = {"hook_ended", "a hook is removed", "the receiver responded with HTTP 410"},
    };
    struct delivery_counts *counts = outlet->options.counts;
    if (verdict == HOOK_DELIVERED) {
        atomic_fetch_add(&counts->deliveries, 1);
        return;
    }
    atomic_fetch_add(&counts->failures, 1);
    atomic_fetch_add(&counts->skipped, verdict == HOOK_SKIPPED);
    log_trouble(outlet, copy, channel_id, troubles[verdict]);
}

void hook_outlet_pass_trimmed(struct hook_outlet *outlet, const struct hook_copy *copy,
                              struct bytes channel_id, struct hook_progress *progress,
                              uint64_t sequence)
{
    atomic_fetch_add(&outlet->options.counts->trimmed, sequence - progress->sequence);
    hook_progress_trim(progress, sequence);
    log_trouble(outlet, copy, channel_id,
                (struct trouble){"hook_trimmed", "trimming has overtaken a hook", progress->loss});
}
