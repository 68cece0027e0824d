catamaran_check(NAME runner_campaign_test LABELS lint COMMAND python3 tests/runner/campaign_test.py)
catamaran_check(NAME runner_changed_test LABELS lint
  COMMAND python3 tests/runner/changed_test.py ${PROJECT_BINARY_DIR}/tests.tsv)
catamaran_check(NAME runner_ci_test LABELS lint COMMAND python3 tests/runner/ci_test.py)
catamaran_check(NAME runner_release_check_test LABELS lint COMMAND python3 tests/runner/release_check_test.py)
catamaran_check(NAME runner_seed_test LABELS lint COMMAND python3 tests/runner/seed_test.py)
