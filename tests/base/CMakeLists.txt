catamaran_test(
  NAME base_test
  SOURCES check_test.cc clock_test.cc crc32c_test.cc error_test.cc ids_test.cc random_test.cc varint_test.cc
  DEPS catamaran_base)
# The contract tests: the same test body against the real implementation and the simulated one.
catamaran_test(
  NAME base_file_system_test
  SOURCES file_system_contract_test.cc latched_file_system_test.cc
  DEPS catamaran_base catamaran_sim)
catamaran_test(
  NAME base_runtime_test
  SOURCES executor_contract_test.cc frame_stream_test.cc transport_contract_test.cc
  DEPS catamaran_net catamaran_sim)
