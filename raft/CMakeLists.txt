catamaran_library(
  NAME catamaran_raft_core
  SOURCES core/election.cc core/encoding.cc core/follower.cc core/invariants.cc core/log.cc core/membership.cc
          core/progress.cc core/quorum_keeper.cc core/raft.cc core/read_index.cc core/reconfiguration.cc
          core/replication.cc core/snapshot.cc
  DEPS catamaran_base absl::function_ref absl::status absl::statusor)
# Everything but RocksDB: what the keys mean, and the interface.
catamaran_library(
  NAME catamaran_raft_store
  SOURCES store/inspect.cc store/kv_log_store.cc store/log_shape.cc store/records.cc store/store_errors.cc
          store/wal_check.cc
  DEPS catamaran_raft_core)
catamaran_library(
  NAME catamaran_raft_rocks
  SOURCES store/rocks_log_store.cc
  DEPS catamaran_raft_store RocksDB::rocksdb-shared
  EXCEPTIONS)
catamaran_library(
  NAME catamaran_raft_driver
  SOURCES driver/applier.cc driver/founding.cc driver/framing.cc driver/greeting.cc driver/handshake.cc driver/link.cc
          driver/peer_network.cc driver/persist_job.cc driver/raft_node.cc driver/raft_node_output.cc
          driver/raft_node_peers.cc driver/snapshot_io.cc driver/start_history.cc driver/store_queue.cc
  DEPS catamaran_raft_store)
# Out of a lost majority: comparison of the survivors, and the change of the one that is picked.
catamaran_library(
  NAME catamaran_raft_recovery
  COLD recovery/apply_recovery.cc recovery/describe_plan.cc recovery/recovery_plan.cc recovery/survivor_report.cc
  DEPS catamaran_raft_store)
