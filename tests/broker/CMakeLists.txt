# ---- data plane ----
add_subdirectory(clocks)
add_subdirectory(coordinator)
add_subdirectory(disks)
add_subdirectory(group)
add_subdirectory(kafka)
add_subdirectory(replica)
catamaran_test(
  NAME replica_core_test
  SOURCES replica_core_test.cc
  DEPS catamaran_replica catamaran_sim)
catamaran_test(
  NAME broker_node_test
  SOURCES clock_api_test.cc fetch_answer_test.cc leader_call_test.cc node_directories_test.cc
          node_retention_test.cc node_test.cc producer_ids_test.cc stream_test.cc
  DEPS catamaran_broker_node catamaran_broker_control catamaran_raft_sim_store catamaran_sim
  GRPC)
catamaran_test(
  NAME broker_group_test
  SOURCES group_api_test.cc
  DEPS catamaran_broker_node catamaran_broker_control catamaran_raft_sim_store catamaran_sim
  GRPC)
catamaran_test(
  NAME broker_rpc_test
  SOURCES message_sizes_test.cc remote_channels_test.cc rpc_test.cc rpc_stream_test.cc rpc_status_test.cc
  DEPS catamaran_broker_rpc catamaran_raft_sim_store
  GRPC)
catamaran_test(
  NAME peer_transport_test
  SOURCES grpc_pollers_test.cc peer_contract_test.cc peer_opening_test.cc peer_part_test.cc peer_transport_test.cc
  DEPS catamaran_peer_transport catamaran_sim
  GRPC)
catamaran_test(
  NAME replication_hub_test
  SOURCES hub_test.cc
  DEPS catamaran_replication catamaran_sim
  GRPC)

# ---- control plane ----
catamaran_test(
  NAME broker_control_api_test
  SOURCES broker_api_test.cc cluster_health_test.cc config_api_test.cc control_api_test.cc
          in_sync_gate_test.cc led_partitions_test.cc restart_check_test.cc sync_meter_test.cc
  DEPS catamaran_broker_control catamaran_broker_node catamaran_broker_process catamaran_raft_sim_store
       catamaran_sim
  GRPC)
catamaran_test(
  NAME broker_quorum_api_test
  SOURCES quorum_api_test.cc
  DEPS catamaran_broker_quorum catamaran_raft_driver_sim
  GRPC)
catamaran_test(
  NAME broker_process_test
  SOURCES config_test.cc deletion_log_test.cc http_test.cc live_settings_test.cc metrics_test.cc
          service_manager_test.cc space_budget_test.cc stop_signals_test.cc
  DEPS catamaran_broker_config catamaran_broker_process cpp-httplib)
if(TARGET catamarand)
  catamaran_check(
    NAME catamarand_check
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/catamarand_check.py $<TARGET_FILE:catamarand>
    TIMEOUT 300)
  catamaran_check(
    NAME never_reads_check
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/never_reads_check.py $<TARGET_FILE:catamarand>
            $<TARGET_FILE:catamaran>
    TIMEOUT 120)
endif()
