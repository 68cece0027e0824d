catamaran_library(NAME catamaran_harness COLD broker_group.cc problems.cc DEPS catamaran_base)
catamaran_test(NAME harness_test FOLDERS . DEPS catamaran_harness)
catamaran_check(NAME harness_python_test COMMAND python3 tests/harness/harness_test.py TIMEOUT 300)
