# The benchmarks in C++, which run.py starts. The target catamaran_benchmarks builds them. They have the
# broker's allocator, which keeps freed blocks; glibc's gives each large one back to the kernel.
catamaran_benchmark(NAME batch_bench SOURCES batch_bench.cc DEPS catamaran_batch)
foreach(name compaction storage sync)
  catamaran_benchmark(NAME ${name}_bench SOURCES ${name}_bench.cc DEPS catamaran_storage catamaran_jemalloc)
endforeach()
foreach(name raft raft_store)
  catamaran_benchmark(NAME ${name}_bench SOURCES ${name}_bench.cc
                      DEPS catamaran_raft_driver catamaran_raft_rocks catamaran_jemalloc)
endforeach()
catamaran_benchmark(NAME client_bench SOURCES client_bench.cc DEPS catamaran_client catamaran_harness GRPC)
catamaran_benchmark(NAME metadata_bench SOURCES metadata_bench.cc DEPS catamaran_metadata catamaran_jemalloc GRPC)
catamaran_benchmark(NAME queue_keeper_bench SOURCES queue_keeper_bench.cc DEPS catamaran_group catamaran_jemalloc GRPC)
catamaran_benchmark(NAME protobuf_bench SOURCES protobuf_bench.cc DEPS catamaran_schema_protobuf)
catamaran_benchmark(NAME cost_floor SOURCES cost/floor.cc DEPS catamaran_base)
catamaran_check(NAME bench_run_test COMMAND python3 tests/bench/run_test.py LABELS lint)
catamaran_check(NAME bench_page_test COMMAND python3 tests/bench/page_test.py LABELS lint)
catamaran_check(NAME bench_compare_test COMMAND python3 tests/bench/compare/compare_test.py LABELS lint)
