catamaran_check(NAME tidy COMMAND python3 tests/tidy/tidy.py LABELS lint)
catamaran_check(NAME tidy_test COMMAND python3 tests/tidy/tidy_test.py LABELS lint)
catamaran_check(NAME format COMMAND python3 tests/tidy/tools.py format LABELS lint)
catamaran_check(NAME shellcheck COMMAND python3 tests/tidy/tools.py shell LABELS lint)
# The first run of these downloads its tool, and go vet compiles gRPC.
foreach(tool ruff mypy go typescript)
  catamaran_check(NAME lint_${tool} COMMAND python3 tests/tidy/tools.py ${tool} LABELS lint TIMEOUT 600)
endforeach()
