catamaran_check(NAME buckets_test.WithoutAServer LABELS cluster TIMEOUT 300
  COMMAND python3 tests/buckets/buckets_test.py --catamaran $<TARGET_FILE:catamaran>
          --catamarand $<TARGET_FILE:catamarand> WithoutAServer)
catamaran_sanitize_too(buckets_test.WithoutAServer)
