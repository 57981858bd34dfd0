/* What the clients of accounts (node_sim_accounts.c) share with the model that checks them
 * (node_sim_accounts_model.c).
 *
 * User n has the id "un". Operations are numbered from 1. A token or invite has the number of the
 * operation that creates it, and that number is the start of its hash. */
#ifndef RAFTOGRAM_TESTS_SIM_NODE_SIM_ACCOUNTS_H
#define RAFTOGRAM_TESTS_SIM_NODE_SIM_ACCOUNTS_H

#include "node_sim.h"

#define SIM_USERS 12
#define SIM_ACCOUNT_OPERATIONS 200

enum sim_role { SIM_WRITER = 1 << 0, SIM_ADMIN = 1 << 1 };

struct sim_user {
    char id[8];
    uint8_t key[ACCOUNT_KEY_BYTES];
    bool exists;
    bool is_disabled;
    unsigned invite; /* that they came by, from format 14 on; 0: none */
    unsigned roles;
    raft_index restricted; /* the last entry that took access away */
};

struct sim_token {
    enum account_token_kind kind; /* 0: never created */
    bool is_valid;
    unsigned owner;
    unsigned roles; /* of an invite, as all below */
    uint64_t uses;
    uint64_t uses_left;
    uint64_t session; /* whose revocation ends it; 0: none */
};

struct sim_accounts {
    /* The model, as of the last committed entry. Invite 0 is the setup code. */
    struct sim_user users[SIM_USERS];
    struct sim_token tokens[SIM_ACCOUNT_OPERATIONS + 1];
    uint32_t outcomes[SIM_ACCOUNT_OPERATIONS + 1]; /* a bit for each that an entry has had */
    raft_index changed;                            /* the last account command */
    raft_index compared[SIM_NODES_MAX];            /* the same, when a node was last compared */

    /* The clients. */
    unsigned operation_count;
    unsigned open_count;
};

struct sim_hash {
    uint8_t data[ACCOUNT_HASH_BYTES];
};

struct sim_hash sim_hash_of(unsigned token);
/* Converts between enum sim_role and a list of names. */
struct bytes sim_role_list(unsigned roles);
unsigned sim_roles_in(struct bytes list);

void sim_accounts_init_model(struct sim_accounts *accounts);

#endif
