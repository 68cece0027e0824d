catamaran_test(
  NAME replica_parts_test
  SOURCES maintenance_rounds_test.cc parts_test.cc
  DEPS catamaran_replication)
catamaran_test(
  NAME replica_pair_test
  SOURCES pair_test.cc
  DEPS catamaran_replica catamaran_metadata catamaran_sim)
set(explorer_sources explorer.cc explorer_main.cc)
catamaran_binary(
  NAME replica_explorer
  SOURCES ${explorer_sources}
  DEPS catamaran_replica catamaran_metadata)
set(worlds 300000)
if(CATAMARAN_SANITIZE)
  set(worlds 50000)
endif()
foreach(durability sync async)
  foreach(start all one-outside)
    set(options --${durability} --worlds=${worlds})
    if(start STREQUAL "one-outside")
      list(APPEND options --one-outside)
    endif()
    add_test(NAME replica_explorer_${durability}_${start} COMMAND replica_explorer ${options})
    set_tests_properties(replica_explorer_${durability}_${start} PROPERTIES TIMEOUT 300 LABELS sim
                         ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
  endforeach()
endforeach()
add_test(NAME replica_explorer_damaged
         COMMAND replica_explorer --damages=1 --records=1 --crashes=1 --worlds=${worlds})
set_tests_properties(replica_explorer_damaged PROPERTIES TIMEOUT 300 LABELS sim
                     ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
if(TARGET catamaran_replica_with_bugs)
  catamaran_binary(
    NAME replica_explorer_bugs
    SOURCES ${explorer_sources}
    DEPS catamaran_replica_with_bugs catamaran_metadata)
  target_compile_definitions(replica_explorer_bugs PRIVATE CATAMARAN_REPLICA_BUGS)
  foreach(bug committed_set_only commits_below_minimum joins_unseen agrees_by_end)
    add_test(NAME replica_explorer_finds_${bug}
             COMMAND replica_explorer_bugs --bug=${bug} --crashes=1 --one-outside)
    set_tests_properties(replica_explorer_finds_${bug} PROPERTIES TIMEOUT 300 LABELS sim)
  endforeach()
  catamaran_binary(
    NAME replica_pair_bugs
    SOURCES pair_test.cc
    DEPS catamaran_replica_with_bugs catamaran_metadata catamaran_sim GTest::gmock GTest::gtest_main)
  target_compile_definitions(replica_pair_bugs PRIVATE CATAMARAN_REPLICA_BUGS)
  add_test(NAME replica_pair_finds_trusts_old_copies
           COMMAND replica_pair_bugs --gtest_filter=ReplicaCopiesTest.*)
  set_tests_properties(replica_pair_finds_trusts_old_copies PROPERTIES TIMEOUT 60 WILL_FAIL TRUE LABELS sim)
  add_test(NAME replica_explorer_finds_rebuilds_unasked
           COMMAND replica_explorer_bugs --bug=rebuilds_unasked --one-outside --records=1 --held=1
                   --crashes=0 --damages=1)
  set_tests_properties(replica_explorer_finds_rebuilds_unasked PROPERTIES TIMEOUT 300 LABELS sim)
endif()
