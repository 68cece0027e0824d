# ---- data plane ----
set(replica_sources
    replica/core/agreement.cc replica/core/in_sync.cc replica/core/planted_bugs.cc replica/core/producer_successors.cc
    replica/core/not_leading.cc replica/core/replica_copies.cc
    replica/core/replica_core.cc replica/core/replica_deletions.cc replica/core/replica_follow.cc replica/core/replica_produce.cc
    replica/core/replica_read.cc replica/core/replica_scrub.cc replica/core/replica_maintenance.cc
    replica/core/pending_acks.cc)
catamaran_library(
  NAME catamaran_replica
  SOURCES ${replica_sources}
  DEPS catamaran_storage)
# The variant with planted bugs (replica/core/planted_bugs.h), for the proof that the explorer and the
# simulation find them. Linked whole in front of the other, it takes its place.
if(CATAMARAN_TESTS AND NOT CATAMARAN_SANITIZE)
  catamaran_library(
    NAME catamaran_replica_with_bugs
    SOURCES ${replica_sources}
    DEPS catamaran_storage)
  target_compile_definitions(catamaran_replica_with_bugs PRIVATE CATAMARAN_REPLICA_BUGS)
endif()
catamaran_library(
  NAME catamaran_replication
  SOURCES peer/frames.cc peer/handshake.cc peer/hub.cc peer/shard_links.cc
  DEPS catamaran_metadata catamaran_raft_driver catamaran_replica)
set(group_sources
    coordinator/group/assignor.cc coordinator/group/coordinator.cc coordinator/group/group.cc coordinator/group/loading.cc coordinator/group/members.cc
    coordinator/group/offsets.cc coordinator/group/planted_bugs.cc coordinator/group/records.cc coordinator/group/targets.cc coordinator/group/types.cc
    coordinator/group/classic_group.cc coordinator/group/classic_members.cc coordinator/group/classic_storage.cc
    coordinator/group/consumer_protocol.cc)
catamaran_library(
  NAME catamaran_group
  SOURCES ${group_sources}
  DEPS catamaran_metadata catamaran_internal_proto re2
  GRPC)
# As catamaran_replica_with_bugs, for coordinator/group/planted_bugs.h.
if(CATAMARAN_TESTS AND NOT CATAMARAN_SANITIZE)
  catamaran_library(
    NAME catamaran_group_with_bugs
    SOURCES ${group_sources}
    DEPS catamaran_metadata catamaran_internal_proto re2
    GRPC)
  target_compile_definitions(catamaran_group_with_bugs PRIVATE CATAMARAN_GROUP_BUGS)
endif()
# Whether the wall clock may delete by age.
catamaran_library(
  NAME catamaran_clocks
  SOURCES clocks/clock_judge.cc clocks/clock_watch.cc
  DEPS catamaran_base)
# Whether the disk keeps up with syncs.
catamaran_library(
  NAME catamaran_disks
  SOURCES disks/disk_watch.cc disks/sync_pace.cc
  DEPS catamaran_base)
# Everything of the data plane but gRPC: the simulation links it too.
catamaran_library(
  NAME catamaran_broker_node
  SOURCES coordinator/coordinated_topic.cc coordinator/coordinator_finder.cc coordinator/coordinator_log.cc coordinator/group_coordinators.cc
          node/node.cc replica/driver/replica_effects.cc replica/driver/replica_manager.cc
          replica/driver/replica_shard.cc replica/driver/replica_sweep.cc replica/driver/shard_peers.cc replica/driver/shard_scrub.cc replica/driver/topic_catalog.cc
          service/access.cc service/append.cc service/groups.cc service/offsets.cc service/read.cc
          front/api/api_error.cc front/api/append_session.cc front/api/batch_api.cc
          front/api/encode.cc front/api/fetch_api.cc front/api/data_convert.cc front/api/fetch_session.cc
          front/api/clock_api.cc front/api/consume_records.cc front/api/consume_session.cc front/api/member_calls.cc
          front/api/group_api.cc front/api/group_convert.cc front/api/group_lag.cc front/api/group_list.cc
          node/group_metrics.cc front/api/group_session.cc front/api/leader_append.cc front/api/leader_call.cc
          front/api/offsets_api.cc front/api/produce_api.cc front/api/produce_session.cc service/producer_ids.cc service/read_partition.cc
          front/api/fetch_answer.cc
  DEPS catamaran_clocks catamaran_disks catamaran_group catamaran_member_core catamaran_replication catamaran_batch catamaran_metadata
       catamaran_broker_metrics catamaran_proto
  GRPC)
# What the quorum's nodes know and change; its tests link it without the rest.
catamaran_library(
  NAME catamaran_broker_quorum
  SOURCES front/api/quorum_api.cc
  DEPS catamaran_raft_driver catamaran_proto
  GRPC)
