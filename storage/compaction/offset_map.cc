#include "storage/compaction/offset_map.h"

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstring>
#include <utility>

namespace catamaran::storage {
namespace {

// For all maps in this process.
std::atomic<size_t> slots_taken{0};
std::atomic<size_t> map_bytes_max{kOffsetMapBytesDefault};

uint64_t LoadLittleEndian(const char* at) {
  uint64_t word;
  std::memcpy(&word, at, sizeof(word));
  return word;  // the same on x86-64 and ARM
}
static_assert(std::endian::native == std::endian::little);

// SipHash-2-4 with 128 bits of output (Aumasson and Bernstein, 2012; its reference's "doublehash").
struct SipState {
  uint64_t v0, v1, v2, v3;

  void Round() {
    v0 += v1;
    v1 = std::rotl(v1, 13) ^ v0;
    v0 = std::rotl(v0, 32);
    v2 += v3;
    v3 = std::rotl(v3, 16) ^ v2;
    v0 += v3;
    v3 = std::rotl(v3, 21) ^ v0;
    v2 += v1;
    v1 = std::rotl(v1, 17) ^ v2;
    v2 = std::rotl(v2, 32);
  }
  void Add(uint64_t word) {
    v3 ^= word;
    Round();
    Round();
    v0 ^= word;
  }
  uint64_t Finish() {
    for (int i = 0; i < 4; ++i) Round();
    return v0 ^ v1 ^ v2 ^ v3;
  }
};

}  // namespace

KeyHash HashKey(const HashSecret& secret, std::string_view key) {
  SipState state{secret.low ^ 0x736f6d6570736575, secret.high ^ 0x646f72616e646f6d ^ 0xee,
                 secret.low ^ 0x6c7967656e657261, secret.high ^ 0x7465646279746573};
  const char* at = key.data();
  size_t left = key.size();
  for (; left >= 8; at += 8, left -= 8) state.Add(LoadLittleEndian(at));
  char last[8] = {};
  if (left > 0) std::memcpy(last, at, left);
  last[7] = static_cast<char>(key.size());
  state.Add(LoadLittleEndian(last));
  state.v2 ^= 0xee;
  KeyHash hash;
  hash.low = state.Finish();
  state.v1 ^= 0xdd;
  hash.high = state.Finish();
  return hash;
}

void SetOffsetMapBytesMax(size_t bytes) { map_bytes_max = bytes; }

std::unique_ptr<OffsetMap> OffsetMap::Make(size_t keys) {
  // With fewer keys than that part of the maximum, a run would rewrite a large log for little gain.
  constexpr size_t kSmallestPart = 4;
  const size_t slots_max = map_bytes_max / sizeof(Slot);
  const size_t wanted = std::min(slots_max, std::min(keys, slots_max) / 3 * 4 + 4);
  size_t taken = slots_taken;
  size_t slots = 0;
  do {
    slots = std::min(wanted, (2 * slots_max - std::min(taken, 2 * slots_max)) / 2);
    if (slots < std::min(wanted, std::max<size_t>(slots_max / kSmallestPart, 4))) return nullptr;
  } while (!slots_taken.compare_exchange_weak(taken, taken + slots));
  return std::unique_ptr<OffsetMap>(new OffsetMap(slots));
}

OffsetMap::~OffsetMap() { slots_taken -= slots_max_; }

void OffsetMap::EndPuts() {
  slots_taken -= std::exchange(slots_max_, slots_.size()) - slots_.size();
}

size_t OffsetMap::Locate(const KeyHash& key) const {
  __extension__ using Wide = unsigned __int128;
  size_t at = static_cast<size_t>((static_cast<Wide>(key.low) * slots_.size()) >> 64);
  while (slots_[at].offset >= Offset(0) && slots_[at].key != key) {
    if (++at == slots_.size()) at = 0;
  }
  return at;
}

// Each size is four times the one before, so the last step needs only a quarter more memory.
void OffsetMap::Grow() {
  constexpr size_t kSlotsMin = 1'024;
  size_t count = slots_max_;
  while (count / 4 > std::max(slots_.size(), kSlotsMin)) count /= 4;
  for (const Slot& slot : std::exchange(slots_, std::vector<Slot>(count))) {
    if (slot.offset >= Offset(0)) slots_[Locate(slot.key)] = slot;
  }
}

bool OffsetMap::Put(const KeyHash& key, Offset offset) {
  if (size_ >= slots_.size() / 4 * 3 && slots_.size() < slots_max_) Grow();
  Slot& slot = slots_[Locate(key)];
  if (slot.offset < Offset(0)) {
    if (size_ >= slots_.size() / 4 * 3) return false;
    ++size_;
    slot.key = key;
  }
  slot.offset = std::max(slot.offset, offset);
  return true;
}

Offset OffsetMap::Find(const KeyHash& key) const {
  return slots_.empty() ? Offset(-1) : slots_[Locate(key)].offset;
}

}  // namespace catamaran::storage
