#include "base/arenas.h"

#include <atomic>
#include <cstddef>

// Null unless the program has jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, size_t* old_bytes,
                                     void* value, size_t bytes);

namespace catamaran {
namespace {

constexpr unsigned kArenasMax = 256;
unsigned added_arenas[kArenasMax];
std::atomic<unsigned> added_arena_count{0};

}  // namespace

void AddArenas(int count) {
  for (; mallctl != nullptr && count > 0 && added_arena_count < kArenasMax; --count) {
    size_t bytes = sizeof(unsigned);
    if (mallctl("arenas.create", &added_arenas[added_arena_count], &bytes, nullptr, 0) != 0) return;
    ++added_arena_count;
  }
}

void JoinNextArena() {
  static std::atomic<unsigned> joined{0};
  const unsigned count = added_arena_count;
  if (count == 0) return;
  unsigned arena = added_arenas[joined++ % count];
  mallctl("thread.arena", nullptr, nullptr, &arena, sizeof(arena));
}

}  // namespace catamaran
