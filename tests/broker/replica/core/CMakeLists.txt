catamaran_binary(
  NAME replica_explorer
  SOURCES explorer.cc explorer_main.cc
  DEPS catamaran_replica catamaran_metadata
  GRPC)
catamaran_only_for(catamaran_simulations replica_explorer)
set(worlds 300000)
if(CATAMARAN_SANITIZE)
  set(worlds 50000)
endif()
function(catamaran_explore name)
  catamaran_check(NAME replica_explorer_${name} COMMAND replica_explorer ${ARGN} --worlds=${worlds} TIMEOUT 300 LABELS sim)
endfunction()
foreach(durability sync async)
  catamaran_explore(${durability}_all --${durability})
  catamaran_explore(${durability}_one-outside --${durability} --one-outside)
endforeach()
catamaran_explore(damaged --damages=1 --records=1 --crashes=1)

catamaran_binary(
  NAME damage_explorer
  SOURCES damage_explorer.cc damage_explorer_main.cc
  DEPS catamaran_replica catamaran_metadata
  GRPC)
catamaran_only_for(catamaran_simulations damage_explorer)
function(catamaran_explore_damage name)
  catamaran_check(NAME damage_explorer_${name} COMMAND damage_explorer ${ARGN} TIMEOUT 300 LABELS sim)
endfunction()
if(CATAMARAN_SANITIZE)
  catamaran_explore_damage(small --stops=1 --harms=1)
else()
  catamaran_explore_damage(two_records --stops=2 --harms=1)
  catamaran_explore_damage(all_stop --stops=3 --harms=2 --records=1 --tears=0)
  catamaran_explore_damage(one_in_sync --stops=2 --harms=1 --min-in-sync=1)
endif()
