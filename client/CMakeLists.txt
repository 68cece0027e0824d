catamaran_library(
  NAME catamaran_client
  SOURCES driver/admin.cc driver/admin_brokers.cc driver/admin_configs.cc driver/admin_groups.cc driver/admin_partitions.cc driver/consumer.cc driver/group_consumer.cc driver/producer.cc rpc/admin_convert.cc rpc/cluster_convert.cc rpc/append_connection.cc rpc/append_encoder.cc rpc/convert.cc rpc/group_convert.cc rpc/rpc_client.cc
          rpc/queue_executor.cc rpc/rpc_status.cc
  DEPS catamaran_client_core catamaran_proto
  GRPC)
