catamaran_test(NAME json_schema_test FOLDERS . DEPS catamaran_schema_json)

catamaran_binary(NAME json_schema_verdicts LEVEL COLD SOURCES verdicts_main.cc DEPS catamaran_schema_json)
# Debian's own, for which deploy/install-deps.sh installs jsonschema.
find_program(CATAMARAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH)
find_program(CATAMARAN_PYTHON python3)
foreach(test soundness validation)
  catamaran_check(NAME json_schema_${test}_test TIMEOUT 300
    COMMAND ${CATAMARAN_PYTHON} tests/schema/json/${test}_test.py $<TARGET_FILE:json_schema_verdicts>)
endforeach()
