catamaran_library(
  NAME catamaran_raft_driver
  SOURCES applier.cc founding.cc framing.cc greeting.cc handshake.cc link.cc peer_network.cc persist_job.cc raft_node.cc
          raft_node_output.cc raft_node_peers.cc snapshot_io.cc start_history.cc store_queue.cc
  DEPS catamaran_raft_core catamaran_raft_store)
