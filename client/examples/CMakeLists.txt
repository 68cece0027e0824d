catamaran_library(NAME catamaran_example_telemetry COLD telemetry.cc DEPS catamaran_base absl::str_format)
catamaran_binary(
  NAME connected_cars
  SOURCES connected_cars.cc readers.cc
  LEVEL COLD
  DEPS catamaran_client catamaran_example_telemetry
  EXCEPTIONS)
