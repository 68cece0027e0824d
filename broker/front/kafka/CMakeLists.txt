add_subdirectory(groups)
add_subdirectory(admin)
add_subdirectory(wire)
catamaran_library(
  NAME catamaran_kafka_base
  SOURCES translate.cc
  DEPS catamaran_broker_node catamaran_kafka_wire catamaran_listen)
catamaran_library(
  NAME catamaran_kafka_records
  SOURCES metadata.cc records/fetch.cc records/fetch_session.cc records/offsets.cc records/produce.cc
          records/records.cc
  DEPS catamaran_kafka_base
  GRPC)
catamaran_library(
  NAME catamaran_kafka
  SOURCES apis.cc server.cc session.cc session_home.cc
  DEPS catamaran_admission catamaran_kafka_admin catamaran_kafka_groups catamaran_kafka_records
  GRPC)
