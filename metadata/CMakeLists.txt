set(metadata_sources
    service/broker_sessions.cc service/call_codec.cc controller/controller.cc controller/controller_brokers.cc controller/controller_configs.cc
    controller/controller_moves.cc controller/controller_partitions.cc image/dynamic_config.cc image/entry_codec.cc image/image.cc service/member_calls.cc service/metadata_service.cc
    image/nearest_name.cc image/partition_codec.cc controller/partition_moves.cc image/partition_rules.cc
    controller/placement.cc controller/placement_quotas.cc controller/rebalance.cc image/replay.cc image/replay_snapshot.cc service/replicated_image.cc
    service/service_commands.cc service/service_core.cc service/service_disks.cc service/service_moves.cc service/service_refresh.cc service/service_sessions.cc controller/slow_disks.cc
    image/topic_config.cc service/watch_hub.cc image/kafka_settings.cc)
catamaran_library(
  NAME catamaran_metadata
  SOURCES ${metadata_sources}
  DEPS catamaran_base catamaran_internal_proto catamaran_raft_driver absl::strings
  GRPC)

# The variant with planted bugs (image/planted_bugs.h), for the proof that the simulation finds them.
# Nothing but that proof links it; a sanitizer would find nothing in it that it doesn't find in the other.
if(CATAMARAN_TESTS AND NOT CATAMARAN_SANITIZE)
  catamaran_library(
    NAME catamaran_metadata_with_bugs
    SOURCES ${metadata_sources}
    DEPS catamaran_base catamaran_internal_proto catamaran_raft_driver absl::strings
    GRPC)
  target_compile_definitions(catamaran_metadata_with_bugs PUBLIC CATAMARAN_METADATA_BUGS)
endif()
