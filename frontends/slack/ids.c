/* Ids of channels, and timestamps. */
#include "slack/ids.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

#define SECOND_MAX UINT64_C(9999999999999) /* later ones read as this one */

struct slack_id slack_channel_id(const Raftogram__V1__Channel *channel)
{
    const bool is_pair = channel->is_direct && channel->n_member_ids <= 2;
    return slack_id((char)(is_pair ? 'D' : channel->is_private ? 'G' : 'C'), channel->channel_id);
}

struct slack_ts slack_ts(uint32_t offset, int64_t unix_ms, uint64_t sequence)
{
    struct slack_ts ts;
    const int64_t second = unix_ms / 1000;
    sequence += second >= SLACK_TS_MODULUS ? offset : 0;
    (void)snprintf(ts.text, sizeof(ts.text), "%010" PRIu64 ".%06" PRIu64,
                   second >= SLACK_TS_MODULUS ? (uint64_t)second : sequence / SLACK_TS_MODULUS,
                   sequence % SLACK_TS_MODULUS);
    return ts;
}

struct slack_ts slack_ts_of(uint32_t offset, const Raftogram__V1__StoredMessage *message)
{
    return slack_ts(offset, message->timestamp_unix_ms, message->sequence);
}

bool slack_read_ts(const char *text, struct slack_moment *out)
{
    struct slack_moment moment = {0};
    if (text == NULL || !isdigit((unsigned char)*text)) {
        return false;
    }
    for (; isdigit((unsigned char)*text); text++) {
        moment.second = moment.second * 10 + (uint64_t)(*text - '0');
        moment.second = moment.second < SECOND_MAX ? moment.second : SECOND_MAX;
    }
    text += *text == '.';
    for (uint32_t weight = SLACK_TS_MODULUS / 10; isdigit((unsigned char)*text); weight /= 10) {
        moment.digits += weight * (uint32_t)(*text++ - '0');
    }
    if (*text == '\0') {
        *out = moment;
    }
    return *text == '\0';
}

uint64_t slack_sequence_from(uint32_t offset, uint64_t first, uint32_t digits)
{
    return first +
           (digits + (SLACK_TS_MODULUS - (first + offset) % SLACK_TS_MODULUS)) % SLACK_TS_MODULUS;
}
