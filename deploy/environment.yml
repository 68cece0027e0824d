# The compiler and the libraries of a build from conda-forge, which needs no root and works on any Linux with glibc 2.28
# or newer on x86-64. deploy/install-conda.sh installs them in build/conda-forge, where the presets conda* look.
name: catamaran
channels:
  - conda-forge
  - nodefaults
dependencies:
  # Tools. The sysroot is the oldest C library on which the programs run.
  - ccache=4.14
  - cmake=4.4.4
  - esbuild=0.28.0
  - gxx_linux-64=14.4.0
  - mold=2.40.4
  - ninja=1.13.2
  - patchelf=0.19.2
  - python=3.12.15
  - sysroot_linux-64=2.28
  # Libraries
  - asio=1.36.0
  - cli11=2.7.2
  - fmt=12.1.0
  - jansson=2.15.0
  - jemalloc=5.3.0
  - libabseil=20260526.0
  - libboost-headers=1.91.0
  - libcurl=8.23.0
  - libgrpc=1.83.1
  - libprotobuf=7.35.1
  - lz4-c=1.10.0
  - nlohmann_json=3.12.0
  - openssl=3.6.5
  - prometheus-cpp=1.3.0
  - re2=2025.11.05
  - rocksdb=11.8.1
  - snappy=1.2.2
  - spdlog=1.17.0
  - tinyxml2=11.0.0
  - tomlplusplus=3.3.0
  - yaml=0.2.5
  - zlib=1.3.2
  - zstd=1.5.7
  # For the tests
  - benchmark=1.9.5
  - cpp-httplib=0.43.2
  - gmock=1.17.0
  - gtest=1.17.0
