# A member of a group, which the broker's Consume stream is, too.
catamaran_library(
  NAME catamaran_member_core
  SOURCES member/commit_queue.cc member/member_core.cc member/member_heartbeat.cc
  DEPS catamaran_base
  EXCEPTIONS)
# The deterministic cores: no gRPC, no protobuf.
catamaran_library(
  NAME catamaran_client_core
  SOURCES core/batch_split.cc core/consumer_core.cc core/consumer_fetch.cc core/group_consumer_core.cc
          core/leader_hint.cc core/metadata_core.cc core/metadata_watch.cc core/options.cc core/partition_queue.cc
          core/partition_reader.cc core/producer_core.cc core/queue_core.cc core/queue_handler.cc
          core/record_accumulator.cc
  DEPS catamaran_member_core catamaran_base catamaran_batch absl::flat_hash_set
  EXCEPTIONS)
catamaran_library(
  NAME catamaran_client
  SOURCES driver/consumer.cc driver/group_consumer.cc driver/producer.cc rpc/append_connection.cc rpc/append_encoder.cc
          rpc/convert.cc rpc/credentials.cc rpc/group_convert.cc rpc/queue_executor.cc rpc/rpc_client.cc rpc/rpc_status.cc
  COLD driver/admin.cc driver/admin_brokers.cc driver/admin_call.cc driver/admin_configs.cc driver/admin_groups.cc
       driver/admin_partitions.cc driver/admin_security.cc driver/admin_transactions.cc driver/process.cc
       driver/queue_admin.cc driver/queue_consumer.cc driver/schema_registry.cc driver/silence_watch.cc driver/writer.cc
       rpc/admin_convert.cc rpc/cluster_convert.cc rpc/receive_stream.cc rpc/transaction_convert.cc
  DEPS catamaran_client_core catamaran_proto ${CMAKE_DL_LIBS}
  EXCEPTIONS)
target_compile_features(catamaran_client INTERFACE cxx_std_20)
