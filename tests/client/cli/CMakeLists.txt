catamaran_test(
  NAME cli_text_test
  SOURCES broker_report_test.cc config_report_test.cc deliveries_test.cc dev_cluster_test.cc doctor_checks_test.cc document_test.cc group_report_test.cc health_report_test.cc
          latency_test.cc offset_expression_test.cc partition_report_test.cc printed_positions_test.cc quorum_report_test.cc
          record_reader_test.cc
          record_template_test.cc report_test.cc table_test.cc text_test.cc
  DEPS catamaran_cli_text)
catamaran_test(NAME cli_arguments_test SOURCES arguments_test.cc DEPS catamaran_cli_arguments)

if(TARGET catamaran)
  catamaran_check(NAME cli_reference_test
    COMMAND python3 tests/client/cli/reference_test.py $<TARGET_FILE:catamaran>)
  set_tests_properties(cli_reference_test PROPERTIES ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
endif()
if(TARGET catamaran AND TARGET catamarand)
  catamaran_check(NAME cli_end_to_end_test TIMEOUT 300
    COMMAND python3 tests/client/cli/end_to_end_test.py --catamaran $<TARGET_FILE:catamaran>
            --catamarand $<TARGET_FILE:catamarand>)
  set_tests_properties(cli_end_to_end_test PROPERTIES ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
  catamaran_check(NAME cli_brokers_test TIMEOUT 300
    COMMAND python3 tests/client/cli/brokers_test.py --catamaran $<TARGET_FILE:catamaran>
            --catamarand $<TARGET_FILE:catamarand>)
  set_tests_properties(cli_brokers_test PROPERTIES ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
endif()
if(TARGET catamaran AND TARGET catamarand)
  catamaran_check(NAME cli_groups_test TIMEOUT 300
    COMMAND python3 tests/client/cli/groups_test.py --catamaran $<TARGET_FILE:catamaran>
            --catamarand $<TARGET_FILE:catamarand>)
  set_tests_properties(cli_groups_test PROPERTIES ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
endif()
if(TARGET catamaran AND TARGET catamarand)
  foreach(class ThreeBrokersTest OneBrokerTest)
    catamaran_check(NAME cli_dev_${class} TIMEOUT 300
      COMMAND python3 tests/client/cli/dev_test.py --catamaran $<TARGET_FILE:catamaran>
              --catamarand $<TARGET_FILE:catamarand> ${class})
    set_tests_properties(cli_dev_${class} PROPERTIES ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
  endforeach()
endif()
if(TARGET catamaran AND TARGET catamaran_broker_rpc)
  catamaran_test(
    NAME cli_quorum_test
    SOURCES quorum_cli_test.cc
    DEPS catamaran_broker_rpc catamaran_raft_driver catamaran_raft_rocks
    GRPC)
  target_compile_definitions(cli_quorum_test PRIVATE CATAMARAN="$<TARGET_FILE:catamaran>")
  add_dependencies(cli_quorum_test catamaran)
endif()
