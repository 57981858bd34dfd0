#include "dispatch/handler.h"
#include "services/slack/slack.h"

const struct service slack_service = {0};
