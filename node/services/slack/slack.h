/* The service `slack`: the state behind Slack's API: tickets, leases and positions. */
#ifndef RAFTOGRAM_SERVICES_SLACK_H
#define RAFTOGRAM_SERVICES_SLACK_H

#include "services/slack/streams.h"
#include "services/slack/ticket.h"

extern const struct service slack_service;

#endif
