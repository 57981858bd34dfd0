# The simulator of the Raft core alone. Its checks and faults are those of tests/lib/raft_cluster.
add_executable(raftogram-core-sim raft_sim.c)
raftogram_target(raftogram-core-sim)
target_include_directories(raftogram-core-sim PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(raftogram-core-sim PRIVATE raftogram_testlib raftogram_raft)

add_test(NAME core_sim COMMAND raftogram-core-sim --runs 300)
set_tests_properties(core_sim PROPERTIES TIMEOUT 300 LABELS sim)

# Only seeds from 5000000000 on have replicas.
add_test(NAME core_sim_replicas COMMAND raftogram-core-sim --members --seed 5000000000 --runs 150)
set_tests_properties(core_sim_replicas PROPERTIES TIMEOUT 300 LABELS sim)

# From 6000000000 on, frequent read rounds ask only a majority, as in the daemon.
add_test(NAME core_sim_reads COMMAND raftogram-core-sim --seed 6000000000 --runs 100)
set_tests_properties(core_sim_reads PROPERTIES TIMEOUT 300 LABELS sim)

# From 7000000000 on, a change of members is requested right after each wipe.
add_test(NAME core_sim_races COMMAND raftogram-core-sim --members --seed 7000000000 --runs 150)
set_tests_properties(core_sim_races PROPERTIES TIMEOUT 300 LABELS sim)

# Seeds that once failed, each for another reason.
foreach(seed 615 3455 4483 20718 127311 3003962)
  add_test(NAME core_sim_seed_${seed} COMMAND raftogram-core-sim --seed ${seed})
  set_tests_properties(core_sim_seed_${seed} PROPERTIES TIMEOUT 60 LABELS sim)
endforeach()

# The simulator of whole nodes: the node's own sources, with small bounds, so that a short run fills
# segments, batches and chunks many times over.
file(GLOB_RECURSE NODE_SIM_NODE_SOURCES CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/node/base/*.c
     ${CMAKE_SOURCE_DIR}/node/raft/*.c ${CMAKE_SOURCE_DIR}/node/storage/*.c
     ${CMAKE_SOURCE_DIR}/node/store/*.c ${CMAKE_SOURCE_DIR}/node/backup/*.c
     ${CMAKE_SOURCE_DIR}/node/chat/*.c
     ${CMAKE_SOURCE_DIR}/node/driver/*.c ${CMAKE_SOURCE_DIR}/node/services/job_list.c
     ${CMAKE_SOURCE_DIR}/node/services/*_job.c ${CMAKE_SOURCE_DIR}/node/services/*_jobs.c)
list(REMOVE_ITEM NODE_SIM_NODE_SOURCES ${CMAKE_SOURCE_DIR}/node/base/mailbox.c # node_sim_mailbox.c
                                       ${CMAKE_SOURCE_DIR}/node/base/gzip.c)
list(APPEND NODE_SIM_NODE_SOURCES ${CMAKE_SOURCE_DIR}/node/peer/wire.c)
# What the job end_streams needs to compose an answer, and send_scheduled to find a next time.
foreach(part streams/answer streams/final_edit attention/mentions attention/mention_text
             scheduled/repeat notices/zone)
  list(APPEND NODE_SIM_NODE_SOURCES ${CMAKE_SOURCE_DIR}/node/services/${part}.c)
endforeach()
file(GLOB NODE_SIM_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/node_sim*.c
     ${CMAKE_CURRENT_SOURCE_DIR}/generators/*.c)
add_executable(raftogram-sim ${NODE_SIM_SOURCES} ${NODE_SIM_NODE_SOURCES}
               ../lib/fs_memory.c ../lib/store_memory.c ../lib/store_digest.c)
raftogram_target(raftogram-sim)
target_include_directories(raftogram-sim PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}
                           ${CMAKE_CURRENT_SOURCE_DIR}/.. ${CMAKE_SOURCE_DIR}/node)
target_compile_options(raftogram-sim PRIVATE -include ${CMAKE_CURRENT_SOURCE_DIR}/node_sim_bounds.h)
target_link_libraries(raftogram-sim PRIVATE raftogram_blocks raftogram_proto
                      PkgConfig::XXHASH PkgConfig::LMDB PkgConfig::LIBCRYPTO Threads::Threads)
# For node_sim_old_release.c.
foreach(function first_command_due_ns push_first_command awaits_first_command is_too_new add_event
                 mind_leavers)
  target_link_options(raftogram-sim PRIVATE LINKER:--wrap=node_${function})
endforeach()

# The seeds that once failed, and 500 fixed ones. ./do sim takes new seeds each time.
add_test(NAME node_sim COMMAND raftogram-sim --kept tests/sim/kept_seeds --seed 1 --runs 500
         WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(node_sim PROPERTIES TIMEOUT 600 LABELS sim)
# Those with the label sim_long run in the stage `mutants`.
# Only seeds from 1000000000 on have uploads, about a third of them.
add_test(NAME node_sim_files COMMAND raftogram-sim --files --seed 1000000000 --runs 450)
set_tests_properties(node_sim_files PROPERTIES TIMEOUT 600 LABELS sim_long)
# Open uploads, from 10000000000 on.
add_test(NAME node_sim_open_uploads COMMAND raftogram-sim --files --seed 10000000000 --runs 300)
set_tests_properties(node_sim_open_uploads PROPERTIES TIMEOUT 600 LABELS sim_long)
# The same for webhooks, from 2000000000 on.
add_test(NAME node_sim_hooks COMMAND raftogram-sim --hooks --seed 2000000000 --runs 240)
set_tests_properties(node_sim_hooks PROPERTIES TIMEOUT 600 LABELS sim_long)
# From 4000000000 on, two thirds have large stores: logs are kept, and former leaders send snapshots.
add_test(NAME node_sim_outages COMMAND raftogram-sim --seed 4000000000 --runs 120)
set_tests_properties(node_sim_outages PROPERTIES TIMEOUT 600 LABELS sim_long)
# And for replicas, from 5000000000 on.
add_test(NAME node_sim_replicas COMMAND raftogram-sim --members --seed 5000000000 --runs 220)
set_tests_properties(node_sim_replicas PROPERTIES TIMEOUT 600 LABELS sim_long)
# From 6000000000 on, frequent read rounds ask only a majority.
add_test(NAME node_sim_reads COMMAND raftogram-sim --seed 6000000000 --runs 60)
set_tests_properties(node_sim_reads PROPERTIES TIMEOUT 600 LABELS sim_long)
# From 8000000000 on, a third have a team, and from 18000000000 on it has all generators. These
# must exercise every kind of command and every job. As the longest test, it starts first and gets a
# CPU to itself.
add_test(NAME node_sim_team COMMAND raftogram-sim --team --coverage --seed 18000000000 --runs 1440)
set_tests_properties(node_sim_team PROPERTIES TIMEOUT 600 LABELS sim_long PROCESSORS 3 COST 1000)
# From 14000000000 on, the team also rewrites its messages.
add_test(NAME node_sim_rewrites COMMAND raftogram-sim --team --seed 14000000000 --runs 150)
set_tests_properties(node_sim_rewrites PROPERTIES TIMEOUT 600 LABELS sim_long)
# Seeds as ./do sim draws them: any of the above may come together.
add_test(NAME node_sim_mixed COMMAND raftogram-sim --seed 9000000000 --runs 86)
set_tests_properties(node_sim_mixed PROPERTIES TIMEOUT 600 LABELS sim_long)
add_test(NAME node_sim_repeats COMMAND raftogram-sim --seed 1 --runs 50 --twice)
set_tests_properties(node_sim_repeats PROPERTIES TIMEOUT 300 LABELS sim_long)
