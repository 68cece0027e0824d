catamaran_binary(
  NAME catamaran_storage_sim
  SOURCES causes.cc checks.cc cluster.cc controller.cc copies.cc enumeration.cc findings.cc harms.cc history.cc main.cc
          player.cc process.cc profile.cc scripts.cc stated_limits.cc
  DEPS catamaran_broker_node catamaran_sim catamaran_jemalloc
  GRPC)
catamaran_only_for(catamaran_simulations catamaran_storage_sim)
set(cases --cases=12000 --coverage)
if(CATAMARAN_SANITIZE)
  set(cases --cases=1000)
endif()
catamaran_check(NAME sim_storage_scripts COMMAND catamaran_storage_sim --scripts --no-shrink LABELS sim)
# These depend on the exact bytes that their harms hit. tests/mutations notices if they no longer reach their faults.
catamaran_check(NAME sim_storage_hidden_tail COMMAND catamaran_storage_sim --seed=5008195 --no-shrink LABELS sim)
catamaran_check(NAME sim_storage_repair_in_vain COMMAND catamaran_storage_sim --seed=762866957 --no-shrink LABELS sim)
catamaran_check(NAME sim_storage_cases COMMAND catamaran_storage_sim --enumerate --start=1 ${cases} TIMEOUT 300 LABELS sim)
