catamaran_check(NAME releases_stored_test LABELS cluster TIMEOUT 400
  COMMAND python3 tests/releases/stored_test.py --catamaran $<TARGET_FILE:catamaran>
          --catamarand $<TARGET_FILE:catamarand>)
catamaran_check(NAME releases_crashed_test LABELS cluster TIMEOUT 400
  COMMAND python3 tests/releases/crashed_test.py --catamaran $<TARGET_FILE:catamaran>
          --catamarand $<TARGET_FILE:catamarand>)
catamaran_check(NAME releases_older_test LABELS cluster TIMEOUT 400
  COMMAND python3 tests/releases/older_test.py --catamaran $<TARGET_FILE:catamaran>
          --catamarand $<TARGET_FILE:catamarand> -k Stopped)
catamaran_sanitize_too(releases_older_test)
