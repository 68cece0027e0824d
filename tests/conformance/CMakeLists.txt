if(TARGET catamarand AND TARGET catamaran AND NOT CATAMARAN_SANITIZE)
  catamaran_binary(
    NAME conformance_cpp_driver
    SOURCES cpp_driver.cc
    LEVEL COLD
    DEPS catamaran_client)
  catamaran_check(NAME conformance_cpp LABELS clients TIMEOUT 600
    COMMAND tests/conformance/run.py --quick --build ${PROJECT_BINARY_DIR}
            --driver $<TARGET_FILE:conformance_cpp_driver>)
endif()
