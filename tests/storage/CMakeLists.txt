# They run for minutes if they aren't optimized.
catamaran_test(
  NAME storage_property_test
  SOURCES compaction/compaction_property_test.cc journal/journal_property_test.cc log/crash_test.cc log/every_bit_test.cc log/property_test.cc log/transaction_property_test.cc
  LEVEL HOT
  DEPS catamaran_storage catamaran_sim
  TIMEOUT 600)
catamaran_test(NAME storage_threads_test SOURCES log/parts_test.cc DEPS catamaran_storage catamaran_sim LABELS threads)
catamaran_test(NAME storage_test FOLDERS . compaction journal log DEPS catamaran_storage catamaran_sim)
