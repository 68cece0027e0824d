catamaran_test(NAME schema_protobuf_test FOLDERS . DEPS catamaran_schema_protobuf)
catamaran_binary(NAME protobuf_probe LEVEL COLD SOURCES probe.cc DEPS catamaran_schema_protobuf)
# Debian's python3-protobuf is for Debian's interpreter.
catamaran_check(NAME protobuf_against_python COMMAND /usr/bin/python3 tests/schema/protobuf/against_python.py
                $<TARGET_FILE:protobuf_probe>)
