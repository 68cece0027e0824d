find_path(CATAMARAN_BOOST boost/beast.hpp REQUIRED)  # only headers, which not every package announces to CMake
find_package(prometheus-cpp REQUIRED CONFIG)
find_package(spdlog REQUIRED CONFIG)
find_package(tomlplusplus REQUIRED CONFIG)

# Counters, the limits of all fronts together, ports, and whether clock and disk can be trusted.
catamaran_library(
  NAME catamaran_broker_base
  SOURCES clocks/clock_judge.cc clocks/clock_watch.cc disks/disk_watch.cc disks/sync_pace.cc front/admission.cc
          metrics/metrics.cc runtime/host_port.cc runtime/listen.cc runtime/read_allowance.cc
  DEPS catamaran_net
  EXCEPTIONS)
catamaran_library(
  NAME catamaran_replica
  SOURCES replica/core/agreement.cc replica/core/giver.cc replica/core/hole_walk.cc replica/core/reporter.cc
          replica/core/inquiry.cc replica/core/known_damage.cc replica/core/repair.cc replica/core/ruling.cc
          replica/core/follower.cc replica/core/hidden_batches.cc replica/core/in_sync.cc replica/core/leader.cc
          replica/core/leader_sessions.cc replica/core/maintainer.cc replica/core/not_leading.cc
          replica/core/pending_acks.cc replica/core/producer_charges.cc replica/core/producer_search.cc
          replica/core/producer_successors.cc replica/core/produces.cc
          replica/core/read_budget.cc
          replica/core/readers.cc replica/core/rebuilder.cc replica/core/replica_core.cc replica/core/replica_parts.cc
          replica/core/replica_state.cc replica/core/scrubber.cc
          replica/core/mirrored_writes.cc replica/core/tier_link.cc replica/driver/old_read_pace.cc
  DEPS catamaran_storage catamaran_metadata)
catamaran_library(
  NAME catamaran_group
  SOURCES coordinator/group/admin.cc coordinator/group/assignor.cc coordinator/group/classic_group.cc
          coordinator/group/classic_requests.cc coordinator/group/classic_storage.cc coordinator/group/commits.cc
          coordinator/group/consumer_group.cc coordinator/group/consumer_protocol.cc
          coordinator/group/consumer_requests.cc coordinator/group/conversion.cc coordinator/group/coordinator.cc
          coordinator/group/copied_offsets.cc coordinator/group/expiry.cc coordinator/group/group.cc
          coordinator/group/group_offsets.cc coordinator/group/group_table.cc coordinator/group/loading.cc
          coordinator/group/member_sessions.cc coordinator/group/mixed_members.cc coordinator/group/offset_store.cc
          coordinator/group/offset_store_transactions.cc coordinator/group/recent_producers.cc
          coordinator/group/records.cc coordinator/group/targets.cc coordinator/group/types.cc queue/keeper/keeper.cc
          queue/keeper/loading.cc queue/keeper/members.cc queue/keeper/records.cc queue/keeper/states.cc
          queue/page_codec.cc
  DEPS catamaran_metadata re2
  GRPC)
catamaran_library(
  NAME catamaran_transaction
  COLD coordinator/transaction/coordinator.cc coordinator/transaction/markers.cc coordinator/transaction/operators.cc
       coordinator/transaction/producers.cc coordinator/transaction/records.cc coordinator/transaction/writers.cc
  DEPS catamaran_metadata catamaran_batch
  GRPC)
catamaran_library(
  NAME catamaran_queue
  SOURCES queue/leader/dead_letters.cc queue/leader/judge.cc queue/leader/led_delivery.cc queue/leader/led_jobs.cc
          queue/leader/led_loading.cc queue/leader/led_partition.cc queue/leader/led_queue.cc
          queue/leader/led_reading.cc queue/leader/partition_core.cc queue/leader/partition_jobs.cc
          queue/leader/partition_log.cc queue/leader/partition_pages.cc queue/leader/run_table.cc
          queue/leader/window.cc
  DEPS absl::btree catamaran_broker_base catamaran_metadata catamaran_replica)
catamaran_library(
  NAME catamaran_table
  SOURCES table/core.cc table/key_map.cc table/records.cc table/request_ids.cc table/round.cc
  DEPS absl::btree catamaran_batch)
