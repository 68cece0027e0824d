# Messages and stubs of the public API and of the google.rpc error model (catamaran_proto), and the messages that brokers
# store and send to each other, with the description of their health service (catamaran_internal_proto).
set(PROTO_OUT ${CMAKE_CURRENT_BINARY_DIR})
# protoc writes here, and only a file that differs is copied. So a changed comment compiles no user of the messages.
set(PROTO_FRESH ${PROTO_OUT}/fresh)
file(MAKE_DIRECTORY ${PROTO_FRESH})
find_program(GRPC_CPP_PLUGIN grpc_cpp_plugin REQUIRED)
add_custom_target(catamaran_protoc)
# Each file of messages has static variables with some of these names, depending on protoc's version.
set(PROTO_STATICS schemas file_default_instances file_message_globals _static_init2_)

# catamaran_proto_unit(library name flags sources...): compiles generated sources as one.
function(catamaran_proto_unit library name flags)
  set(text "")
  foreach(source IN LISTS ARGN)
    string(MAKE_C_IDENTIFIER ${source} id)
    list(TRANSFORM PROTO_STATICS REPLACE ".+" "#define \\0 \\0_${id}\n" OUTPUT_VARIABLE before)
    list(TRANSFORM PROTO_STATICS REPLACE ".+" "#undef \\0\n" OUTPUT_VARIABLE after)
    string(APPEND text ${before} "#include \"${source}\"\n" ${after})
  endforeach()
  file(CONFIGURE OUTPUT ${name}.cc CONTENT "${text}")
  target_sources(${library} PRIVATE ${PROTO_OUT}/${name}.cc)
  set_source_files_properties(${PROTO_OUT}/${name}.cc PROPERTIES COMPILE_OPTIONS "${flags}")
endfunction()

# catamaran_proto_library(name [HOT stems ...] [COLD stems ...] [DEPS targets ...]). HOT: on the path of a record.
# A file that declares a service gets gRPC's stubs, too.
function(catamaran_proto_library name)
  cmake_parse_arguments(ARG "" "" "HOT;COLD;DEPS" ${ARGN})
  add_library(${name} STATIC)
  # Generated code isn't ours to warn about.
  target_compile_options(${name} PRIVATE -w -fno-exceptions)
  target_include_directories(${name} SYSTEM PUBLIC $<BUILD_INTERFACE:${PROTO_OUT}>)
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  foreach(stem IN LISTS ARG_HOT ARG_COLD)
    set(outputs ${stem}.pb.cc ${stem}.pb.h)
    set(arguments --cpp_out=${PROTO_FRESH})
    file(STRINGS ${stem}.proto services REGEX "^service ")
    if(services)
      list(APPEND outputs ${stem}.grpc.pb.cc ${stem}.grpc.pb.h)
      list(APPEND arguments --grpc_out=${PROTO_FRESH} --plugin=protoc-gen-grpc=${GRPC_CPP_PLUGIN})
      list(APPEND stubs ${stem}.grpc.pb.cc)
    endif()
    cmake_path(GET stem PARENT_PATH folder)
    file(MAKE_DIRECTORY ${PROTO_OUT}/${folder})
    list(TRANSFORM outputs PREPEND ${PROTO_FRESH}/ OUTPUT_VARIABLE fresh)
    list(TRANSFORM outputs PREPEND ${PROTO_OUT}/)
    add_custom_command(
      OUTPUT ${outputs}
      COMMAND protobuf::protoc -I ${CMAKE_CURRENT_SOURCE_DIR} ${arguments} ${stem}.proto
      COMMAND ${CMAKE_COMMAND} -E copy_if_different ${fresh} ${PROTO_OUT}/${folder}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${stem}.proto
      WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} VERBATIM)
    target_sources(catamaran_protoc PRIVATE ${outputs})
  endforeach()
  add_dependencies(${name} catamaran_protoc)
  foreach(level HOT COLD)
    if(ARG_${level})
      list(TRANSFORM ARG_${level} APPEND .pb.cc)
      catamaran_proto_unit(${name} ${name}_${level} "${CATAMARAN_FLAGS_${level}}" ${ARG_${level}})
    endif()
  endforeach()
  if(stubs)
    catamaran_proto_unit(${name} ${name}_stubs "${CATAMARAN_FLAGS_TEST}" ${stubs})
  endif()
endfunction()

catamaran_proto_library(catamaran_proto
  HOT catamaran/v1/common catamaran/v1/records catamaran/v1/producer_service catamaran/v1/consumer_service
      catamaran/v1/batch_service catamaran/v1/group_service catamaran/v1/queue_service catamaran/v1/table_service
  COLD catamaran/v1/topic_service catamaran/v1/cluster_service catamaran/v1/broker_service catamaran/v1/quorum
       catamaran/v1/config_service catamaran/v1/partition_service catamaran/v1/security_service
       catamaran/v1/activity_service catamaran/v1/transaction_service catamaran/v1/schema_service
       catamaran/v1/tier_service catamaran/v1/mirror_service google/rpc/status google/rpc/error_details
  DEPS gRPC::grpc++ protobuf::libprotobuf)
if(NOT CATAMARAN_CLIENT_ONLY)
  catamaran_proto_library(catamaran_internal_proto
    COLD catamaran/internal/v1/caller catamaran/internal/v1/group_records catamaran/internal/v1/metadata_calls
         catamaran/internal/v1/metadata_records catamaran/internal/v1/queues catamaran/internal/v1/transactions
         catamaran/internal/v1/mirrors grpc/health/v1/health
    DEPS catamaran_proto)
endif()
