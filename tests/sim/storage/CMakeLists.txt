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
# It depends on the exact bytes that its harms hit. tests/mutations notices if it no longer reaches its fault.
catamaran_check(NAME sim_storage_hidden_tail COMMAND catamaran_storage_sim --seed=5008195 --no-shrink LABELS sim)
catamaran_check(NAME sim_storage_cases COMMAND catamaran_storage_sim --enumerate --start=1 ${cases} TIMEOUT 300 LABELS sim)
