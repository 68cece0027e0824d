catamaran_library(
  NAME catamaran_client_testing
  SOURCES broker_process.cc
  DEPS catamaran_client)
if(TARGET catamarand)
  catamaran_test(
    NAME client_broker_test
    SOURCES client_broker_test.cc
    DEPS catamaran_client catamaran_client_testing)
  target_compile_definitions(client_broker_test PRIVATE CATAMARAND="$<TARGET_FILE:catamarand>")
  add_dependencies(client_broker_test catamarand)
  # It measures delays of a hundredth of a second, which another test on the same processors would make, too.
  set_tests_properties(client_broker_test PROPERTIES RUN_SERIAL TRUE)
  catamaran_test(
    NAME client_group_consumer_test
    SOURCES group_consumer_test.cc
    DEPS catamaran_client catamaran_client_testing)
  target_compile_definitions(client_group_consumer_test PRIVATE CATAMARAND="$<TARGET_FILE:catamarand>")
  add_dependencies(client_group_consumer_test catamarand)
endif()
catamaran_test(
  NAME client_rpc_test
  SOURCES append_connection_test.cc executor_test.cc rpc_test.cc
  DEPS catamaran_client
  GRPC)
catamaran_test(
  NAME client_admin_quorum_test
  SOURCES admin_quorum_test.cc
  DEPS catamaran_client catamaran_broker_rpc catamaran_raft_driver catamaran_raft_rocks
  GRPC)
