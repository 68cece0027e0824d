catamaran_test(
  NAME kafka_codec_test
  SOURCES codec_test.cc
  DEPS catamaran_kafka_wire)
catamaran_test(
  NAME kafka_records_test
  SOURCES records_test.cc
  DEPS catamaran_kafka catamaran_broker_control catamaran_raft_sim_store catamaran_sim
  GRPC)
catamaran_check(
  NAME kafka_bad_input_check
  COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/bad_input_check.py $<TARGET_FILE:catamarand> $<TARGET_FILE:catamaran>
  TIMEOUT 300)
