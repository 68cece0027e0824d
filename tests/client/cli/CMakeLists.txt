set(programs --catamaran $<TARGET_FILE:catamaran> --catamarand $<TARGET_FILE:catamarand>)
foreach(name end_to_end brokers groups everyday isolation queues schema_import schemas secure
        cluster_file strict_topic tier transactions undo reset_undo bundle backup backup_points open_names jobs)
  catamaran_check(NAME cli_${name}_test COMMAND python3 tests/client/cli/${name}_test.py ${programs} TIMEOUT 300)
endforeach()
# Debian's Python has gRPC.
catamaran_check(NAME cli_expect_offset_test COMMAND /usr/bin/python3 tests/client/cli/expect_offset_test.py ${programs}
                TIMEOUT 300)
catamaran_check(NAME cli_table_rules_test COMMAND python3 tests/client/cli/table_rules_test.py ${programs} TIMEOUT 300)
foreach(class ThreeBrokersTest OneBrokerTest)
  catamaran_check(NAME cli_dev_${class} COMMAND python3 tests/client/cli/dev_test.py ${programs} ${class} TIMEOUT 300)
endforeach()
# They mostly wait, for leases and for compaction.
foreach(class Keys Watches Locks Clusters)
  catamaran_check(NAME cli_tables_${class} COMMAND python3 tests/client/cli/tables_test.py ${programs} ${class} TIMEOUT 300)
endforeach()
catamaran_sanitize_too(cli_end_to_end_test)
