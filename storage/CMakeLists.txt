catamaran_library(
  NAME catamaran_storage
  SOURCES log/append.cc log/compact_log.cc log/cut_log.cc log/epoch_history.cc log/holes.cc log/log_state.cc
          log/maintenance.cc log/partition_log.cc log/producer_handover.cc log/producer_state.cc log/read.cc log/recovery.cc
          log/maintenance_job.cc log/shared_syncs.cc log/time_lookup.cc
          log/recovery_scan.cc log/retention.cc log/salvage.cc log/scrub.cc log/tail_damage.cc log/transaction_state.cc
          segment/aborted_file.cc segment/aborted_index.cc segment/batch_scanner.cc segment/bind_reader.cc
          segment/binding.cc
          segment/cache_pool.cc segment/checkpoint_file.cc segment/segment.cc segment/segment_walk.cc
          segment/sparse_index.cc compaction/clean_history.cc compaction/compaction.cc compaction/offset_map.cc
          compaction/segment_writer.cc compaction/transaction_outcomes.cc aside.cc data_directory.cc former_directory.cc
          committed_marks.cc disk_scheduler.cc journal/journal.cc journal/journal_file.cc sync_service.cc
  DEPS catamaran_base catamaran_batch absl::flat_hash_map absl::flat_hash_set absl::btree)
