if(NOT TARGET catamaran OR NOT TARGET catamarand OR CATAMARAN_SANITIZE)
  return()
endif()

# The stage `recipes` of tests/run.sh also runs the others. The first run downloads DuckDB.
catamaran_check(NAME recipes_cold_path TIMEOUT 600 LABELS recipes
  COMMAND python3 tests/recipes/cold_path_test.py --build ${PROJECT_BINARY_DIR})
catamaran_check(NAME recipes_tables TIMEOUT 300 LABELS recipes
  COMMAND python3 tests/recipes/tables_test.py --build ${PROJECT_BINARY_DIR})
