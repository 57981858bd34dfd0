/* The rows of the service `app_features`, which refuse every call. */
#include "dispatch/handler.h"
#include "services/app_features/app_features.h"

static const struct method_row methods[] = {
    METHOD(SET_APP_FEATURES, "SetAppFeatures", ANY_CALLER, 0, work_refuse_unary,
           work_finish_with_outcome),
    METHOD(LIST_APPS, "ListApps", ANY_CALLER, 0, work_refuse_unary, work_finish_with_outcome),
    {0},
};

const struct service app_features_service = {.methods = {methods}};
