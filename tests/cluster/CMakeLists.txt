# Preloaded into brokers.
foreach(name failing_sync stuck_io)
  add_library(${name} MODULE ${name}.cc)
  target_compile_options(${name} PRIVATE -fPIC)
endforeach()

catamaran_binary(
  NAME cluster_faults
  SOURCES any_broker.cc broker_failover.cc cluster_faults.cc companion.cc disks.cc fault_storm.cc file_damage.cc
          flaky_bucket.cc group_kills.cc group_members.cc kept_records.cc login.cc quorum_kills.cc replica_kills.cc
          slow_disk.cc stuck_follower.cc subcommand.cc table_clients.cc transfers.cc
  DEPS catamaran_client catamaran_harness GTest::gmock  # GoogleTest is in the level's precompiled header
  LEVEL TEST
  GRPC)
target_compile_definitions(cluster_faults PRIVATE FAILING_SYNC="$<TARGET_FILE:failing_sync>"
                                                  STUCK_IO="$<TARGET_FILE:stuck_io>"
                                                  SOURCE_ROOT="${PROJECT_SOURCE_DIR}")
add_dependencies(cluster_faults failing_sync stuck_io)
catamaran_benchmark(
  NAME cluster_rates
  SOURCES cluster_rates.cc group_rates.cc metadata_rates.cc subcommand.cc
  DEPS catamaran_client catamaran_harness
  GRPC)

# cluster_check(name subcommand [flag ...]). These tests mostly wait. Without root, those that need it are skipped.
function(cluster_check name subcommand)
  catamaran_check(NAME ${name}_check LABELS cluster TIMEOUT 400
    COMMAND $<TARGET_FILE:cluster_faults> ${subcommand} $<TARGET_FILE:catamarand> ${ARGN})
  set_tests_properties(${name}_check PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

cluster_check(any_broker any_broker)
cluster_check(broker_failover broker_failover --partitions=300 --rounds=1)
cluster_check(group_kills group_kills --kills=3)
cluster_check(quorum_cuts quorum_kills --cuts=4 --kills=1)
cluster_check(quorum_kills quorum_kills --kills=6 --stops=2)
cluster_check(replica_cuts replica_kills --cuts=2 --async)
cluster_check(replica_kills replica_kills --kills=4 --stops=1)
cluster_check(replica_moves replica_kills --moves=4)
if(NOT CATAMARAN_SANITIZE)  # the address sanitizer allows no preloaded library
  cluster_check(fault_storm fault_storm --minutes=1)
  cluster_check(slow_disk slow_disk)
  cluster_check(stuck_follower stuck_follower)
endif()
catamaran_check(NAME cluster_operations_test LABELS cluster TIMEOUT 600
  COMMAND python3 tests/cluster/operations_test.py --catamaran $<TARGET_FILE:catamaran>
          --catamarand $<TARGET_FILE:catamarand>)
foreach(suite DiskFull Settings Losses)
  catamaran_check(NAME cluster_warnings_test.${suite} LABELS cluster TIMEOUT 600
    COMMAND python3 tests/cluster/warnings_test.py --catamaran $<TARGET_FILE:catamaran>
            --catamarand $<TARGET_FILE:catamarand> ${suite})
endforeach()
# damage_check(name suite ...): these tests import confluent_kafka, which a fixture of tests/kafka installs.
function(damage_check name)
  foreach(suite ${ARGN})
    catamaran_check(NAME cluster_${name}.${suite} LABELS cluster TIMEOUT 600
      COMMAND ${PROJECT_SOURCE_DIR}/build/kafka/venv/bin/python tests/cluster/${name}.py
              --catamaran $<TARGET_FILE:catamaran> --catamarand $<TARGET_FILE:catamarand> ${suite})
    set_tests_properties(cluster_${name}.${suite} PROPERTIES FIXTURES_REQUIRED kafka_python_clients)
  endforeach()
endfunction()

damage_check(damage_cases_test Elections Holes FullDisks)
if(NOT CATAMARAN_SANITIZE)  # too slow for so many partitions
  damage_check(damage_matrix_test Killed KilledWithJournal Stopped)
endif()
catamaran_check(NAME cluster_broker_tls_test LABELS cluster TIMEOUT 600
  COMMAND python3 tests/cluster/broker_tls_test.py --catamaran $<TARGET_FILE:catamaran>
          --catamarand $<TARGET_FILE:catamarand>)
catamaran_check(NAME cluster_tables_test LABELS cluster TIMEOUT 600
  COMMAND python3 tests/cluster/tables_test.py --catamaran $<TARGET_FILE:catamaran>
          --catamarand $<TARGET_FILE:catamarand> Faults Checks.test_the_contest_fails_without_fencing)
foreach(name rescue_test tier_test unconfirmed_test)
  catamaran_check(NAME cluster_${name} LABELS cluster
    COMMAND python3 tests/cluster/${name}.py --catamaran $<TARGET_FILE:catamaran>
            --catamarand $<TARGET_FILE:catamarand>)
endforeach()
if(NOT CATAMARAN_SANITIZE)  # the address sanitizer allows no preloaded library
  foreach(suite FullDisk Bucket Brokers Damage Work)
    catamaran_check(NAME cluster_advice_test.${suite} LABELS cluster TIMEOUT 600
      COMMAND env FAILING_SYNC=$<TARGET_FILE:failing_sync> python3 tests/cluster/advice_test.py
              --catamaran $<TARGET_FILE:catamaran> --catamarand $<TARGET_FILE:catamarand> ${suite})
  endforeach()
endif()
set(production_suites LargeMachine AddedBroker)
if(NOT CATAMARAN_SANITIZE)  # the address sanitizer allows no preloaded library
  list(APPEND production_suites HungReads)
endif()
foreach(suite ${production_suites})
  catamaran_check(NAME cluster_production_test.${suite} LABELS cluster TIMEOUT 300
    COMMAND env STUCK_IO=$<TARGET_FILE:stuck_io> python3 tests/cluster/production_test.py
            --catamaran $<TARGET_FILE:catamaran> --catamarand $<TARGET_FILE:catamarand> ${suite})
endforeach()
# Debian's Python has gRPC.
foreach(suite Calls Kills)
  catamaran_check(NAME cluster_queue_workers_test.${suite} LABELS cluster TIMEOUT 400
    COMMAND /usr/bin/python3 tests/cluster/queue_workers_test.py --catamaran $<TARGET_FILE:catamaran>
            --catamarand $<TARGET_FILE:catamarand> ${suite})
endforeach()
foreach(name access_test neighbour_test)
  catamaran_check(NAME cluster_${name} LABELS cluster TIMEOUT 600
    COMMAND /usr/bin/python3 tests/cluster/${name}.py --catamaran $<TARGET_FILE:catamaran>
            --catamarand $<TARGET_FILE:catamarand>)
endforeach()
catamaran_check(NAME cluster_soak_checks_test COMMAND python3 tests/cluster/soak/checks_test.py)
catamaran_sanitize_too(replica_kills_check cluster_damage_cases_test.Elections cluster_tier_test)
