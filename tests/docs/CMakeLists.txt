# The documentation's own commands, run as a reader would. A page of docs/ counts from the day it is there.
catamaran_check(NAME docs_blocks_test COMMAND python3 tests/docs/run_blocks_test.py LABELS lint)
catamaran_check(NAME docs_links_test COMMAND python3 tests/docs/links_test.py LABELS lint)
catamaran_check(NAME docs_library_examples_test COMMAND python3 tests/docs/library_examples_test.py LABELS lint)
catamaran_check(NAME docs_health_findings_test COMMAND python3 tests/docs/health_findings_test.py LABELS lint)
catamaran_check(NAME docs_compared_keys_test COMMAND python3 tests/docs/compared_keys_test.py LABELS lint)
catamaran_check(NAME docs_style_examples_test COMMAND python3 tests/docs/style_examples_test.py LABELS lint)
catamaran_check(NAME docs_named_commands_test COMMAND python3 tests/docs/named_commands_test.py LABELS lint)
catamaran_check(NAME docs_earlier_versions_test COMMAND python3 tests/docs/earlier_versions_test.py LABELS lint)
catamaran_check(NAME docs_references COMMAND python3 tests/docs/references.py LABELS lint)
catamaran_check(NAME docs_commands_reference LABELS docs
  COMMAND python3 tests/docs/references.py --catamaran $<TARGET_FILE:catamaran>)
catamaran_check(NAME docs_site COMMAND docs/site/build.sh LABELS lint)
catamaran_check(NAME docs_site_test COMMAND python3 tests/docs/site_test.py LABELS docs TIMEOUT 600)
file(GLOB_RECURSE pages CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/docs/*.md)
list(PREPEND pages README.md)
list(REMOVE_ITEM pages docs/operate/move-from-kafka.md)  # It needs Apache Kafka: tests/kafka/manual_test.py.
foreach(page IN LISTS pages)
  string(REGEX REPLACE "[/.]" "_" name ${page})
  catamaran_check(NAME docs_${name} LABELS docs TIMEOUT 600
    COMMAND python3 tests/docs/run_blocks.py --bin ${PROJECT_BINARY_DIR} ${page})
endforeach()
