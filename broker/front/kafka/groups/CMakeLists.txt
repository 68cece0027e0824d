catamaran_library(
  NAME catamaran_kafka_groups
  SOURCES administration.cc classic.cc commits.cc consumer.cc groups.cc
  DEPS catamaran_kafka_base
  GRPC)
