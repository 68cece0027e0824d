add_subdirectory(harness)
add_subdirectory(storage)
catamaran_library(
  NAME catamaran_sim
  SOURCES sim_disk.cc sim_executor.cc sim_file_data.cc sim_file_system.cc sim_network.cc
  DEPS catamaran_base)
catamaran_library(NAME catamaran_sim_http COLD http/sim_http.cc http/sim_s3.cc DEPS catamaran_object_store catamaran_sim)
catamaran_library(
  NAME catamaran_sim_scenario
  SOURCES fault_driver.cc history.cc history_ages.cc history_places.cc replica_checker.cc saboteur.cc scenario.cc
          sim_admin.cc sim_broker.cc sim_carrier.cc sim_clients.cc sim_front.cc sim_mover.cc sim_plan.cc
          sim_remote_calls.cc sim_server.cc sim_witness.cc slow_disk_trial.cc
          stored_log.cc tier/checker.cc vandal.cc
  COLD kafka/classic_member.cc kafka/client.cc kafka/clients.cc kafka/commit_history.cc kafka/consumer_member.cc
       kafka/front.cc kafka/member.cc kafka/producer.cc kafka/reader.cc
       transactions/ledger.cc transactions/operator.cc transactions/plan.cc transactions/power_cuts.cc
       transactions/producer.cc transactions/readers.cc transactions/stable_offsets.cc transactions/stage.cc
       transactions/trial.cc transactions/writer.cc tier/sim_bucket.cc tier/trial.cc
  DEPS catamaran_sim_http catamaran_raft_sim_store catamaran_broker_node catamaran_client catamaran_kafka
  GRPC)
catamaran_library(
  NAME catamaran_sim_queues
  COLD queues/checker.cc queues/chronicle.cc queues/job_trial.cc queues/jobs.cc queues/kafka_worker.cc
       queues/operator.cc queues/outlooks.cc queues/plan.cc queues/trial.cc queues/wiretap.cc queues/worker.cc
       queues/writer.cc
  DEPS catamaran_sim_scenario
  GRPC)
catamaran_library(
  NAME catamaran_sim_tables
  SOURCES tables/scribe.cc
  COLD tables/checker.cc tables/chronicle.cc tables/client.cc tables/deposer.cc tables/history_file.cc
       tables/operator.cc tables/plan.cc tables/transaction_writer.cc tables/trial.cc tables/users.cc tables/watcher.cc
  DEPS catamaran_sim_scenario
  GRPC)
catamaran_test(NAME sim_test FOLDERS . SOURCES consume_client.cc consume_link.cc DEPS catamaran_sim_scenario GRPC)
catamaran_test(NAME workers_test FOLDERS keys workers DEPS catamaran_sim_scenario GRPC)
catamaran_test(NAME tiering_test FOLDERS tier DEPS catamaran_sim_scenario GRPC)
catamaran_library(NAME catamaran_two_clusters COLD mirror/clusters.cc DEPS catamaran_sim_scenario GRPC)
catamaran_test(NAME mirroring_test FOLDERS mirror DEPS catamaran_two_clusters GRPC)
# With the broker's allocator: a quarter faster.
catamaran_binary(NAME catamaran_sim_run SOURCES sim_main.cc
                 DEPS catamaran_campaign catamaran_sim_queues catamaran_sim_tables catamaran_jemalloc GRPC)
catamaran_binary(
  NAME catamaran_mirror_sim
  SOURCES mirror/checker.cc mirror/load.cc mirror/main.cc mirror/way_back.cc
  LEVEL COLD
  DEPS catamaran_campaign catamaran_two_clusters catamaran_jemalloc
  GRPC)
catamaran_only_for(catamaran_simulations catamaran_sim_run catamaran_mirror_sim)

# catamaran_sim_check(NAME arguments...): a run of fixed seeds as a test.
function(catamaran_sim_check name)
  catamaran_check(NAME ${name} COMMAND catamaran_sim_run ${ARGN} TIMEOUT 300 LABELS sim)
endfunction()
if(CATAMARAN_SANITIZE)  # ten times slower
  catamaran_sim_check(sim_seeds --start=1 --seeds=12)
  catamaran_sim_check(sim_cluster_seeds --brokers=3 --start=1 --seeds=4 --seed-seconds=300)
  catamaran_sim_check(sim_cluster_moves --brokers=4 --moves --start=1 --seeds=3 --seed-seconds=300)
  catamaran_sim_check(sim_transactions --transactions --brokers=3 --start=1 --seeds=2 --seed-seconds=300)
  catamaran_sim_check(sim_queues --queues --brokers=3 --start=1 --seeds=3 --seed-seconds=300)
  catamaran_sim_check(sim_tables --tables --brokers=3 --start=1 --seeds=4 --seed-seconds=300)
  catamaran_sim_check(sim_tier --tier --brokers=3 --start=1 --seeds=3 --seed-seconds=300)
  catamaran_check(NAME sim_mirror COMMAND catamaran_mirror_sim --target=3 --start=1 --seeds=2 --seed-seconds=300 TIMEOUT 300 LABELS sim)
else()
  catamaran_sim_check(sim_twins --start=1 --seeds=5 --twin)
  catamaran_sim_check(sim_cluster_twins --brokers=3 --start=1 --seeds=3 --twin)
  # Some of their paths are so rare that the seeds which the stage sim draws can miss them.
  catamaran_sim_check(sim_transactions --transactions --brokers=3 --start=1 --seeds=20 --coverage)
  catamaran_sim_check(sim_transactions_twins --transactions --start=1 --seeds=4 --twin)
  catamaran_sim_check(sim_queues --queues --brokers=3 --start=1 --seeds=60 --coverage)
  catamaran_sim_check(sim_queues_twins --queues --start=1 --seeds=6 --twin)
  catamaran_sim_check(sim_tables --tables --brokers=3 --start=1 --seeds=60 --coverage)
  catamaran_sim_check(sim_tables_twins --tables --start=1 --seeds=6 --twin)
  catamaran_sim_check(sim_tier --tier --start=1 --seeds=40 --coverage)
  catamaran_sim_check(sim_tier_twins --tier --brokers=3 --start=1 --seeds=2 --twin)
  catamaran_check(NAME sim_mirror COMMAND catamaran_mirror_sim --start=1 --seeds=40 --coverage TIMEOUT 300 LABELS sim)
  catamaran_check(NAME sim_mirror_back COMMAND catamaran_mirror_sim --back --start=1 --seeds=20 --coverage TIMEOUT 300 LABELS sim)
  catamaran_check(NAME sim_mirror_twins COMMAND catamaran_mirror_sim --target=3 --start=1 --seeds=1 --twin TIMEOUT 300 LABELS sim)
endif()
