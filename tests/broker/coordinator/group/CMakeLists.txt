catamaran_test(
  NAME group_core_test
  SOURCES assignor_test.cc coordinator_test.cc kafka_members_test.cc records_test.cc
  DEPS catamaran_group)
set(sim_sources classic_sim.cc group_sim.cc group_sim_main.cc sim_coordinator.cc sim_member.cc)
catamaran_binary(
  NAME group_sim
  SOURCES ${sim_sources}
  DEPS catamaran_group)
set(seeds 300)
if(CATAMARAN_SANITIZE)
  set(seeds 40)
endif()
add_test(NAME group_sim COMMAND group_sim --seeds=${seeds})
add_test(NAME group_sim_classic COMMAND group_sim --classic --seeds=${seeds})
set_tests_properties(group_sim group_sim_classic PROPERTIES TIMEOUT 300 LABELS sim ENVIRONMENT "${CATAMARAN_TEST_ENVIRONMENT}")
if(TARGET catamaran_group_with_bugs)
  catamaran_binary(
    NAME group_sim_bugs
    SOURCES ${sim_sources}
    DEPS catamaran_group_with_bugs)
  # From seeds that hold without a bug (group_sim).
  foreach(bug grants_held old_owned_confirms forgets_revoking commits_of_any_epoch commits_of_former_owner
              late_commit_wins rejoin_keeps_epoch no_session_after_load expires_live_groups
              waiters_forgotten)
    add_test(NAME group_sim_finds_${bug} COMMAND group_sim_bugs --bug=${bug} --seeds=300)
    set_tests_properties(group_sim_finds_${bug} PROPERTIES TIMEOUT 300 LABELS sim)
  endforeach()
  foreach(bug any_generation generation_unstored removal_unstored stable_too_early syncs_unproven commits_of_any_epoch
              expires_live_groups)
    add_test(NAME group_sim_classic_finds_${bug} COMMAND group_sim_bugs --classic --bug=${bug} --seeds=300)
    set_tests_properties(group_sim_classic_finds_${bug} PROPERTIES TIMEOUT 300 LABELS sim)
  endforeach()
  # Rarely seen.
  add_test(NAME group_sim_finds_reads_unproven COMMAND group_sim_bugs --bug=reads_unproven --start=420 --seeds=60)
  set_tests_properties(group_sim_finds_reads_unproven PROPERTIES TIMEOUT 300 LABELS sim)
endif()
