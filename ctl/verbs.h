/* The table of verbs. Each verb describes and runs itself, in the folder of its feature. */
#ifndef RAFTOGRAM_CTL_VERBS_H
#define RAFTOGRAM_CTL_VERBS_H

#include "cli/arguments.h"
#include "cli/flags.h"
#include "cli/verb.h"
#include "client/cluster.h"

#include <stdio.h>

extern const struct verb verb_status;
extern const struct verb verb_channels;
extern const struct verb verb_channel;
extern const struct verb verb_create;
extern const struct verb verb_send;
extern const struct verb verb_dm;
extern const struct verb verb_conversations;
extern const struct verb verb_call;
extern const struct verb verb_history;
extern const struct verb verb_tail;
extern const struct verb verb_search;
extern const struct verb verb_inbox;
extern const struct verb verb_pin;
extern const struct verb verb_schedule;
extern const struct verb verb_remind;
extern const struct verb verb_scheduled;
extern const struct verb verb_file;
extern const struct verb verb_hook;
extern const struct verb verb_app;
extern const struct verb verb_get;
extern const struct verb verb_put;
extern const struct verb verb_del;
extern const struct verb verb_keys;
extern const struct verb verb_transfer_leader;
extern const struct verb verb_backup;
extern const struct verb verb_verify;
extern const struct verb verb_compact;
extern const struct verb verb_member;
extern const struct verb verb_upgrade;
extern const struct verb verb_login;
extern const struct verb verb_logout;
extern const struct verb verb_whoami;
extern const struct verb verb_totp;
extern const struct verb verb_user;
extern const struct verb verb_end_user;
extern const struct verb verb_group;
extern const struct verb verb_retention;
extern const struct verb verb_hold;
extern const struct verb verb_emoji;
extern const struct verb verb_invite;
extern const struct verb verb_events;
extern const struct verb verb_mail;
extern const struct verb verb_organization;
extern const struct verb verb_notifications;
extern const struct verb verb_import;
extern const struct verb verb_export;
extern const struct verb verb_token;
extern const struct verb verb_init;
extern const struct verb verb_completion;
extern const struct verb verb_version;
extern const struct verb verb_help;

extern const struct verb *const verbs_all[];

/* Prints the help of all verbs, and of one. */
void verbs_print_overview(FILE *file);
void verbs_print_help(const struct verb *verb);

#endif
