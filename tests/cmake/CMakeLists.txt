catamaran_check(NAME compiler_cache_test COMMAND tests/cmake/compiler_cache_test.sh ${CMAKE_CXX_COMPILER} TIMEOUT 300
  LABELS build)
