// conda-forge's jemalloc replaces free(), but not aligned_alloc(). It would crash on the memory of
// the C library's. So a program with that jemalloc links this file.
#include <cerrno>
#include <cstdlib>

extern "C" void* aligned_alloc(size_t alignment, size_t bytes) noexcept {
  void* memory = nullptr;
  const int error =
      posix_memalign(&memory, alignment < sizeof(void*) ? sizeof(void*) : alignment, bytes);
  if (error != 0) errno = error;
  return memory;
}
