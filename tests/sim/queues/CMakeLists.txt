catamaran_test(NAME queue_checker_test FOLDERS . DEPS catamaran_sim_queues GRPC)
