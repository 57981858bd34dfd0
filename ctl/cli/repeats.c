/* Joins the values of list flags, and notices when another flag loses a value. */
#include "cli/repeats.h"

#include "cli/complain.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void repeats_note(struct repeats *repeats, enum flag_id id, char **value)
{
    enum flag_repeat repeat = flags[id].repeat;
    const char *text = *value != NULL ? *value : "true";
    const char *earlier = repeats->values[id];
    bool is_new = earlier != NULL && repeat != REPEAT_ADDS && strcmp(earlier, text) != 0;
    /* An empty value clears a list. */
    bool is_joined = is_new && repeat == REPEAT_JOINS && earlier[0] != '\0' && text[0] != '\0';
    char *now;
    require_memory(asprintf(&now, "%s%s%s", is_joined ? earlier : "", is_joined ? "," : "", text) >=
                   0);
    if (is_new && !is_joined && earlier[0] != '\0') {
        repeats->is_replaced[id] = true;
    }
    free(repeats->values[id]);
    repeats->values[id] = now;
    if (repeat == REPEAT_JOINS) {
        *value = now;
    }
}

void repeats_finish(struct repeats *repeats)
{
    for (size_t id = 0; id < FLAGS_COUNT; id++) {
        free(repeats->values[id]);
    }
}
