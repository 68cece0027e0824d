// Spreads busy threads over the allocator's arenas, each of which has its own locks. jemalloc fixes
// its own number of arenas before main(), when a program doesn't know its machine yet.
#pragma once

namespace catamaran {

// Call it once, before the threads start. It does nothing without jemalloc.
void AddArenas(int count);
// This thread allocates from the next of those arenas from now on, if there are any.
void JoinNextArena();

}  // namespace catamaran
