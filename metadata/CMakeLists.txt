# So that a new feature level compiles nothing else.
catamaran_alone(image/feature_level.cc)
catamaran_library(
  NAME catamaran_metadata
  SOURCES image/agreed_settings.cc image/budgets.cc image/commands.cc image/config_notes.cc image/descent.cc
          image/dynamic_config.cc image/entry_codec.cc image/feature_level.cc image/group_config.cc image/image.cc
          image/kafka_settings.cc image/lineage.cc image/log_comparison.cc image/mirror_records.cc image/nearest_name.cc
          image/open_names.cc image/partition_codec.cc image/partition_rules.cc image/replay.cc image/replay_snapshot.cc
          image/replay_topics.cc image/retention_rules.cc image/schema_records.cc image/schema_rules.cc
          image/security_records.cc image/security_rules.cc image/table_rules.cc image/tier_records.cc
          image/topic_config.cc image/topic_places.cc
  DEPS catamaran_batch catamaran_internal_proto catamaran_raft_driver
  GRPC)
catamaran_part(
  catamaran_metadata controller HOT
  controller/controller.cc controller/controller_brokers.cc controller/controller_configs.cc
  controller/controller_mirrors.cc controller/controller_moves.cc controller/controller_partitions.cc
  controller/controller_schemas.cc controller/controller_security.cc controller/controller_tiers.cc
  controller/partition_moves.cc controller/placement.cc controller/placement_quotas.cc controller/rebalance.cc
  controller/imbalance.cc controller/replica_book.cc
  controller/repeated_requests.cc controller/roll_call.cc controller/slow_disks.cc controller/trash.cc)
catamaran_part(
  catamaran_metadata service HOT
  service/broker_sessions.cc service/call_codec.cc service/member_calls.cc service/metadata_service.cc
  service/replicated_image.cc service/service_commands.cc service/service_core.cc service/service_disks.cc
  service/service_moves.cc service/service_refresh.cc service/service_sessions.cc service/service_trash.cc
  service/heartbeat_codec.cc service/service_balance.cc service/service_roll_call.cc
  service/watch_hub.cc)
