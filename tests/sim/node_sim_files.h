/* What the clients that upload (node_sim_files.c) share with the model that checks them
 * (node_sim_files_model.c).
 *
 * Uploads are numbered from 1. A file's id begins with that number, and its contents follow from
 * it. Files go to the channels of the other clients, who trim, purge and delete them. */
#ifndef RAFTOGRAM_TESTS_SIM_NODE_SIM_FILES_H
#define RAFTOGRAM_TESTS_SIM_NODE_SIM_FILES_H

#include "chat/files/file.h"
#include "node_sim.h"

#define SIM_UPLOADS 60
#define SIM_UPLOADERS 2
#define SIM_FILE_CHUNKS_MAX 5
#define SIM_FILE_BYTES_MAX (SIM_FILE_CHUNKS_MAX * FILE_CHUNK_BYTES)

/* A file as of one entry. */
struct sim_file_state {
    raft_index index;
    size_t previous; /* the position of its state before; 0: none */
    unsigned state;  /* enum file_state; 0: there is no record */
    raft_index life;
    uint64_t sequence;
    uint64_t size_bytes;
    unsigned chunks; /* a bit for each that is stored */
    unsigned chunk_count;
    int64_t changed_ms;
    uint64_t resumption;
    raft_index opened_index; /* 0: it is not open */
};

struct sim_upload {
    /* What the client chose. */
    unsigned channel;
    unsigned owner;
    uint32_t size_bytes;
    bool is_announced;
    uint64_t resumption; /* of its newest request; 0: it cannot be continued */

    /* The model. */
    size_t newest;                                           /* position in `states` */
    bool outcomes[FILE_ABORT + 1][COMMAND_OUTCOME_LAST + 1]; /* that its entries have had */
    raft_index claimed_index; /* the last entry that wanted to attach it, */
    sim_operation claimed_by; /*   and its message */
    bool was_missed;          /* by a message */
};

struct sim_chunk_entry {
    raft_index index;
    raft_term term;
    uint64_t cost;
};

struct sim_files {
    struct sim_upload uploads[SIM_UPLOADS + 1];
    unsigned upload_count;
    unsigned open_count;
    struct buf states; /* of struct sim_file_state, in the order of the log; [0]: no record */
    struct buf chunk_entries; /* of struct sim_chunk_entry: all that any log has held */
};

struct sim_file_id {
    uint8_t data[FILE_ID_BYTES];
};

struct sim_file_id sim_file_id(unsigned number);
void sim_file_contents(unsigned number, uint8_t out[SIM_FILE_BYTES_MAX]);
void sim_uploader_key(unsigned uploader, uint8_t out[ACCOUNT_KEY_BYTES]);
struct sim_file_state sim_file_at(const struct sim_files *files, unsigned number, raft_index index);
/* True while the leader has a file to remove, now or when it has waited long enough. */
bool sim_files_have_leftovers(const struct sim *sim);

#endif
