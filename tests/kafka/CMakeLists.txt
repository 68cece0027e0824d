if(NOT TARGET catamaran OR NOT TARGET catamarand)
  return()
endif()

catamaran_check(NAME kafka_python_clients TIMEOUT 600 LABELS kafka COMMAND tests/kafka/fetch.sh python)
set_tests_properties(kafka_python_clients PROPERTIES FIXTURES_SETUP kafka_python_clients)

# kafka_check(name file.py [argument ...]): a test of harness.py, which can import confluent_kafka and kafka.
function(kafka_check name file)
  catamaran_check(NAME ${name} TIMEOUT 600 LABELS kafka
    COMMAND ${PROJECT_SOURCE_DIR}/build/kafka/venv/bin/python tests/kafka/${file} --build ${PROJECT_BINARY_DIR} ${ARGN})
  set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED kafka_python_clients)
endfunction()

kafka_check(kafka_admin admin_test.py)
kafka_check(kafka_groups groups_test.py)
kafka_check(kafka_backup backup_test.py)
kafka_check(kafka_undelete undelete_test.py Confluent.test_continues_after_an_undelete)
kafka_check(kafka_kcat clients_test.py Kcat)
kafka_check(kafka_confluent clients_test.py Confluent)
kafka_check(kafka_confluent_kip848 clients_test.py ConfluentKip848.test_shares_a_group)
kafka_check(kafka_kafka_python clients_test.py KafkaPython)
kafka_check(kafka_stored stored_test.py Compression Confluent)
kafka_check(kafka_broker_kill kill_test.py Confluent)
kafka_check(kafka_transactions transactions_test.py Confluent)
kafka_check(kafka_queues queues_test.py Confluent.test_accepts_releases_and_rejects)
kafka_check(kafka_jobs jobs_test.py InvalidTimes)
if(NOT CATAMARAN_SANITIZE)
  # Java 4 uses the second protocol of transactions.
  kafka_check(kafka_java_transactions transactions_test.py Java.test_commits_and_aborts
              Java.test_a_second_instance_ends_the_first)
  kafka_check(kafka_java_queues queues_test.py Java.test_accepts_releases_and_rejects Java.test_renews_a_lock
              Java.test_reads_only_committed_records)
endif()
kafka_check(kafka_identity identity_test.py)
kafka_check(kafka_security security_test.py Kcat Confluent Optional)
kafka_check(kafka_schemas schemas_test.py Avro Protobuf JsonSchema Administration)
kafka_check(kafka_schemas_kill schemas_kill_test.py)
kafka_check(kafka_sources sources_test.py Catamaran OtherServers)
kafka_check(kafka_moving moving_test.py FromCatamaran)
kafka_check(kafka_moving_schemas moving_schemas_test.py)
kafka_check(kafka_large large_test.py Everywhere)
kafka_check(kafka_failback failback_test.py)
catamaran_sanitize_too(kafka_python_clients kafka_transactions kafka_queues kafka_moving)
