find_package(Boost 1.81 REQUIRED CONFIG)
find_package(prometheus-cpp REQUIRED CONFIG)
find_package(spdlog REQUIRED CONFIG)
find_package(tomlplusplus REQUIRED CONFIG)

# Counters, the limits of all fronts together, ports, and whether clock and disk can be trusted.
catamaran_library(
  NAME catamaran_broker_base
  SOURCES clocks/clock_judge.cc clocks/clock_watch.cc disks/disk_watch.cc disks/sync_pace.cc front/admission.cc
          metrics/metrics.cc runtime/host_port.cc runtime/listen.cc runtime/read_allowance.cc
  DEPS catamaran_net)
catamaran_library(
  NAME catamaran_replica
  SOURCES replica/core/agreement.cc replica/core/batch_search.cc replica/core/hole_filler.cc replica/core/reporter.cc
          replica/core/follower.cc replica/core/hidden_batches.cc replica/core/in_sync.cc replica/core/leader.cc
          replica/core/leader_sessions.cc replica/core/maintainer.cc replica/core/not_leading.cc
          replica/core/pending_acks.cc replica/core/producer_charges.cc replica/core/producer_search.cc
          replica/core/producer_successors.cc replica/core/produces.cc
          replica/core/readers.cc replica/core/rebuilder.cc replica/core/replica_core.cc replica/core/replica_parts.cc
          replica/core/replica_state.cc replica/core/scrubber.cc replica/core/scrubber_peers.cc
  DEPS catamaran_storage catamaran_metadata)
catamaran_library(NAME catamaran_queue_pages SOURCES queue/page_codec.cc DEPS catamaran_metadata GRPC)
catamaran_library(
  NAME catamaran_group
  SOURCES coordinator/group/assignor.cc coordinator/group/classic_group.cc coordinator/group/classic_members.cc
          coordinator/group/classic_storage.cc coordinator/group/consumer_protocol.cc coordinator/group/coordinator.cc
          coordinator/group/consumer_group.cc coordinator/group/group.cc coordinator/group/loading.cc
          coordinator/group/members.cc coordinator/group/offsets.cc coordinator/group/records.cc
          coordinator/group/recent_producers.cc coordinator/group/targets.cc coordinator/group/transactions.cc
          coordinator/group/types.cc coordinator/group/queue_keeper.cc coordinator/group/queue_loading.cc
          coordinator/group/queue_members.cc coordinator/group/queue_records.cc coordinator/group/queue_states.cc
  DEPS catamaran_queue_pages re2
  GRPC)
catamaran_library(
  NAME catamaran_transaction
  COLD coordinator/transaction/coordinator.cc coordinator/transaction/markers.cc coordinator/transaction/operators.cc
       coordinator/transaction/producers.cc coordinator/transaction/records.cc coordinator/transaction/writers.cc
  DEPS catamaran_metadata catamaran_batch
  GRPC)
catamaran_library(
  NAME catamaran_queue
  SOURCES queue/dead_letters.cc queue/led_delivery.cc queue/led_loading.cc queue/led_partition.cc queue/led_queue.cc
          queue/led_reading.cc queue/partition_core.cc queue/partition_log.cc queue/partition_pages.cc queue/run_table.cc
          queue/window.cc
  DEPS catamaran_broker_base catamaran_metadata catamaran_replica)
# What brokers say to each other. The opening uses Asio, which needs exceptions.
catamaran_library(NAME catamaran_peer_opening COLD peer/opening.cc DEPS catamaran_net)
catamaran_library(
  NAME catamaran_peer
  SOURCES peer/frames.cc peer/handshake.cc peer/hub.cc peer/shard_links.cc peer/peer_port.cc peer/peer_transport.cc
          peer/dial_peer.cc peer/tcp_connection.cc
  DEPS catamaran_broker_base catamaran_metadata catamaran_peer_opening catamaran_replica
  GRPC)
