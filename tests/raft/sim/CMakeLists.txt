catamaran_binary(
  NAME catamaran_raft_sim
  SOURCES checker.cc checker_messages.cc faults.cc group.cc history.cc liveness.cc plan.cc raft_sim_main.cc replica.cc
          state_machine.cc workload.cc
  DEPS catamaran_campaign catamaran_raft_core absl::strings)
catamaran_only_for(catamaran_simulations catamaran_raft_sim)

# catamaran_raft_sim_check(NAME arguments...): a run of fixed seeds as a test.
function(catamaran_raft_sim_check name)
  catamaran_check(NAME ${name} COMMAND catamaran_raft_sim ${ARGN} TIMEOUT 300 LABELS sim)
endfunction()
catamaran_raft_sim_check(raft_sim_twins --start=1 --seeds=20 --twin)
# Learners that lag by a thousand entries and get one a round trip, of 300 ms.
catamaran_raft_sim_check(raft_sim_slow_links --seed=5063015)
catamaran_raft_sim_check(raft_sim_readers --readers --start=1 --seeds=40)
catamaran_raft_sim_check(raft_sim_many_learners --many-learners --seed=1)
