catamaran_test(
  NAME queue_keeper_test
  SOURCES budgets_test.cc queue_keeper_test.cc queue_prefix_test.cc
  DEPS catamaran_group
  GRPC)
catamaran_binary(
  NAME group_sim
  SOURCES classic_sim.cc group_sim.cc group_sim_main.cc mixed_sim.cc sim_coordinator.cc sim_member.cc
          sim_transactions.cc
  DEPS catamaran_campaign catamaran_group
  GRPC)
catamaran_only_for(catamaran_simulations group_sim)
set(seeds 300)
if(CATAMARAN_SANITIZE)
  set(seeds 15)
endif()
catamaran_check(NAME group_sim COMMAND group_sim --seeds=${seeds} TIMEOUT 300 LABELS sim)
catamaran_check(NAME group_sim_classic COMMAND group_sim --classic --seeds=${seeds} TIMEOUT 300 LABELS sim)
catamaran_check(NAME group_sim_mixed COMMAND group_sim --mixed --seeds=${seeds} TIMEOUT 300 LABELS sim)
math(EXPR seeds "${seeds} / 5")
catamaran_check(NAME group_sim_transactions COMMAND group_sim --transactions --seeds=${seeds} TIMEOUT 300 LABELS sim)
