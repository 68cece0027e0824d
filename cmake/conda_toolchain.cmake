# The compiler and the libraries of deploy/environment.yml, which deploy/install-conda.sh has put into
# build/conda-forge. Nothing of the machine's own is used, so the environment needs no activation.
cmake_path(SET CATAMARAN_CONDA NORMALIZE ${CMAKE_CURRENT_LIST_DIR}/../build/conda-forge)
set(CMAKE_CXX_COMPILER ${CATAMARAN_CONDA}/bin/x86_64-conda-linux-gnu-g++)
if(NOT EXISTS ${CMAKE_CXX_COMPILER})
  message(FATAL_ERROR "${CATAMARAN_CONDA} has no compiler. Run deploy/install-conda.sh first.")
endif()
set(CMAKE_MAKE_PROGRAM ${CATAMARAN_CONDA}/bin/ninja CACHE FILEPATH "")

set(CMAKE_PREFIX_PATH ${CATAMARAN_CONDA})
set(CMAKE_FIND_ROOT_PATH ${CATAMARAN_CONDA} ${CATAMARAN_CONDA}/x86_64-conda-linux-gnu/sysroot)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
# NDEBUG: as the libraries were compiled. Without it, abseil's headers call a function that its library lacks.
set(CMAKE_CXX_FLAGS_INIT "-isystem ${CATAMARAN_CONDA}/include -DNDEBUG")
# Where the compiler finds mold, and the libraries that targets name without a path.
set(CMAKE_EXE_LINKER_FLAGS_INIT "-B${CATAMARAN_CONDA}/bin -L${CATAMARAN_CONDA}/lib")

# conda-forge has no archives of gRPC, protobuf and abseil.
set(CATAMARAN_STATIC OFF CACHE BOOL "")