catamaran_library(NAME catamaran_logging COLD runtime/logging.cc DEPS catamaran_base spdlog::spdlog)
# Identities, permissions, quotas and the audit log.
catamaran_library(
  NAME catamaran_security
  SOURCES front/call_quotas.cc
          security/accounts.cc
          security/acl_authorizer.cc
          security/acl_index.cc
          security/budgets.cc
          service/authorizer.cc
          security/doorman.cc
          security/login_cache.cc
          security/logins.cc
          security/quotas.cc
          security/sasl_messages.cc
          security/scram.cc
  COLD security/audit_file.cc
       security/certificates.cc
       security/login_limiter.cc
       security/oidc.cc
       security/oidc_fetch.cc
  DEPS cjose jansson catamaran_broker_base catamaran_logging catamaran_metadata)
# One broker, put together from seams, with its API but without gRPC: the server process and the simulation link it.
catamaran_library(
  NAME catamaran_broker_node
  SOURCES replica/driver/losses.cc replica/driver/replica_effects.cc replica/driver/replica_manager.cc replica/driver/replica_shard.cc
          replica/driver/replica_sweep.cc replica/driver/shard_maintenance.cc replica/driver/shard_peers.cc
          replica/driver/shard_reports.cc replica/driver/shard_scrub.cc
          replica/driver/topic_catalog.cc service/access.cc service/append.cc
          service/group_members.cc service/groups.cc service/offsets.cc
          service/producer_ids.cc service/read.cc service/read_partition.cc coordinator/coordinated_topic.cc
          coordinator/coordinator_finder.cc coordinator/coordinator_log.cc coordinator/group_coordinators.cc
          front/api/api_error.cc front/api/append_session.cc front/api/batch_api.cc
          front/api/consume_answer.cc front/api/consume_fetch.cc front/api/consume_member.cc front/api/consume_outbox.cc
          front/api/consume_readers.cc front/api/consume_records.cc front/api/encoded_records.cc front/api/record_walk.cc
          front/api/consume_session.cc front/api/data_convert.cc front/api/encode.cc front/api/fetch_answer.cc
          front/api/fetch_api.cc front/api/fetch_session.cc front/api/leader_append.cc front/api/leader_call.cc
          front/api/produce_api.cc front/api/produce_session.cc front/api/held_rights.cc front/api/listener_addresses.cc
          front/api/message_sizes.cc front/api/produce_core.cc front/api/produce_terms.cc
          service/schemas/schema_rule.cc
  COLD front/api/clock_api.cc front/api/group_api.cc front/api/group_convert.cc front/api/group_lag.cc
       front/api/group_list.cc front/api/group_session.cc front/api/member_calls.cc front/api/offsets_api.cc
       front/api/broker_api.cc front/api/cluster_api.cc front/api/config_api.cc front/api/health_convert.cc
       front/api/partition_api.cc front/api/proto_convert.cc front/api/quorum_api.cc front/api/remote_brokers.cc
       front/api/hand_over.cc front/api/metadata_watch.cc front/api/resume_token.cc front/api/security_api.cc
       front/api/topic_api.cc service/admin/brokers.cc service/admin/changes.cc service/admin/cluster_health.cc
       service/admin/cluster_tally.cc service/admin/doctor.cc service/admin/health.cc service/admin/image_watch.cc
       service/admin/loss_findings.cc service/admin/partition_findings.cc service/admin/partitions.cc service/admin/quorum.cc
       service/admin/restart_check.cc service/admin/security.cc service/admin/settings.cc node/group_metrics.cc node/node.cc
       observe/quorum_state.cc process/broker.cc process/quorum_watch.cc process/registration.cc
       front/api/activity_api.cc front/api/budget_list.cc front/api/cluster_activity.cc
       front/api/peer_api.cc front/api/remote_peer.cc front/api/transact.cc front/api/transaction_api.cc
       service/transactions/here.cc service/transactions/network.cc service/transactions/permitted.cc
       service/transactions/transactions.cc service/transactions/watch.cc
       front/api/schema_api.cc service/schemas/drafts.cc service/schemas/registry.cc service/schemas/schema_cache.cc
       service/schemas/schema_reader.cc service/schemas/subject_rights.cc
  DEPS catamaran_group catamaran_member_core catamaran_peer catamaran_queue catamaran_schema catamaran_security
       catamaran_transaction
  GRPC)
# The node's parts for queues. Each is a unit of its own, so that a change of one compiles little.
function(catamaran_node_part name level)
  add_library(${name} OBJECT ${ARGN})
  catamaran_compile(${name} ${level} TRUE)
  target_link_libraries(${name} PRIVATE catamaran_group catamaran_peer)
  target_sources(catamaran_broker_node PRIVATE $<TARGET_OBJECTS:${name}>)
