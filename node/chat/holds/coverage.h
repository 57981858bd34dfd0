/* Whether a hold covers a channel: the one rule behind apply's checks and the leader's jobs. */
#ifndef RAFTOGRAM_CHAT_HOLDS_COVERAGE_H
#define RAFTOGRAM_CHAT_HOLDS_COVERAGE_H

#include "chat/holds/hold.h"
#include "chat/records/record_reader.h"

/* Errors, for all: ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int coverage_has_holds(const struct record_reader *reader, bool *out);
[[nodiscard]] int coverage_check(const struct record_reader *reader, uint64_t life,
                                 bool *is_covered);
/* Whether the sweep must leave this record alone. It leaves those of other types. */
[[nodiscard]] int coverage_needs(const struct record_reader *reader, struct bytes key,
                                 bool *is_needed);

/* As coverage_check() of the published state. Any thread. */
[[nodiscard]] int chat_is_covered(struct chat *chat, uint64_t life, bool *is_covered);
/* Until the upgrade is finalized, holds miss their people's past conversations. So while there is
 * one, the leader's jobs delete nothing by age. A send still trims its channel, as that format
 * requires. Any thread. */
[[nodiscard]] int chat_holds_pause_expiry(struct chat *chat, bool *is_paused);

#endif
