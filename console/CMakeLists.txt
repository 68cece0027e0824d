# The console's files and the OpenAPI description, as a library for catamarand (README.md).
find_program(ESBUILD esbuild REQUIRED)
find_program(PYTHON3 python3 REQUIRED)

file(GLOB_RECURSE inputs CONFIGURE_DEPENDS src/*.ts src/*.tsx styles/*.css scripts/*.py scripts/*.json
     ${PROJECT_SOURCE_DIR}/proto/catamaran/v1/*.proto)
set(source ${CMAKE_CURRENT_BINARY_DIR}/assets.cc)
add_custom_command(
  OUTPUT ${source}
  COMMAND ${PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/scripts/generate.py assets ${source} --version ${PROJECT_VERSION}
          --esbuild ${ESBUILD} --protoc $<TARGET_FILE:protobuf::protoc>
  DEPENDS ${inputs} index.html icon.svg tsconfig.json vendor/SHA256SUMS ${PROJECT_SOURCE_DIR}/docs/configuration.md
  COMMENT "Bundling the console" VERBATIM)

# The source is only data, so it needs neither optimization nor a precompiled header.
add_library(catamaran_console_assets STATIC EXCLUDE_FROM_ALL ${source})
target_include_directories(catamaran_console_assets PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
