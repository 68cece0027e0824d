# The contract tests run the same test body against the real implementation and the simulated one.
catamaran_test(
  NAME base_threads_test
  SOURCES executor_contract_test.cc file_system_contract_test.cc shared_status_test.cc transport_contract_test.cc
          stripes_test.cc
  FOLDERS net
  DEPS catamaran_net catamaran_sim
  LABELS threads)
catamaran_test(NAME base_test FOLDERS . batch DEPS catamaran_batch catamaran_sim)
catamaran_test(NAME http_client_test FOLDERS http DEPS catamaran_net catamaran_sim_http catamaran_httplib LABELS threads)
