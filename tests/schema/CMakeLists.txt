foreach(format avro json protobuf)
  add_subdirectory(${format})
endforeach()