endfunction()
catamaran_node_part(catamaran_queue_leader HOT front/api/queues/peer_api.cc front/api/queues/peer_messages.cc
                    front/api/queues/remote_peer.cc service/queues/network.cc service/queues/queues.cc)

catamaran_node_part(
  catamaran_queue_workers HOT front/api/queues/intake.cc front/api/queues/leader_turns.cc front/api/queues/queue_api.cc
  front/api/queues/receipt.cc front/api/queues/receive_session.cc front/api/queues/routes.cc
  front/api/queues/settlements.cc)

catamaran_node_part(catamaran_queue_admin COLD front/api/queues/admin_api.cc service/queues/admin.cc
                    service/queues/author.cc service/queues/creation.cc service/queues/inspection.cc
                    service/queues/watch.cc)

catamaran_library(NAME catamaran_grpc_pollers SOURCES runtime/grpc_pollers.cc DEPS catamaran_net GRPC)
catamaran_library(
  NAME catamaran_broker_rpc
  SOURCES front/grpc/callers.cc front/grpc/message_codec.cc front/grpc/remote_channels.cc
          front/grpc/forwarded_server.cc front/grpc/server.cc front/grpc/services.cc front/grpc/status.cc
          front/grpc/early_login.cc front/grpc/entrance.cc front/grpc/gate.cc front/grpc/health_service.cc
          front/grpc/tls_credentials.cc front/grpc/unary_call.cc
  DEPS catamaran_broker_node catamaran_grpc_pollers gRPC::grpc++_reflection
  GRPC)
catamaran_library(
  NAME catamaran_broker_config
  COLD config/config.cc config/config_keys.cc config/config_peers.cc config/config_reference.cc config/config_table.cc
       config/config_toml.cc config/listener_keys.cc config/live_settings.cc config/security_config.cc
  DEPS catamaran_broker_base catamaran_metadata
  GRPC)
add_subdirectory(front/kafka)
catamaran_library(
  NAME catamaran_broker_http
  COLD front/http/http.cc front/http/http_loop.cc front/http/http_message.cc front/http/http_parser.cc
  DEPS catamaran_broker_base catamaran_logging Boost::headers)
# Boost has an Asio of its own.
set_source_files_properties(front/http/http_parser.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_subdirectory(front/console)
# What only the server process has.
catamaran_library(
  NAME catamaran_broker_process
  COLD observe/deletion_log.cc observe/fencing_log.cc observe/in_sync_gate.cc observe/leadership_log.cc
       observe/metrics_export.cc observe/partition_metrics.cc observe/probes.cc observe/process_gauges.cc
       peer/replication_setup.cc process/accept.cc process/receive.cc process/aside_command.cc process/displaced.cc process/grpc_setup.cc process/kafka_front.cc
       process/live_appliers.cc process/process.cc process/process_options.cc process/recover_quorum.cc
       process/restart.cc process/security.cc process/service_manager.cc process/stop_signals.cc process/version.cc runtime/heartbeat.cc
       config/quorum_setup.cc process/console_front.cc process/grpc_front.cc observe/peer_tls_log.cc
       observe/budget_state.cc observe/metrics_login.cc observe/security_state.cc
  DEPS catamaran_broker_rpc catamaran_console catamaran_kafka catamaran_raft_recovery catamaran_raft_rocks
       prometheus-cpp::core
  GRPC)
set_source_files_properties(process/version.cc PROPERTIES COMPILE_DEFINITIONS CATAMARAN_VERSION="${PROJECT_VERSION}")
# jemalloc is the broker's alone: libraries and clients leave the choice to their program.
catamaran_binary(NAME catamarand SOURCES main.cc LEVEL COLD DEPS catamaran_broker_process jemalloc GRPC)
catamaran_link_statically(
  catamarand
  ALSO rocksdb
  WHOLE grpc++_reflection jemalloc_pic
  REPLACEMENTS catamaran_grpc_pollers)
if(CATAMARAN_STATIC)
  target_link_libraries(catamarand PRIVATE bz2)  # for RocksDB
endif()
