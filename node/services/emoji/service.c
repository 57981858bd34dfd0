/* The rows of the service `emoji`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/emoji/emoji.h"

static const struct method_row methods[] = {
    METHOD(SET_EMOJI, "SetEmoji", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    METHOD(DELETE_EMOJI, "DeleteEmoji", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    METHOD(LIST_EMOJI, "ListEmoji", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    METHOD(GET_EMOJI, "GetEmoji", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    {0},
};

const struct service emoji_service = {.methods = {methods}};
