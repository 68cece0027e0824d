add_subdirectory(sim)

# The simulated twin: what simulations of groups put their replicas' stores on.
catamaran_library(NAME catamaran_raft_sim_store SOURCES store/sim_store.cc DEPS catamaran_raft_store)
# Cores in a group, whole nodes in the simulated world, RocksDB on the simulated disk, and scripts for stores.
catamaran_library(
  NAME catamaran_raft_testing
  SOURCES core/test_group.cc driver/driver_group.cc store/sim_rocks_env.cc store/store_script.cc
  DEPS catamaran_raft_driver catamaran_raft_rocks catamaran_raft_sim_store catamaran_sim GTest::gtest)
catamaran_test(NAME raft_test FOLDERS core driver recovery store DEPS catamaran_raft_recovery catamaran_raft_testing)
catamaran_fuzzer(NAME raft_message_fuzz SOURCES core/raft_message_fuzz.cc DEPS catamaran_raft_core)
catamaran_fuzzer(NAME raft_record_fuzz SOURCES core/raft_record_fuzz.cc DEPS catamaran_raft_core)

# `catamarand recover-quorum` on real stores.
catamaran_binary(
  NAME raft_recovery_make_stores
  SOURCES recovery/make_stores.cc
  LEVEL COLD
  DEPS catamaran_raft_rocks catamaran_storage)
catamaran_check(
  NAME recover_quorum_check
  COMMAND python3 tests/raft/recovery/recover_quorum_check.py $<TARGET_FILE:catamarand>
          $<TARGET_FILE:raft_recovery_make_stores>)

# Power cuts on a real file system. Skipped, with a word, where the machine can't mount.
catamaran_binary(NAME raft_store_writer SOURCES store/store_writer.cc LEVEL COLD DEPS catamaran_raft_rocks)
catamaran_check(
  NAME raft_store_power_cut
  COMMAND python3 tests/raft/store/power_cut_test.py $<TARGET_FILE:raft_store_writer>
  TIMEOUT 300)
set_tests_properties(raft_store_power_cut PROPERTIES SKIP_RETURN_CODE 77)
