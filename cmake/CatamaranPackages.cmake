# Debian packages: `cpack --config build/release/CPackConfig.cmake`, or tests/run.sh --only packages, which tries them.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME catamaran)
set(CPACK_PACKAGE_VENDOR "The Catamaran maintainers")
set(CPACK_PACKAGE_CONTACT "The Catamaran maintainers <maintainers@catamaran-log.example>")
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_DIRECTORY ${PROJECT_BINARY_DIR}/packages)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_COMPONENTS_ALL cli broker dev)
set(CPACK_COMPONENTS_GROUPING IGNORE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
# What the files are moved to for Debian, with changelog, copyright and man pages.
set(CPACK_PRE_BUILD_SCRIPTS ${PROJECT_SOURCE_DIR}/cmake/stage_debian.cmake)
set(CPACK_CATAMARAN_SOURCE ${PROJECT_SOURCE_DIR})
# The libraries that are part of the programs, as Debian's packages: those that have only headers, and the archives of
# CatamaranStatic.cmake. tests/deploy/image_test.py compares them with what the compiler and the linker have read.
set(CPACK_CATAMARAN_CLI_CONTAINS libcli11-dev libtomlplusplus-dev nlohmann-json3-dev)
file(STRINGS ${CATAMARAN_BOOST}/boost/version.hpp boost REGEX "define BOOST_LIB_VERSION")
string(REGEX REPLACE ".*\"([0-9]+)_([0-9]+).*" "libboost\\1.\\2-dev" boost "${boost}")
set(CPACK_CATAMARAN_BROKER_CONTAINS libasio-dev ${boost} libtomlplusplus-dev nlohmann-json3-dev)
if(CATAMARAN_STATIC)
  list(APPEND CPACK_CATAMARAN_CLI_CONTAINS libabsl-dev libgrpc-dev libprotobuf-dev)
  list(APPEND CPACK_CATAMARAN_BROKER_CONTAINS libabsl-dev libgrpc-dev libprotobuf-dev libjemalloc-dev librocksdb-dev)
  if(CATAMARAN_RE2_USES_ABSEIL)
    list(APPEND CPACK_CATAMARAN_CLI_CONTAINS libre2-dev)
    list(APPEND CPACK_CATAMARAN_BROKER_CONTAINS libre2-dev)
  endif()
endif()
# Nothing but the components' own targets is built.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_HOMEPAGE https://github.com/catamaran-log/catamaran)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz)

set(CPACK_DEBIAN_CLI_PACKAGE_NAME catamaran)
set(CPACK_DEBIAN_CLI_PACKAGE_SECTION utils)
# Only `schema import` loads libcurl.
set(CPACK_DEBIAN_CLI_PACKAGE_RECOMMENDS "ca-certificates, libcurl4")
set(CPACK_COMPONENT_CLI_DESCRIPTION "command line of Catamaran, a distributed log
It manages clusters, and writes and reads records. With the package
catamaran-broker it also runs clusters for development.")

set(CPACK_DEBIAN_BROKER_PACKAGE_NAME catamaran-broker)
set(CPACK_DEBIAN_BROKER_PACKAGE_SECTION net)
# The broker loads libcurl only when it needs it, so dpkg-shlibdeps doesn't see it.
set(CPACK_DEBIAN_BROKER_PACKAGE_DEPENDS "adduser, libcurl4")
set(CPACK_DEBIAN_BROKER_PACKAGE_RECOMMENDS "ca-certificates, catamaran (= ${PROJECT_VERSION})")
set(CPACK_DEBIAN_BROKER_PACKAGE_CONTROL_EXTRA
    ${PROJECT_SOURCE_DIR}/deploy/debian/broker/conffiles ${PROJECT_SOURCE_DIR}/deploy/debian/broker/postinst
    ${PROJECT_SOURCE_DIR}/deploy/debian/broker/postrm ${PROJECT_SOURCE_DIR}/deploy/debian/broker/prerm)
set(CPACK_COMPONENT_BROKER_DESCRIPTION "broker of Catamaran, a distributed log
Brokers replicate partitions of records, and elect their leaders themselves.
Clients write and read over gRPC or Kafka's protocol.")

set(CPACK_DEBIAN_DEV_PACKAGE_NAME libcatamaran-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS
    "libabsl-dev, libgrpc++-dev, libprotobuf-dev, liblz4-dev, libsnappy-dev, libzstd-dev, protobuf-compiler,"
    # gRPC's CMake package fails without these plugins.
    "protobuf-compiler-grpc, zlib1g-dev")
list(JOIN CPACK_DEBIAN_DEV_PACKAGE_DEPENDS " " CPACK_DEBIAN_DEV_PACKAGE_DEPENDS)
set(CPACK_COMPONENT_DEV_DESCRIPTION "C++ client library of Catamaran, a distributed log
Producer, consumers and an administration client, with a CMake package
(catamaran::client) and a pkg-config file (catamaran-client).")

include(CPack)
