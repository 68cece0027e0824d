catamaran_test(
  NAME batch_test
  SOURCES batch_test.cc codec_test.cc formats_test.cc murmur2_test.cc property_test.cc
          record_iterator_test.cc validate_test.cc
  DEPS catamaran_batch)
