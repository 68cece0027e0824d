catamaran_binary(
  NAME catamaran_metadata_sim
  SOURCES checker.cc checker_answers.cc checker_brokers.cc checker_partitions.cc cluster.cc faults.cc
          metadata_sim_main.cc mistakes.cc node.cc plan.cc schemas.cc watcher.cc workload.cc
  DEPS catamaran_campaign catamaran_metadata catamaran_raft_sim_store catamaran_sim
  GRPC)
catamaran_only_for(catamaran_simulations catamaran_metadata_sim)

# catamaran_metadata_sim_check(NAME arguments...): a run of fixed seeds as a test.
function(catamaran_metadata_sim_check name)
  catamaran_check(NAME ${name} COMMAND catamaran_metadata_sim ${ARGN} TIMEOUT 300 LABELS sim)
endfunction()
# A wiped node whose new admission was lost with the leader that made it.
catamaran_metadata_sim_check(metadata_sim_lost_admission --seed=77)
# A voter that had just lost its directory when another one was removed.
catamaran_metadata_sim_check(metadata_sim_lost_voter --seed=184694332)
# A refusal that arrived after the next leader had got the call.
catamaran_metadata_sim_check(metadata_sim_late_refusal --seed=184694373)
if(NOT CATAMARAN_SANITIZE)
  catamaran_metadata_sim_check(metadata_sim_twins --start=1 --seeds=5 --twin)
  # These seeds see every fault, command and election. Those that the stage sim draws can miss the rarest.
  catamaran_metadata_sim_check(metadata_sim_coverage --start=1 --seeds=100 --coverage)
endif()
