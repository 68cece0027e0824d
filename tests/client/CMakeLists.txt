add_subdirectory(cli)
catamaran_check(
  NAME examples_transactions_test
  COMMAND ${CMAKE_COMMAND} -E env CONNECTED_CARS=$<TARGET_FILE:connected_cars>
          python3 tests/client/examples/transactions_test.py
          --catamaran $<TARGET_FILE:catamaran> --catamarand $<TARGET_FILE:catamarand>
  TIMEOUT 300)
catamaran_check(
  NAME examples_stubs_test
  COMMAND python3 tests/client/examples/stubs_test.py
          --catamaran $<TARGET_FILE:catamaran> --catamarand $<TARGET_FILE:catamarand>
  TIMEOUT 300)

catamaran_library(
  NAME catamaran_client_fakes
  SOURCES core/fake_cluster.cc member/model_coordinator.cc
  DEPS catamaran_client_core GTest::gtest)
catamaran_test(
  NAME client_core_test
  FOLDERS core examples member
  DEPS catamaran_client_fakes catamaran_example_telemetry)

catamaran_test(
  NAME client_test
  SOURCES cli/quorum_cli_test.cc
  FOLDERS driver rpc
  DEPS catamaran_broker_rpc catamaran_client catamaran_harness catamaran_raft_rocks
  GRPC)
target_compile_definitions(client_test PRIVATE CATAMARAND="$<TARGET_FILE:catamarand>" CATAMARAN="$<TARGET_FILE:catamaran>")
add_dependencies(client_test catamaran catamarand)
catamaran_test(NAME cli_test FOLDERS cli DEPS catamaran_cli_commands)
