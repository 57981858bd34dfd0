/* Reads the flags about guests. */
#include "guests/guests.h"

#include "accounts/accounts.h"
#include "base/clock.h"
#include "cli/age.h"
#include "cli/complain.h"
#include "cli/moment.h"

#include <stdio.h>
#include <string.h>

/* A duration counts from now on, unlike that of other times. */
int guests_read_end(const struct arguments *arguments, int64_t *out_unix_ms)
{
    const int64_t now_ms = clock_wall_ms(clock_system());
    uint64_t ahead_ms;
    *out_unix_ms = 0;
    if (arguments->until == NULL || strcmp(arguments->until, "never") == 0) {
        return 0;
    }
    if (age_parse(arguments->until, &ahead_ms)) {
        *out_unix_ms = now_ms + (int64_t)ahead_ms;
    } else if (!moment_parse(arguments->until, out_unix_ms)) {
        *out_unix_ms = 0;
    }
    if (*out_unix_ms <= now_ms) {
        return age_complain("-until",
                            "never, or a future time like 2031-03-01, 2031-03-01T17:00Z, 30d or 1y",
                            arguments->until);
    }
    return 0;
}

static int split_channels(const char *list, struct invited_channels *memory, size_t *count)
{
    bool fits =
        (size_t)snprintf(memory->text, sizeof(memory->text), "%s", list) < sizeof(memory->text);
    for (char *rest = memory->text; fits && rest != NULL;) {
        fits = *count < GUESTS_CHANNELS_MAX;
        if (fits) {
            memory->ids[(*count)++] = strsep(&rest, ",");
        }
    }
    if (!fits) {
        complain("-channels takes at most %d ids of 256 bytes", GUESTS_CHANNELS_MAX);
    }
    return fits ? 0 : EXIT_USAGE;
}

int guests_fill_invite(const struct arguments *arguments, struct invited_channels *memory,
                       Raftogram__V1__CreateInviteRequest *request)
{
    request->is_guest = (arguments->options & OPTION(GUEST)) != 0;
    request->channel_ids = memory->ids;
    if (arguments->until != NULL && !request->is_guest) {
        complain("-until needs -guest; -ttl limits the invite itself");
        return EXIT_USAGE;
    }
    int code = guests_read_end(arguments, &request->guest_until_unix_ms);
    return code == 0 && arguments->channels != NULL
               ? split_channels(arguments->channels, memory, &request->n_channel_ids)
               : code;
}

int guests_read_filter(const struct arguments *arguments,
                       Raftogram__V1__ListUsersRequest__Filter *out)
{
    static const char *const names[] = {
        [RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__GUESTS] = "guests",
        [RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__UNCLAIMED] = "unclaimed",
        [RAFTOGRAM__V1__LIST_USERS_REQUEST__FILTER__DISABLED] = "disabled",
    };
    if (arguments->filter == NULL) {
        return 0;
    }
    for (size_t i = 1; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(arguments->filter, names[i]) == 0) {
            *out = (Raftogram__V1__ListUsersRequest__Filter)i;
            return 0;
        }
    }
    complain("-filter takes guests, unclaimed or disabled");
    return EXIT_USAGE;
}
