if(TARGET catamarand AND TARGET catamaran AND NOT CATAMARAN_SANITIZE)
  catamaran_binary(
    NAME conformance_cpp_driver
    SOURCES cpp_driver.cc
    DEPS catamaran_client)
  add_test(
    NAME conformance_cpp
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run.py --quick --build ${PROJECT_BINARY_DIR}
            --driver $<TARGET_FILE:conformance_cpp_driver>)
  set_tests_properties(conformance_cpp PROPERTIES TIMEOUT 600 LABELS clients)
endif()
