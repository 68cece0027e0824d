# Each fuzzer has a seed corpus in corpus/<name>/; see catamaran_fuzzer for the two ways it is built.
if(TARGET catamaran_batch)
  catamaran_fuzzer(NAME batch_fuzz SOURCES batch_fuzz.cc DEPS catamaran_batch)
  catamaran_fuzzer(NAME records_fuzz SOURCES records_fuzz.cc DEPS catamaran_batch)
endif()
if(TARGET catamaran_metadata)
  catamaran_fuzzer(NAME metadata_record_fuzz SOURCES metadata_record_fuzz.cc DEPS catamaran_metadata GRPC)
endif()
if(TARGET catamaran_broker_config)
  catamaran_fuzzer(NAME config_fuzz SOURCES config_fuzz.cc DEPS catamaran_broker_config)
endif()
if(TARGET catamaran_storage AND TARGET catamaran_sim)
  catamaran_fuzzer(NAME compaction_fuzz SOURCES compaction_fuzz.cc DEPS catamaran_storage)
  catamaran_fuzzer(NAME segment_fuzz SOURCES segment_fuzz.cc DEPS catamaran_storage catamaran_sim)
  catamaran_fuzzer(NAME index_fuzz SOURCES index_fuzz.cc DEPS catamaran_storage catamaran_sim)
  catamaran_fuzzer(NAME checkpoint_fuzz SOURCES checkpoint_fuzz.cc DEPS catamaran_storage catamaran_sim)
endif()
if(TARGET catamaran_group)
  catamaran_fuzzer(NAME group_record_fuzz SOURCES group_record_fuzz.cc DEPS catamaran_group GRPC)
endif()
if(TARGET catamaran_replication)
  catamaran_fuzzer(NAME replica_frame_fuzz SOURCES replica_frame_fuzz.cc DEPS catamaran_replication)
endif()
if(TARGET catamaran_broker_node AND TARGET catamaran_sim)
  catamaran_fuzzer(NAME request_fuzz SOURCES request_fuzz.cc
                   DEPS catamaran_broker_node catamaran_broker_control catamaran_raft_sim_store catamaran_sim
                   GRPC)
  catamaran_fuzzer(NAME kafka_request_fuzz SOURCES kafka_request_fuzz.cc
                   DEPS catamaran_kafka catamaran_broker_control catamaran_raft_sim_store catamaran_sim
                   GRPC)
  catamaran_fuzzer(NAME operator_request_fuzz SOURCES operator_request_fuzz.cc
                   DEPS catamaran_broker_node catamaran_broker_control catamaran_broker_quorum
                        catamaran_raft_sim_store catamaran_sim
                   GRPC)
endif()
if(TARGET catamaran_raft_store)
  catamaran_fuzzer(NAME raft_store_fuzz SOURCES raft_store_fuzz.cc DEPS catamaran_raft_store)
endif()
if(TARGET catamaran_raft_driver)
  catamaran_fuzzer(NAME peer_frame_fuzz SOURCES peer_frame_fuzz.cc DEPS catamaran_raft_driver)
endif()
if(TARGET catamaran_raft_recovery)
  catamaran_fuzzer(NAME quorum_report_fuzz SOURCES quorum_report_fuzz.cc DEPS catamaran_raft_recovery)
endif()
