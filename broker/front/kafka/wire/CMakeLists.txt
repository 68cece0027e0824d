find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(folder ${PROJECT_BINARY_DIR}/generated/broker/front/kafka/wire)
foreach(name admin discovery groups records)
  add_custom_command(
    OUTPUT ${folder}/${name}.cc ${folder}/${name}.h
    COMMAND Python3::Interpreter generate.py schemas/${name}.schema ${folder}
    DEPENDS generate.py schemas/${name}.schema
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  list(APPEND messages ${folder}/${name}.cc)
endforeach()
catamaran_library(NAME catamaran_kafka_wire SOURCES codec.cc ${messages} DEPS catamaran_base)
target_include_directories(catamaran_kafka_wire PUBLIC ${PROJECT_BINARY_DIR}/generated)
