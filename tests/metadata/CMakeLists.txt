add_subdirectory(sim)
catamaran_test(
  NAME metadata_test
  FOLDERS controller image service
  DEPS catamaran_metadata catamaran_raft_sim_store catamaran_sim
  GRPC)
