/* Headers, token and encrypted body. */
#include "services/push/push_request.h"

#include "auth/hmac.h"
#include "auth/web_push.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "dispatch/handler.h"
#include "services/push/push_content.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define RESPONSE_TIMEOUT_MS 10000
#define RESPONSE_BYTES_MAX (64u << 10)
/* RFC 8292, 2 allows 24 hours. Half of that tolerates a wrong clock on either side. */
#define TOKEN_LIFE_MS (INT64_C(12) * 3600 * 1000)
#define TOKEN_USE_MS (INT64_C(2) * 3600 * 1000)
/* RFC 8030, 5.4 allows 32 characters of base64url. Mozilla documents only letters and digits. */
#define TOPIC_BYTES 16
#define SHORT_TTL_S 300

static_assert(sizeof(struct web_push_key) == PUSH_KEY_BYTES, "the log holds it as it is");
static_assert(WEB_PUSH_POINT_BYTES == PUSH_POINT_BYTES, "a subscription holds one");
static_assert(WEB_PUSH_AUTH_BYTES == PUSH_AUTH_BYTES, "a subscription holds one");

bool push_endpoint_is_allowed(const struct outbound_targets *targets, const char *endpoint,
                              const struct fetch_origin *origin)
{
    return outbound_targets_have(targets, &origin->address) &&
           (origin->is_tls || fetch_check_url(endpoint) == NULL);
}

static int renew_token(const struct push_attempt *attempt)
{
    struct push_token *token = attempt->token;
    const int64_t now_ms = cluster_time_ms();
    if (now_ms < token->renew_ms && token->renew_ms <= now_ms + TOKEN_USE_MS) {
        return 0;
    }
    struct web_push_key key;
    SCOPED(buf) claims = {};
    buf_append_text(&claims, "{\"aud\":");
    json_append_string(&claims, bytes_of_text(attempt->origin->text));
    buf_printf(&claims, ",\"exp\":%" PRId64 ",\"sub\":", (now_ms + TOKEN_LIFE_MS) / 1000);
    json_append_string(&claims, bytes_of_text(attempt->term->settings.contact));
    buf_append_byte(&claims, '}');
    buf_reset(&token->header);
    buf_append_text(&token->header, "Authorization: ");
    int rc = buf_failed(&claims) ? ERR_NOMEM
                                 : chat_find_push_key(attempt->term->dispatch->chat, (void *)&key);
    rc = rc == 0 ? web_push_authorize(&key, buf_bytes(&claims), &token->header) : rc;
    token->renew_ms = rc == 0 ? now_ms + TOKEN_USE_MS : 0;
    explicit_bzero(&key, sizeof(key));
    return rc;
}

/* The push service does not know the key, so it cannot tell which devices share a channel. */
static int write_topic(const struct push_attempt *attempt, struct push_request *out)
{
    uint8_t digest[HMAC_SHA256_BYTES];
    SCOPED(buf) text = {};
    buf_printf(&text, "%s of %s", attempt->choice->ring.state != PUSH_NO_RING ? "ring" : "topic",
               attempt->choice->channel.id);
    const int rc = buf_failed(&text)
                       ? ERR_NOMEM
                       : hmac_sha256(attempt->subscription->auth, buf_bytes(&text), digest);
    if (rc == 0) {
        hex_write(digest, TOPIC_BYTES, stpcpy(out->topic, "Topic: "));
    }
    return rc;
}

static int write_body(const struct push_attempt *attempt, struct buf *out)
{
    const struct push_term *term = attempt->term;
    const struct push_subscription *subscription = attempt->subscription;
    const struct web_push_receiver receiver = {subscription->point.data, subscription->auth.data};
    SCOPED(buf) content = {};
    push_content_make(term->dispatch, attempt->choice,
                      term->settings.includes_text && !attempt->is_short &&
                          !push_is_expired(subscription, term->now_ms),
                      &content);
    return buf_failed(&content) ? ERR_NOMEM : web_push_encrypt(&receiver, buf_bytes(&content), out);
}

/* The push service keeps it until the message is a day old, or the ring is over. With 0 it keeps
 * nothing. */
static uint64_t find_ttl_s(const struct push_attempt *attempt)
{
    const struct message *message = attempt->choice->content.original;
    const uint64_t now_ms = attempt->term->now_ms;
    const struct push_ring *ring = &attempt->choice->ring;
    if (ring->state == PUSH_RINGING) {
        return ring->left_ms / 1000;
    }
    if (message == NULL || ring->state == PUSH_ANSWERED) {
        return SHORT_TTL_S;
    }
    const uint64_t sent_ms = (uint64_t)message->timestamp_ms;
    const uint64_t age_ms = sent_ms < now_ms ? now_ms - sent_ms : 0;
    return age_ms + 1000 < PUSH_AGE_MAX_MS ? (PUSH_AGE_MAX_MS - age_ms) / 1000 : 1;
}

int push_request_make(const struct push_attempt *attempt, struct push_request *out)
{
    int rc = renew_token(attempt);
    rc = rc == 0 ? write_topic(attempt, out) : rc;
    rc = rc == 0 ? write_body(attempt, &out->body) : rc;
    if (rc != 0) {
        return rc;
    }
    snprintf(out->ttl, sizeof(out->ttl), "TTL: %" PRIu64, find_ttl_s(attempt));
    out->fetch = (struct fetch_request){
        .url = attempt->endpoint,
        /* A phone that saves power holds back what is less urgent. An empty Expect keeps libcurl
         * from waiting for 100 Continue. */
        .headers = {"Content-Type: application/octet-stream", "Content-Encoding: aes128gcm",
                    "Urgency: high", "Expect:", buf_text(&attempt->token->header), out->ttl,
                    out->topic},
        .body = buf_bytes(&out->body),
        .ca = attempt->origin->is_tls ? outbound_targets_ca(attempt->term->settings.targets)
                                      : (struct bytes){0},
        .response_bytes_max = RESPONSE_BYTES_MAX,
        .timeout_ms = RESPONSE_TIMEOUT_MS,
    };
    return 0;
}
