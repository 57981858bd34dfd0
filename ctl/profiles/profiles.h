/* A person's title, pronouns and phone number, for the subcommand user. */
#ifndef RAFTOGRAM_CTL_PROFILES_H
#define RAFTOGRAM_CTL_PROFILES_H

#include "accounts/accounts.h"
#include "verbs.h"

/* Prints a line for each part that the user has. */
void profiles_print(const Raftogram__V1__User *user);
/* Sets the part that the first operand names to the second. */
int profiles_set(struct cluster *cluster, const struct arguments *arguments);

#endif
