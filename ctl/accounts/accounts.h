/* What the subcommands that call raftogram.v1.Accounts share. */
#ifndef RAFTOGRAM_CTL_ACCOUNTS_H
#define RAFTOGRAM_CTL_ACCOUNTS_H

#include "cli/arguments.h"
#include "cli/output.h"
#include "client/cluster.h"
#include "raftogram/v1/accounts.pb-c.h"

#include <stdio.h>

/* Returns 0 and the caller's description, or an exit code as cluster_call() does. */
[[nodiscard]] int accounts_ask_who(struct cluster *cluster, Raftogram__V1__UserResponse **out);
/* Makes one attempt, for a command that only warns. Returns NULL on failure. */
[[nodiscard]] Raftogram__V1__GetUsersResponse *accounts_try_users(struct cluster *cluster,
                                                                  const struct arguments *arguments,
                                                                  char **ids, size_t count);
/* For a command that has found nothing of a user: says on stderr if the cluster has accounts, and
 * none with this id. That is no error, since the subject of a JWT needs no account. */
void accounts_warn_if_unknown(struct cluster *cluster, const struct arguments *arguments,
                              const char *user_id);

enum user_columns { USER_COLUMNS_PUBLIC, USER_COLUMNS_ROLES, USER_COLUMNS_ALL };
struct table accounts_user_table(enum user_columns columns);
/* Accepts NULL. */
void accounts_add_user(struct table *table, const Raftogram__V1__User *user);
/* Prints the response as a table or as JSON. */
void accounts_print_user(const Raftogram__V1__UserResponse *response, bool is_json);

/* Prints one line for people, with its control characters escaped. */
void accounts_say(FILE *file, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints the response with -o json, and otherwise that line on stdout. */
[[gnu::format(printf, 3, 4)]] void accounts_report(const struct arguments *arguments,
                                                   const ProtobufCMessage *response,
                                                   const char *format, ...);

#define ACCOUNTS_TIME_BYTES 32
/* Writes the time in UTC, or "never" for 0. Returns `out`. */
const char *accounts_format_time(int64_t unix_ms, char out[ACCOUNTS_TIME_BYTES]);

#endif
