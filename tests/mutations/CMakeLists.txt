catamaran_check(NAME mutations_apply COMMAND python3 tests/mutations/run.py --check LABELS lint)
catamaran_check(NAME mutation_test COMMAND python3 tests/mutations/mutation_test.py LABELS lint)
