if(TARGET catamarand)
  catamaran_binary(
    NAME quorum_kills
    SOURCES broker_group.cc quorum_kills.cc
    DEPS catamaran_client)
  catamaran_binary(
    NAME broker_failover
    SOURCES broker_group.cc broker_failover.cc
    DEPS catamaran_client catamaran_proto)
  catamaran_binary(
    NAME metadata_rates
    SOURCES broker_group.cc metadata_rates.cc
    DEPS catamaran_client catamaran_proto)
  catamaran_binary(
    NAME replica_kills
    SOURCES broker_group.cc kept_records.cc replica_kills.cc
    DEPS catamaran_client)
  # Preloaded into brokers, which the address sanitizer doesn't bear.
  if(NOT CATAMARAN_SANITIZE)
    add_library(failing_sync MODULE failing_sync.cc)
    target_compile_options(failing_sync PRIVATE -fPIC)
    catamaran_binary(
      NAME fault_storm
      SOURCES broker_group.cc disks.cc fault_storm.cc kept_records.cc
      DEPS catamaran_client)
    add_dependencies(fault_storm failing_sync)
    target_compile_definitions(fault_storm PRIVATE FAILING_SYNC="$<TARGET_FILE:failing_sync>")
    catamaran_check(
      NAME fault_storm_check
      COMMAND $<TARGET_FILE:fault_storm> $<TARGET_FILE:catamarand> --minutes=1
      TIMEOUT 400)
    set_tests_properties(fault_storm_check PROPERTIES SKIP_RETURN_CODE 77)
    catamaran_binary(
      NAME slow_disk
      SOURCES broker_group.cc kept_records.cc slow_disk.cc
      DEPS catamaran_client)
    add_dependencies(slow_disk failing_sync)
    target_compile_definitions(slow_disk PRIVATE FAILING_SYNC="$<TARGET_FILE:failing_sync>")
    catamaran_check(
      NAME slow_disk_check
      COMMAND $<TARGET_FILE:slow_disk> $<TARGET_FILE:catamarand>
      TIMEOUT 300)
    add_library(stuck_io MODULE stuck_io.cc)
    target_compile_options(stuck_io PRIVATE -fPIC)
    catamaran_binary(
      NAME stuck_follower
      SOURCES broker_group.cc kept_records.cc stuck_follower.cc
      DEPS catamaran_client)
    add_dependencies(stuck_follower stuck_io)
    target_compile_definitions(stuck_follower PRIVATE STUCK_IO="$<TARGET_FILE:stuck_io>")
    catamaran_check(
      NAME stuck_follower_check
      COMMAND $<TARGET_FILE:stuck_follower> $<TARGET_FILE:catamarand>
      TIMEOUT 300)
  endif()
  catamaran_binary(
    NAME group_kills
    SOURCES broker_group.cc group_kills.cc
    DEPS catamaran_client catamaran_proto)
  catamaran_binary(
    NAME group_rates
    SOURCES broker_group.cc group_rates.cc
    DEPS catamaran_client catamaran_proto)
  catamaran_check(
    NAME group_kills_check
    COMMAND $<TARGET_FILE:group_kills> $<TARGET_FILE:catamarand> --kills=3
    TIMEOUT 300)
  catamaran_binary(
    NAME any_broker
    SOURCES any_broker.cc broker_group.cc
    DEPS catamaran_client catamaran_proto
    GRPC)
  catamaran_check(
    NAME any_broker_check
    COMMAND $<TARGET_FILE:any_broker> $<TARGET_FILE:catamarand>
    TIMEOUT 300)
  catamaran_check(
    NAME replica_kills_check
    COMMAND $<TARGET_FILE:replica_kills> $<TARGET_FILE:catamarand> --kills=4 --stops=1
    TIMEOUT 300)
  catamaran_check(
    NAME replica_moves_check
    COMMAND $<TARGET_FILE:replica_kills> $<TARGET_FILE:catamarand> --moves=4
    TIMEOUT 300)
  catamaran_check(
    NAME replica_cuts_check
    COMMAND $<TARGET_FILE:replica_kills> $<TARGET_FILE:catamarand> --cuts=2 --async
    TIMEOUT 300)
  set_tests_properties(replica_cuts_check PROPERTIES SKIP_RETURN_CODE 77)
  catamaran_check(
    NAME broker_failover_check
    COMMAND $<TARGET_FILE:broker_failover> $<TARGET_FILE:catamarand> --partitions=300 --rounds=1
    TIMEOUT 300)
  catamaran_check(
    NAME quorum_kills_check
    COMMAND $<TARGET_FILE:quorum_kills> $<TARGET_FILE:catamarand> --kills=6 --stops=2
    TIMEOUT 300)
  catamaran_check(
    NAME quorum_cuts_check
    COMMAND $<TARGET_FILE:quorum_kills> $<TARGET_FILE:catamarand> --cuts=4 --kills=1
    TIMEOUT 300)
  if(TARGET catamaran)
    catamaran_check(
      NAME cluster_operations_test
      COMMAND python3 tests/cluster/operations_test.py --catamaran $<TARGET_FILE:catamaran>
              --catamarand $<TARGET_FILE:catamarand>
      TIMEOUT 300)
    set_tests_properties(cluster_operations_test PROPERTIES ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
  endif()
  set_tests_properties(quorum_cuts_check PROPERTIES SKIP_RETURN_CODE 77)
endif()
