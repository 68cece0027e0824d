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
