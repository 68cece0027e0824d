catamaran_library(
  NAME catamaran_batch
  SOURCES batch.cc batch_builder.cc codec.cc filter.cc marker.cc murmur2.cc old_formats.cc validate.cc
  DEPS catamaran_base zstd lz4 snappy z
  EXCEPTIONS)