catamaran_library(NAME catamaran_admission SOURCES front/admission.cc DEPS catamaran_broker_metrics)
add_subdirectory(front/kafka)
catamaran_library(
  NAME catamaran_broker_rpc
  SOURCES front/grpc/callers.cc front/grpc/message_codec.cc
          front/grpc/message_sizes.cc front/grpc/remote_channels.cc front/grpc/server.cc
          front/grpc/services.cc front/grpc/status.cc
  DEPS catamaran_broker_node catamaran_broker_control catamaran_broker_quorum catamaran_internal_proto
       catamaran_admission catamaran_grpc_pollers gRPC::grpc++_reflection
  GRPC)
catamaran_library(NAME catamaran_grpc_pollers SOURCES runtime/grpc_pollers.cc DEPS catamaran_net GRPC)
catamaran_library(NAME catamaran_listen SOURCES runtime/host_port.cc runtime/listen.cc DEPS catamaran_net)
# Connections between nodes.
catamaran_library(
  NAME catamaran_peer_transport
  SOURCES peer/grpc/grpc_links.cc peer/grpc/peer_call.cc peer/grpc/peer_link.cc peer/grpc/peer_part.cc
          peer/peer_port.cc peer/peer_transport.cc peer/tcp_connection.cc
  DEPS catamaran_grpc_pollers catamaran_listen catamaran_internal_proto
  GRPC)

# ---- control plane, configuration, HTTP, main ----
find_package(prometheus-cpp REQUIRED CONFIG)
find_package(spdlog REQUIRED CONFIG)
catamaran_library(NAME catamaran_broker_metrics SOURCES metrics/metrics.cc DEPS catamaran_base)
catamaran_library(
  NAME catamaran_broker_control
  SOURCES front/api/broker_api.cc front/api/cluster_api.cc front/api/cluster_health.cc front/api/cluster_tally.cc
          front/api/config_api.cc front/api/partition_api.cc front/api/proto_convert.cc front/api/restart_check.cc
          front/api/storage_trouble.cc front/api/topic_api.cc
  DEPS catamaran_broker_node catamaran_metadata catamaran_proto
  GRPC)
# One broker, put together from seams: the server process and the simulation link it.
catamaran_library(
  NAME catamaran_broker_parts
  SOURCES observe/quorum_state.cc process/broker.cc process/quorum_watch.cc process/registration.cc
  DEPS catamaran_broker_node catamaran_broker_control catamaran_broker_quorum
  GRPC)
# What only the server process has: not linked into the simulation.
find_package(tomlplusplus REQUIRED CONFIG)
catamaran_library(
  NAME catamaran_broker_config
  SOURCES config/config.cc config/config_keys.cc config/config_peers.cc config/config_reference.cc config/config_toml.cc
          config/live_settings.cc
  DEPS catamaran_listen catamaran_metadata)
catamaran_library(
  NAME catamaran_broker_process
  SOURCES observe/deletion_log.cc runtime/heartbeat.cc front/http/http.cc front/http/http_loop.cc
          front/http/http_message.cc observe/in_sync_gate.cc runtime/logging.cc
          observe/metrics_export.cc process/service_manager.cc process/stop_signals.cc process/version.cc
  DEPS catamaran_broker_metrics catamaran_listen catamaran_metadata catamaran_net prometheus-cpp::core
       spdlog::spdlog)
set_source_files_properties(process/version.cc PROPERTIES
                            COMPILE_DEFINITIONS CATAMARAN_VERSION="${PROJECT_VERSION}")
catamaran_library(
  NAME catamaran_broker_recover
  SOURCES process/recover_quorum.cc
  DEPS catamaran_raft_recovery catamaran_raft_rocks catamaran_storage)
# jemalloc is the broker's alone: libraries and clients leave the choice to their program.
catamaran_binary(
  NAME catamarand
  SOURCES process/accept.cc process/displaced.cc observe/fencing_log.cc process/grpc_setup.cc observe/leadership_log.cc process/live_appliers.cc main.cc observe/partition_metrics.cc
          observe/probes.cc process/process.cc observe/process_gauges.cc process/process_options.cc config/quorum_setup.cc process/restart.cc
          process/kafka_front.cc peer/replication_setup.cc
  DEPS catamaran_broker_parts catamaran_broker_config catamaran_broker_process catamaran_broker_recover catamaran_broker_rpc
       catamaran_kafka catamaran_peer_transport catamaran_raft_rocks jemalloc
  GRPC)
catamaran_link_statically(
  catamarand
  ALSO rocksdb
  WHOLE grpc++_reflection jemalloc_pic
  REPLACEMENTS catamaran_grpc_pollers)
if(CATAMARAN_STATIC)
  target_link_libraries(catamarand PRIVATE bz2)  # for RocksDB
endif()
