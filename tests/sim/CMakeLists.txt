catamaran_library(
  NAME catamaran_sim
  SOURCES sim_disk.cc sim_executor.cc sim_file_data.cc sim_file_system.cc sim_network.cc
  DEPS catamaran_base)
catamaran_test(
  NAME sim_disk_test
  SOURCES sim_file_system_test.cc
  DEPS catamaran_sim)
catamaran_test(
  NAME sim_world_test
  SOURCES sim_world_test.cc
  DEPS catamaran_sim)

if(CATAMARAN_WITH_GRPC)
  catamaran_library(
    NAME catamaran_sim_scenario
    SOURCES fault_driver.cc history.cc history_ages.cc history_places.cc replica_checker.cc saboteur.cc scenario.cc sim_admin.cc sim_broker.cc
            sim_carrier.cc sim_clients.cc sim_front.cc sim_mover.cc sim_plan.cc sim_remote_calls.cc sim_server.cc sim_witness.cc
            slow_disk_trial.cc
    DEPS catamaran_sim catamaran_raft_sim_store catamaran_broker_parts catamaran_client
    GRPC)
  catamaran_test(
    NAME sim_start_stop_test
    SOURCES start_stop_test.cc
    DEPS catamaran_sim_scenario
    GRPC)
  catamaran_test(
    NAME sim_any_broker_test
    SOURCES any_broker_test.cc
    DEPS catamaran_sim_scenario
    GRPC)
  if(TARGET catamaran_metadata_with_bugs)
    catamaran_binary(
      NAME sim_any_broker_bugs
      SOURCES any_broker_test.cc
      DEPS $<LINK_LIBRARY:WHOLE_ARCHIVE,catamaran_metadata_with_bugs> catamaran_sim_scenario GTest::gtest_main
      GRPC)
    foreach(test ABrokerThatIsCutOffSendsNoReaderToAnotherOffset ACoordinatorThatIsCutOffGivesNoOldOffsets)
      add_test(NAME sim_any_broker_finds_${test} COMMAND sim_any_broker_bugs --gtest_filter=*.${test})
      set_tests_properties(sim_any_broker_finds_${test} PROPERTIES TIMEOUT 120 WILL_FAIL TRUE LABELS sim)
    endforeach()
  endif()
  # With the broker's allocator: a quarter faster.
  catamaran_binary(
    NAME catamaran_sim_run
    SOURCES sim_main.cc
    DEPS catamaran_sim_scenario jemalloc
    GRPC)

  # The same over replicas with planted bugs; --bug=NAME turns one on.
  if(TARGET catamaran_replica_with_bugs)
    catamaran_binary(
      NAME catamaran_sim_bugs
      SOURCES sim_main.cc
      DEPS $<LINK_LIBRARY:WHOLE_ARCHIVE,catamaran_replica_with_bugs> catamaran_sim_scenario jemalloc
      GRPC)
    add_test(NAME sim_cluster_finds_planted_bugs
             COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/planted_bugs.py $<TARGET_FILE:catamaran_sim_bugs>)
    set_tests_properties(sim_cluster_finds_planted_bugs PROPERTIES TIMEOUT 600 LABELS sim)
  endif()

  # catamaran_sim_check(NAME arguments...): a run of fixed seeds as a test.
  function(catamaran_sim_check name)
    add_test(NAME ${name} COMMAND catamaran_sim_run ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    set_tests_properties(${name} PROPERTIES TIMEOUT 300 LABELS sim ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
  endfunction()
  catamaran_sim_check(sim_seeds --start=1 --seeds=40)
  catamaran_sim_check(sim_twins --start=1 --seeds=5 --twin)
  # Several times slower under a sanitizer.
  set(cluster_seeds 25)
  if(CATAMARAN_SANITIZE)
    set(cluster_seeds 6)
  endif()
  catamaran_sim_check(sim_cluster_seeds --brokers=3 --start=1 --seeds=${cluster_seeds})
  catamaran_sim_check(sim_cluster_of_five --brokers=5 --start=1 --seeds=5)
  catamaran_sim_check(sim_cluster_moves --brokers=4 --moves --start=1 --seeds=${cluster_seeds})
  catamaran_sim_check(sim_cluster_twins --brokers=3 --start=101 --seeds=3 --twin)
  if(NOT CATAMARAN_SANITIZE)
    # So many seeds see every fault and every way out of it.
    catamaran_sim_check(sim_coverage --start=61 --seeds=120 --coverage)
    # Planted bugs, each to be found within so many seeds.
    foreach(planted sync_lies=10 directory_sync_lies=10 sync_retried=240 early_sync_answer=60
            tail_cut_too_far=30 appends_twice=10 unknown_as_rejected=40 record_skipped=10)
      string(REPLACE "=" ";" planted ${planted})
      list(GET planted 0 bug)
      list(GET planted 1 seeds)
      catamaran_sim_check(sim_finds_${bug} --sabotage=${bug} --start=1 --seeds=${seeds})
    endforeach()
    catamaran_sim_check(sim_finds_clock_believed --brokers=3 --sabotage=clock_believed --start=2000 --seeds=100)
    catamaran_sim_check(sim_finds_slow_disk_unseen --brokers=3 --sabotage=slow_disk_unseen --start=1 --seeds=40)
  endif()
endif()
