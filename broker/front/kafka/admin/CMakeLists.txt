catamaran_library(
  NAME catamaran_kafka_admin
  SOURCES admin.cc changes.cc cluster.cc configs.cc partitions.cc settings.cc topics.cc
  DEPS catamaran_broker_config catamaran_broker_control catamaran_broker_quorum catamaran_kafka_base
  GRPC)
