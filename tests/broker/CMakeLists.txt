add_subdirectory(coordinator/group)
catamaran_test(NAME transaction_test FOLDERS coordinator/transaction DEPS catamaran_transaction GRPC)
add_subdirectory(replica/core)
catamaran_test(NAME queue_test FOLDERS queue queue/keeper DEPS catamaran_group catamaran_queue catamaran_sim GRPC)
catamaran_test(NAME table_test FOLDERS table DEPS catamaran_table)

catamaran_test(
  NAME broker_threads_test
  FOLDERS front/http peer
  SOURCES observe/metrics_test.cc process/threads_test.cc process/transaction_threads_test.cc
          process/mirror_threads_test.cc process/tier_threads_test.cc security/certificates_test.cc
  DEPS catamaran_broker_process catamaran_raft_sim_store catamaran_sim catamaran_httplib
  LABELS threads
  GRPC)
catamaran_test(
  NAME logins_test
  FOLDERS security/logins
  DEPS catamaran_security catamaran_httplib
  LABELS threads)
catamaran_test(NAME from_kafka_test FOLDERS config/kafka DEPS catamaran_from_kafka GRPC)
catamaran_test(NAME tier_test FOLDERS tier DEPS catamaran_net catamaran_sim_http catamaran_tier LABELS threads)
catamaran_library(NAME catamaran_sim_source COLD mirror/sim_source.cc DEPS catamaran_mirror catamaran_sim)
catamaran_test(NAME mirror_test FOLDERS mirror DEPS catamaran_real_sources catamaran_sim_source catamaran_storage)
catamaran_test(
  NAME replica_test
  FOLDERS replica/core replica/driver
  DEPS catamaran_peer catamaran_sim
  GRPC)
catamaran_test(
  NAME kafka_front_test
  FOLDERS front/kafka front/kafka/admin front/kafka/groups front/kafka/records front/kafka/queue
          front/kafka/transactions
  SOURCES front/kafka/kafka_fixture.cc
  DEPS catamaran_kafka catamaran_raft_sim_store catamaran_sim
  GRPC)
catamaran_test(
  NAME broker_test
  FOLDERS clocks config coordinator coordinator/group disks front/api front/grpc front/http_api node observe process
          routing runtime security service
  DEPS catamaran_broker_process catamaran_raft_testing
  GRPC)

set(programs $<TARGET_FILE:catamarand> $<TARGET_FILE:catamaran>)
catamaran_check(
  NAME catamarand_check
  COMMAND python3 tests/broker/process/catamarand_check.py $<TARGET_FILE:catamarand>
  TIMEOUT 300)
catamaran_check(
  NAME inspect_log_check
  COMMAND python3 tests/broker/process/inspect_log_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_check(
  NAME https_check
  COMMAND python3 tests/broker/front/http/https_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_check(NAME from_kafka_check COMMAND python3 tests/broker/process/from_kafka_check.py ${programs})
catamaran_check(NAME never_reads_check COMMAND python3 tests/broker/front/grpc/never_reads_check.py ${programs})
# Debian's Python has gRPC.
catamaran_check(
  NAME grpc_security_check
  COMMAND /usr/bin/python3 tests/broker/front/grpc/security_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_check(
  NAME kafka_bad_input_check
  COMMAND python3 tests/broker/front/kafka/bad_input_check.py ${programs}
  TIMEOUT 300)
catamaran_check(
  NAME http_api_check
  COMMAND python3 tests/broker/front/http_api/api_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_check(
  NAME http_keys_check
  COMMAND python3 tests/broker/front/http_api/keys_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_check(
  NAME http_login_check
  COMMAND python3 tests/broker/front/console/login_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_check(
  NAME schema_registry_check
  COMMAND python3 tests/broker/front/registry/registry_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_check(
  NAME schema_registry_java_check
  COMMAND python3 tests/broker/front/registry/java_check.py --catamarand $<TARGET_FILE:catamarand> --catamaran
          $<TARGET_FILE:catamaran>
  TIMEOUT 300)
catamaran_sanitize_too(grpc_security_check http_api_check schema_registry_check)
