# The console in Chromium. A sanitized broker would show nothing more here,
# so these have the label of docs/operate/console.md.
foreach(name browser_test browser_deletion_test browser_dialog_test browser_input_test browser_jobs_test
             browser_login_test browser_mirror_test browser_outage_test browser_search_test browser_table_test
             browser_tier_test browser_work_test debezium_test)
  catamaran_check(NAME console_${name} LABELS docs TIMEOUT 600
    COMMAND python3 tests/console/${name}.py --catamarand $<TARGET_FILE:catamarand>
            --catamaran $<TARGET_FILE:catamaran>)
endforeach()
