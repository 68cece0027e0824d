catamaran_library(
  NAME catamaran_migrate
  SOURCES behind_damage.cc bind_file.cc conversion.cc log_plan.cc plain_scan.cc replacements.cc sealed_view.cc votes.cc
  DEPS catamaran_storage)
