# How it's run: deploy/ and docs/operate against real programs. They say nothing more in a sanitized tree,
# so that one leaves out the label.
if(TARGET catamarand AND TARGET catamaran)
  # Debian's own, for which deploy/install-deps.sh installs what they import.
  find_program(CATAMARAN_PYTHON python3 PATHS /usr/bin NO_DEFAULT_PATH)
  find_program(CATAMARAN_PYTHON python3)
  set(programs --catamaran $<TARGET_FILE:catamaran> --catamarand $<TARGET_FILE:catamarand>)
  catamaran_check(NAME deploy_manifests_test LABELS deploy TIMEOUT 600
    COMMAND ${CATAMARAN_PYTHON} tests/deploy/manifests_test.py --catamarand $<TARGET_FILE:catamarand>)
  catamaran_check(NAME deploy_monitoring_test LABELS deploy TIMEOUT 300
    COMMAND ${CATAMARAN_PYTHON} tests/deploy/monitoring_test.py ${programs})
  catamaran_check(NAME deploy_lifecycle_test LABELS deploy TIMEOUT 600
    COMMAND ${CATAMARAN_PYTHON} tests/deploy/lifecycle_test.py ${programs})
  catamaran_check(NAME deploy_programs_test LABELS deploy TIMEOUT 120
    COMMAND ${CATAMARAN_PYTHON} tests/deploy/programs_test.py ${programs})
  catamaran_check(NAME deploy_image_test LABELS deploy TIMEOUT 400
    COMMAND ${CATAMARAN_PYTHON} tests/deploy/image_test.py ${PROJECT_BINARY_DIR})
  set_tests_properties(deploy_lifecycle_test deploy_image_test PROPERTIES SKIP_RETURN_CODE 77)  # without root
endif()
catamaran_check(NAME deploy_install_deps_test LABELS deploy COMMAND python3 tests/deploy/install_deps_test.py)
set_tests_properties(deploy_install_deps_test PROPERTIES SKIP_RETURN_CODE 77)  # without apt-get
