catamaran_library(
  NAME catamaran_storage
  SOURCES compaction/clean_history.cc compaction/compaction.cc compaction/offset_map.cc compaction/segment_writer.cc
          compaction/transaction_outcomes.cc journal/journal.cc journal/journal_file.cc log/append.cc
          log/append_history.cc log/aside_copy.cc log/compact_log.cc log/cut_log.cc log/epoch_history.cc
          log/history_file.cc log/holes.cc log/inspection.cc log/log_producers.cc log/log_state.cc log/maintenance.cc
          log/maintenance_job.cc log/mend.cc log/partition_log.cc log/producer_state.cc
          log/read.cc log/retention.cc log/scrub.cc log/shared_syncs.cc log/time_lookup.cc log/torn_ends.cc
          log/transaction_state.cc recovery/checkpoint_fit.cc recovery/damaged_place.cc recovery/log_directory.cc
          recovery/ownership.cc recovery/recovery.cc recovery/rules.cc recovery/scan.cc recovery/survey.cc
          recovery/tail_recovery.cc segment/aborted_file.cc segment/aborted_index.cc segment/binding.cc
          segment/cache_pool.cc segment/checkpoint_file.cc segment/destruction.cc segment/file_window.cc
          segment/index_files.cc segment/read_places.cc segment/seal.cc segment/segment.cc segment/segment_cursor.cc
          segment/sparse_index.cc aside.cc committed_marks.cc data_directory.cc disk_scheduler.cc former_directory.cc
          salt.cc sync_service.cc
  DEPS catamaran_base catamaran_batch absl::flat_hash_map absl::flat_hash_set absl::btree)
