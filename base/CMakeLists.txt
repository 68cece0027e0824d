catamaran_library(
  NAME catamaran_base
  SOURCES arenas.cc budget.cc check.cc clock.cc crc32c.cc crc32c_vpclmul.cc duration_text.cc error.cc file_util.cc
          ids.cc io_thread_pool.cc ip_network.cc job_times.cc latched_file_system.cc loopback_transport.cc
          message_hub.cc offset_point.cc open_files.cc posix_file_system.cc random.cc random_seed.cc task_loop.cc
          thread_executor.cc text.cc utf8.cc varint.cc edit_distance.cc percent_escapes.cc text_file.cc
  DEPS absl::status absl::statusor absl::any_invocable absl::flat_hash_map absl::strings absl::time
       Threads::Threads
  EXCEPTIONS)