# GCC 14 takes an optional string that KeyMap::Set() has just emptied for one that might be uninitialized.
target_compile_options(catamaran_table PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
# What brokers say to each other. The opening uses Asio, which needs exceptions.
catamaran_library(NAME catamaran_peer_opening COLD peer/opening.cc DEPS catamaran_net EXCEPTIONS)
catamaran_library(
  NAME catamaran_peer
  SOURCES peer/frames.cc peer/handshake.cc peer/hub.cc peer/shard_links.cc peer/peer_port.cc peer/peer_transport.cc
          peer/dial_peer.cc peer/pieces.cc peer/tcp_connection.cc
  DEPS catamaran_broker_base catamaran_metadata catamaran_peer_opening catamaran_replica
  GRPC)
catamaran_library(NAME catamaran_logging COLD runtime/logging.cc DEPS catamaran_base spdlog::spdlog EXCEPTIONS)
# Identities, permissions, quotas and the audit log.
catamaran_library(
  NAME catamaran_security
  SOURCES front/call_quotas.cc
          security/accounts.cc
          security/acl_authorizer.cc
          security/acl_index.cc
          security/budgets.cc
          service/authorizer.cc
          security/connection_limiter.cc
          security/login_cache.cc
          security/logins.cc
          security/quotas.cc
          security/sasl_messages.cc
          security/scram.cc
  COLD security/audit_file.cc
       security/certificates.cc
       security/jws_key.cc
       security/login_limiter.cc
       security/oidc.cc
       security/oidc_fetch.cc
  DEPS jansson OpenSSL::Crypto catamaran_broker_base catamaran_http catamaran_logging catamaran_metadata
  EXCEPTIONS)
catamaran_library(
  NAME catamaran_object_store
  COLD tier/bucket_check.cc tier/store/access_keys.cc tier/store/backend.cc tier/store/bucket_address.cc
       tier/store/folder_backend.cc tier/store/object_store.cc tier/store/real_store.cc tier/store/s3_backend.cc
       tier/store/s3_replies.cc tier/store/signature.cc tier/store/upload_settings.cc
  DEPS catamaran_http OpenSSL::Crypto re2 tinyxml2)
catamaran_library(
  NAME catamaran_tier
  SOURCES tier/format.cc
  COLD tier/bucket.cc tier/catalog.cc tier/cursor.cc tier/lead/audit.cc tier/lead/committer.cc tier/lead/tier_leader.cc
       tier/lead/rebuild.cc tier/lead/rules.cc tier/lead/upload.cc tier/read/cold_reader.cc tier/read/lookups.cc
       tier/failed_uploads.cc tier/read/download_pace.cc tier/read/piece_cache.cc
       tier/histories.cc tier/lead/verify.cc tier/salvage.cc
       tier/stored/extent.cc tier/stored/inventory.cc tier/stored/reader.cc tier/tier.cc
  DEPS catamaran_broker_base catamaran_object_store catamaran_replica
  GRPC)
catamaran_library(
  NAME catamaran_mirror
  COLD mirror/check.cc mirror/rights.cc mirror/selection.cc mirror/source/allowed_hosts.cc mirror/source/link.cc
       mirror/source/sasl_client.cc mirror/sources.cc mirror/broker_fan_out.cc mirror/source/bounds.cc mirror/source/client.cc
       mirror/source/survey.cc mirror/rules/copy.cc mirror/rules/settings.cc mirror/rules/acls.cc
       mirror/rules/log_comparison.cc mirror/source/listing.cc mirror/source/hidden_names.cc
       mirror/return/answers.cc
       mirror/grants.cc mirror/outlook.cc mirror/rules/source_limits.cc mirror/rules/adoption.cc mirror/rules/tables.cc
  DEPS catamaran_kafka_wire catamaran_security)
catamaran_library(
  NAME catamaran_real_sources
  COLD mirror/real_sources.cc mirror/source/source_file.cc
  DEPS catamaran_broker_config catamaran_mirror catamaran_peer)
# One broker, put together from seams, with its API but without gRPC: the server process and the simulation link it.
catamaran_library(
  NAME catamaran_broker_node
  SOURCES replica/driver/losses.cc replica/driver/replica_effects.cc replica/driver/replica_manager.cc
          replica/driver/replica_shard.cc replica/driver/replica_sweep.cc replica/driver/shard_log_starts.cc
          replica/driver/shard_maintenance.cc replica/driver/shard_opening.cc replica/driver/shard_tier.cc
          replica/driver/shard_topics.cc replica/driver/shard_peers.cc replica/driver/shard_scrub.cc
          replica/driver/controller_reports.cc replica/driver/saved_marks.cc replica/driver/scrub_rounds.cc
          replica/driver/replica_check.cc replica/driver/replica_verifier.cc replica/driver/waiting_reads.cc
          replica/driver/topic_catalog.cc coordinator/coordinated_topic.cc coordinator/coordinator_finder.cc
          coordinator/coordinator_log.cc coordinator/group_coordinators.cc routing/router.cc routing/wire_error.cc
  DEPS catamaran_group catamaran_member_core catamaran_peer catamaran_queue catamaran_schema catamaran_security
       catamaran_migrate catamaran_mirror catamaran_table catamaran_tier catamaran_transaction catamaran_versions
  GRPC)
# The node's services and its API. Only the API's parts include all generated messages.
catamaran_part(
  catamaran_broker_node service HOT
  queue/service/acquirer.cc queue/service/leader_turns.cc queue/service/manager.cc queue/service/peer_calls.cc
  queue/service/pull.cc queue/service/queues.cc queue/service/receipt.cc queue/service/receive_session.cc
  queue/service/routes.cc queue/service/settlements.cc queue/service/worker_list.cc service/access.cc service/append.cc
  service/consume/consume_fetch.cc service/consume/consume_member.cc service/consume/consume_outbox.cc
  service/consume/consume_readers.cc service/consume/consume_records.cc service/consume/consume_session.cc
  service/consume/consume_credit.cc service/consume/leader_fetch.cc service/consume/ready_records.cc
  service/consume/shared_fetches.cc
  service/consume/encoded_records.cc service/consume/resume_token.cc service/group_members.cc service/groups.cc
  service/offsets.cc service/produce/encode.cc service/produce/leader_append.cc service/produce/leader_pipes.cc
  service/produce/produce.cc service/produce/topic_layout.cc
  service/produce/produce_core.cc service/produce/produce_session.cc service/produce/produce_terms.cc
  service/producer_ids.cc service/read.cc service/read_partition.cc service/record_walk.cc
  service/schemas/schema_rule.cc service/streams/hand_over.cc)
catamaran_part(
  catamaran_broker_node service_cold COLD
  queue/service/admin.cc queue/service/author.cc queue/service/creation.cc queue/service/inspection.cc
  queue/service/watch.cc service/admin/brokers.cc service/admin/changes.cc service/admin/cluster_health.cc
  service/admin/cluster_tally.cc service/admin/doctor.cc service/admin/health.cc service/admin/image_watch.cc
  service/admin/loss_findings.cc service/admin/other_brokers.cc service/admin/partition_findings.cc
  service/admin/partitions.cc service/admin/quorum.cc service/admin/restart_check.cc service/admin/security.cc
  service/admin/size_survey.cc service/admin/verification.cc
  service/admin/deletion_count.cc service/admin/settings.cc service/admin/settings_finding.cc
  service/admin/missed_records.cc service/admin/room_finding.cc
  service/admin/table_findings.cc service/admin/tier_findings.cc service/admin/work_findings.cc service/schemas/drafts.cc
  service/schemas/registry.cc service/schemas/schema_cache.cc service/schemas/schema_reader.cc
  service/schemas/subject_rights.cc service/schemas/verdicts.cc service/transactions/manager.cc
  service/transactions/marker_waits.cc
  service/transactions/peer_calls.cc service/transactions/peer_service.cc service/transactions/permitted.cc
  service/transactions/transact.cc service/transactions/transactions.cc service/transactions/watch.cc)
catamaran_part(
  catamaran_broker_node api_cold COLD
  front/api/activity/activity_api.cc front/api/activity/cluster_activity.cc front/api/batch/list_offsets.cc
  front/api/broker/broker_api.cc front/api/broker/clock_api.cc front/api/cluster/cluster_api.cc
  front/api/cluster/metadata_watch.cc front/api/config/config_api.cc front/api/group/group_api.cc
  front/api/group/group_convert.cc front/api/group/group_lag.cc front/api/group/group_list.cc
  front/api/group/group_session.cc front/api/group/member_calls.cc front/api/health_convert.cc
  front/api/mirror/check_source.cc front/api/mirror/comparisons.cc front/api/mirror/describe_mirrors.cc
  front/api/mirror/mirror_api.cc front/api/mirror/return_mirror.cc front/api/partition/partition_api.cc
  front/api/mirror/restore_backup.cc front/api/broker/verify_replicas.cc
  front/api/proto_convert.cc front/api/queue/admin_api.cc front/api/quorum/quorum_api.cc front/api/schema/schema_api.cc
  front/api/security/budget_list.cc front/api/security/security_api.cc front/api/tier/check_bucket.cc
  front/api/tier/describe_tier.cc front/api/tier/restore_topic.cc front/api/tier/tier_api.cc
  front/api/topic/preview_deletion.cc front/api/topic/topic_api.cc front/api/topic/trash_api.cc
  front/api/transaction/transact.cc front/api/transaction/transaction_api.cc
  node/group_metrics.cc node/node.cc observe/quorum_state.cc process/broker.cc process/log_conversion.cc
  process/quorum_watch.cc process/registration.cc)
catamaran_part(
  catamaran_broker_node api HOT
  front/api/batch/append_session.cc front/api/batch/batch_api.cc front/api/batch/fetch_answer.cc
  front/api/batch/fetch_session.cc front/api/consumer/fetch_api.cc front/api/data_convert.cc
  front/api/group/consume_answer.cc front/api/group/consume_api.cc front/api/listener_addresses.cc
  front/api/message_sizes.cc front/api/peer/peer_api.cc front/api/producer/produce_api.cc
  front/api/producer/produce_message.cc front/api/queue/queue_api.cc
  front/api/waiting_read.cc)
catamaran_part(
  catamaran_broker_node tables HOT
  front/api/table/get_key.cc front/api/table/table_api.cc table/service/led_reading.cc table/service/led_table.cc
  table/service/led_writing.cc table/service/tables.cc table/service/write_check.cc)
catamaran_part(
  catamaran_broker_node mirrors COLD
  mirror/feed/feed.cc mirror/feed/feeds.cc mirror/feed/fetcher.cc mirror/feed/key_check.cc
  mirror/restore/batches.cc mirror/restore/opening.cc
  mirror/restore/plan.cc mirror/restore/partition_restore.cc mirror/restore/restores.cc mirror/restore/subjects.cc
  mirror/restore/from_backup.cc
  mirror/return/partitions.cc mirror/return/requests.cc mirror/return/return.cc mirror/return/review.cc
  mirror/return/scan.cc mirror/return/left_behind.cc mirror/schemas/check.cc mirror/schemas/copier.cc mirror/schemas/pass.cc mirror/schemas/plan.cc
  mirror/schemas/reader.cc mirror/service/calls.cc mirror/service/changes.cc mirror/service/mirrors.cc
  mirror/service/returns.cc mirror/service/mirror_health.cc mirror/controller/comparison.cc mirror/controller/obstacles.cc
  mirror/controller/controller_context.cc mirror/controller/promotion.cc mirror/controller/round.cc mirror/controller/mirror_controller.cc
  mirror/service/admin.cc mirror/service/local_groups.cc
  mirror/verify/records.cc mirror/verify/state.cc
  mirror/controller/omissions.cc mirror/controller/own_state.cc)

catamaran_library(NAME catamaran_grpc_pollers SOURCES runtime/grpc_pollers.cc DEPS catamaran_net catamaran_versions GRPC)
catamaran_library(
  NAME catamaran_broker_rpc
  SOURCES front/grpc/callers.cc front/grpc/message_codec.cc front/grpc/remote_channels.cc
          front/grpc/forwarded_server.cc front/grpc/server.cc front/grpc/services.cc front/grpc/status.cc
          front/grpc/early_login.cc front/grpc/acceptor.cc front/grpc/interceptor.cc front/grpc/health_service.cc
          front/grpc/tls_credentials.cc front/grpc/unary_call.cc
  DEPS catamaran_broker_node catamaran_grpc_pollers gRPC::grpc++_reflection
  GRPC)
catamaran_library(
  NAME catamaran_broker_config
  COLD config/config.cc config/config_keys.cc config/config_peers.cc config/config_reference.cc config/config_table.cc
       config/config_toml.cc config/listener_keys.cc config/live_settings.cc config/security_config.cc
       config/sizing.cc runtime/machine.cc config/kafka/hints.cc config/kafka/known_keys.cc config/kafka/properties.cc
  DEPS catamaran_broker_base catamaran_metadata catamaran_object_store
  GRPC)
catamaran_library(
  NAME catamaran_from_kafka
  COLD config/kafka/draft.cc config/kafka/listener_rules.cc config/kafka/retention_rules.cc
       config/kafka/security_rules.cc config/kafka/setting_rules.cc config/kafka/translation.cc
  DEPS catamaran_broker_config
  GRPC)
add_subdirectory(kafka_wire)
add_subdirectory(front/kafka)
# Boost has an Asio of its own.
catamaran_alone(front/http/http_parser.cc)
catamaran_library(
  NAME catamaran_broker_http
  COLD front/http/http.cc front/http/http_loop.cc front/http/http_message.cc front/http/http_parser.cc
  DEPS catamaran_broker_base catamaran_logging
  EXCEPTIONS)
# listen.console and listen.schemas.
catamaran_library(
  NAME catamaran_web
  SOURCES front/http_api/record_lines.cc front/http_api/record_query.cc front/http_api/record_scan.cc
          front/web/url_text.cc
  COLD front/web/call_method.cc front/web/exchange.cc front/web/identity.cc front/web/origins.cc front/web/server.cc
       front/http_api/answers.cc front/http_api/api_routes.cc front/http_api/get_records.cc
       front/http_api/key_answers.cc front/http_api/key_request.cc front/http_api/key_routes.cc
       front/http_api/post_records.cc front/http_api/record_schemas.cc front/http_api/watch_events.cc
       front/registry/registry_json.cc front/registry/registry_query.cc front/registry/registry_routes.cc
       front/console/console.cc front/console/provider_login.cc front/console/session.cc
  DEPS catamaran_broker_http catamaran_broker_node catamaran_console_assets
  GRPC)
catamaran_alone(process/version.cc)
# What only the server process has.
catamaran_library(
  NAME catamaran_broker_process
  COLD observe/deletion_log.cc observe/fencing_log.cc observe/in_sync_gate.cc observe/leadership_log.cc
       observe/metrics_export.cc observe/partition_metrics.cc observe/probes.cc observe/process_gauges.cc
       peer/replication_setup.cc process/accept.cc process/receive.cc process/aside_command.cc process/displaced.cc process/grpc_setup.cc process/kafka_front.cc
       process/live_appliers.cc process/process.cc process/process_options.cc process/recover_quorum.cc
       process/restart.cc process/security.cc process/service_manager.cc process/stop_signals.cc process/version.cc runtime/heartbeat.cc
       config/quorum_setup.cc process/web_front.cc process/grpc_front.cc observe/peer_tls_log.cc
       observe/budget_state.cc observe/metrics_login.cc observe/security_state.cc process/inspect_command.cc
       process/record_output.cc
  DEPS catamaran_broker_rpc catamaran_web catamaran_kafka catamaran_raft_recovery catamaran_raft_rocks
       catamaran_real_sources prometheus-cpp::core
  GRPC)
set_source_files_properties(process/version.cc PROPERTIES COMPILE_DEFINITIONS CATAMARAN_VERSION="${PROJECT_VERSION}")
# jemalloc is the broker's alone: libraries and clients leave the choice to their program.
catamaran_binary(NAME catamarand SOURCES main.cc process/from_kafka_command.cc LEVEL COLD
                 DEPS catamaran_broker_process catamaran_from_kafka catamaran_jemalloc GRPC)
catamaran_link_statically(
  catamarand
  ALSO rocksdb
  WHOLE grpc++_reflection jemalloc_pic
  REPLACEMENTS catamaran_grpc_pollers)
if(CATAMARAN_STATIC)
  target_link_libraries(catamarand PRIVATE bz2)  # for RocksDB
endif()
