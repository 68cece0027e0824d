find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(folder ${PROJECT_BINARY_DIR}/generated/broker/kafka_wire)
foreach(name admin discovery groups records refused shares transactions)
  add_custom_command(
    OUTPUT ${folder}/${name}.cc ${folder}/${name}.h
    COMMAND Python3::Interpreter generate.py schemas/${name}.schema ${folder}
    DEPENDS generate.py schemas/${name}.schema
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  list(APPEND headers ${folder}/${name}.h)
endforeach()
# Before the first source that includes them is compiled.
add_custom_target(catamaran_kafka_messages DEPENDS ${headers})
add_library(catamaran_kafka_headers INTERFACE)
add_dependencies(catamaran_kafka_headers catamaran_kafka_messages)
target_include_directories(catamaran_kafka_headers INTERFACE ${PROJECT_BINARY_DIR}/generated)
catamaran_library(
  NAME catamaran_kafka_wire
  SOURCES codec.cc ${folder}/discovery.cc ${folder}/records.cc ${folder}/shares.cc
  COLD client_frames.cc ${folder}/admin.cc ${folder}/groups.cc ${folder}/refused.cc ${folder}/transactions.cc
  DEPS catamaran_base catamaran_kafka_headers)
