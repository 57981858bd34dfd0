/* Bounds so small that a short run reaches them. The compiler is told to include this before each
 * source of the simulated node (-include); the mutants are built with it, too. */
#ifndef RAFTOGRAM_TESTS_NODE_SIM_BOUNDS_H
#define RAFTOGRAM_TESTS_NODE_SIM_BOUNDS_H

#define NODE_PROPOSE_BYTES_MAX 4096u
#define NODE_PENDING_BYTES_MAX 4096u
#define NODE_LOG_SLACK_BYTES 2048u
#define NODE_OWN_ENTRIES_MAX (-1)
#define CHAT_HASH_ENTRIES 16u
#define AGEING_INTERVAL_NS (200 * NS_PER_MS)
#define AGEING_RECORD_PASSES 2u
#define ERASURE_STEP_ITEMS 2
#define UPKEEP_STEP_RECORDS 3
#define MOVE_STEP_RECORDS 3
#define FENCE_MESSAGES 8
#define COMMAND_RECORDS_MAX 3
#define KNOWN_IDS_BYTES_MIN 64u
#define KNOWN_IDS_BYTES_MAX 1024u
#define NODE_COMPLETE_TURN_MAX 4u
#define SNAPSHOT_CHUNK_BYTES 4096u
#define RAFT_APPEND_ENTRIES_MAX 64
#define RAFT_APPEND_BYTES_MAX 4096u
#define FILE_CHUNK_BYTES 256u
#define FILE_UNATTACHED_MAX 3
#define FILE_UNATTACHED_MS 1500
#define FILE_SILENT_MS 700
#define FILE_SWEPT_MAX 3
#define FILE_SWEPT_CHUNKS_MAX 3
#define FILE_LOOKS_MAX 3
#define SLACK_REACTION_KEPT_MS 500
#define SLACK_FORGET_INTERVAL_MS 500

#endif
