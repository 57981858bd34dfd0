/* The service `policy`: who may post, reply, mention everyone and curate in a channel. */
#ifndef RAFTOGRAM_SERVICES_POLICY_H
#define RAFTOGRAM_SERVICES_POLICY_H

extern const struct service policy_service;

#endif
