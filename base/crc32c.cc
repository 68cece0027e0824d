#include "base/crc32c.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "base/crc32c_kernels.h"

#if defined(__x86_64__)
#include <nmmintrin.h>
#elif defined(__AARCH64EL__)
#include <sys/auxv.h>
#endif

namespace catamaran {
namespace crc32c {
namespace {

// Slicing by 8: table[k][b] is the CRC of byte b followed by k zero bytes.
using Tables = std::array<std::array<uint32_t, 256>, 8>;

constexpr Tables MakeTables() {
  Tables tables{};
  for (uint32_t b = 0; b < 256; ++b) {
    uint32_t crc = b;
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc & 1) != 0 ? (crc >> 1) ^ kPolynomialReflected : crc >> 1;
    }
    tables[0][b] = crc;
  }
  for (size_t k = 1; k < tables.size(); ++k) {
    for (uint32_t b = 0; b < 256; ++b) {
      uint32_t before = tables[k - 1][b];
      tables[k][b] = (before >> 8) ^ tables[0][before & 0xFF];
    }
  }
  return tables;
}

constexpr Tables kTables = MakeTables();

}  // namespace

uint32_t ExtendPortable(uint32_t crc, const char* at, size_t length) {
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
  for (; length >= 8; at += 8, length -= 8) {
    uint64_t word = LoadWord(at) ^ crc;
    crc = 0;
    for (int k = 0; k < 8; ++k) crc ^= kTables[7 - k][(word >> (8 * k)) & 0xFF];
  }
#endif
  for (; length > 0; ++at, --length) {
    crc = (crc >> 8) ^ kTables[0][(crc ^ static_cast<uint8_t>(*at)) & 0xFF];
  }
  return crc;
}

// What differs between processors: the instruction, and how to find out whether it's there.
#if defined(__x86_64__)

#define CATAMARAN_CRC_TARGET __attribute__((target("sse4.2")))

namespace {
constexpr std::string_view kInstructionName = "sse4.2";
using Register = uint64_t;  // narrowing it after each word would cost an instruction
CATAMARAN_CRC_TARGET inline Register StepWord(Register crc, uint64_t word) {
  return _mm_crc32_u64(crc, word);
}
CATAMARAN_CRC_TARGET inline uint32_t StepByte(uint32_t crc, uint8_t byte) {
  return _mm_crc32_u8(crc, byte);
}
}  // namespace

bool HasInstruction() { return __builtin_cpu_supports("sse4.2") != 0; }

#elif defined(__AARCH64EL__)

// Assembly, since clang 14 declares the intrinsics only if the whole program can use them.
// Without volatile, GCC puts the streams one after the other.
#define CATAMARAN_CRC_TARGET

namespace {
constexpr std::string_view kInstructionName = "armv8";
using Register = uint32_t;
inline Register StepWord(Register crc, uint64_t word) {
  asm volatile(".arch_extension crc\n\tcrc32cx %w0, %w1, %x2" : "=r"(crc) : "r"(crc), "r"(word));
  return crc;
}
inline uint32_t StepByte(uint32_t crc, uint8_t byte) {
  asm volatile(".arch_extension crc\n\tcrc32cb %w0, %w1, %w2" : "=r"(crc) : "r"(crc), "r"(byte));
  return crc;
}
}  // namespace

bool HasInstruction() { return (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }

#endif

#if defined(CATAMARAN_CRC_TARGET)

namespace {

// The instruction takes up to 3 cycles, and one can start in each cycle. So three streams run in
// parallel, and are joined by appending zeros: the register of A ++ B is Shift(register of A, |B|)
// ^ register of B from 0.
constexpr size_t kLongStreamBytes = 2048;
constexpr size_t kShortStreamBytes = 256;
constexpr size_t kCacheLineBytes = 64;
static_assert(kLongStreamBytes % kCacheLineBytes == 0 && kShortStreamBytes % kCacheLineBytes == 0);

// Appends `bytes` zero bytes to a register. This is a linear map, so four tables of 256 entries are
// enough.
class ZeroShift {
 public:
  explicit ZeroShift(size_t bytes) {
    constexpr char kZeroes[kLongStreamBytes] = {};
    uint32_t images[32];
    for (int bit = 0; bit < 32; ++bit) images[bit] = ExtendPortable(1U << bit, kZeroes, bytes);
    for (int part = 0; part < 4; ++part) {
      for (uint32_t b = 0; b < 256; ++b) {
        uint32_t sum = 0;
        for (int bit = 0; bit < 8; ++bit) {
          if ((b >> bit & 1) != 0) sum ^= images[8 * part + bit];
        }
        tables_[part][b] = sum;
      }
    }
  }
  uint32_t operator()(uint32_t crc) const {
    return tables_[0][crc & 0xFF] ^ tables_[1][crc >> 8 & 0xFF] ^ tables_[2][crc >> 16 & 0xFF] ^
           tables_[3][crc >> 24];
  }

 private:
  uint32_t tables_[4][256];
};

template <size_t kStreamBytes>
CATAMARAN_CRC_TARGET uint32_t ExtendThreeStreams(uint32_t crc, const char** at, size_t* length,
                                                 const ZeroShift& shift) {
  const char* p = *at;
  const char* end = p + *length;
  constexpr size_t kBlockBytes = 3 * kStreamBytes;
  for (; static_cast<size_t>(end - p) >= kBlockBytes; p += kBlockBytes) {
    // The processor doesn't foresee three streams in one page, so the loop asks for the next block.
    const char* next = p + std::min(kBlockBytes, static_cast<size_t>(end - p) - kBlockBytes);
    Register a = crc;
    Register b = 0;
    Register c = 0;
    for (size_t line = 0; line < kStreamBytes; line += kCacheLineBytes) {
#pragma GCC unroll 3
      for (int stream = 0; stream < 3; ++stream, next += kCacheLineBytes) {
        __builtin_prefetch(next, 0, 2);  // to read, into the second cache
      }
#pragma GCC unroll 8
      for (size_t i = 0; i < kCacheLineBytes; i += 8) {
        a = StepWord(a, LoadWord(p + line + i));
        b = StepWord(b, LoadWord(p + line + kStreamBytes + i));
        c = StepWord(c, LoadWord(p + line + 2 * kStreamBytes + i));
      }
    }
    crc = shift(static_cast<uint32_t>(a)) ^ static_cast<uint32_t>(b);
    crc = shift(crc) ^ static_cast<uint32_t>(c);
  }
  *at = p;
  *length = static_cast<size_t>(end - p);
  return crc;
}

}  // namespace

CATAMARAN_CRC_TARGET uint32_t ExtendInstruction(uint32_t crc, const char* at, size_t length) {
  static const ZeroShift long_shift(kLongStreamBytes);
  static const ZeroShift short_shift(kShortStreamBytes);
  crc = ExtendThreeStreams<kLongStreamBytes>(crc, &at, &length, long_shift);
  crc = ExtendThreeStreams<kShortStreamBytes>(crc, &at, &length, short_shift);
  Register wide = crc;
  for (; length >= 8; at += 8, length -= 8) wide = StepWord(wide, LoadWord(at));
  crc = static_cast<uint32_t>(wide);
  for (; length > 0; ++at, --length) crc = StepByte(crc, static_cast<uint8_t>(*at));
  return crc;
}

#else

constexpr std::string_view kInstructionName = "none";
bool HasInstruction() { return false; }
uint32_t ExtendInstruction(uint32_t crc, const char* at, size_t length) {
  return ExtendPortable(crc, at, length);
}

#endif

std::vector<Kernel> Kernels() {
  std::vector<Kernel> kernels = {{"portable", ExtendPortable}};
  if (HasInstruction()) kernels.push_back({kInstructionName, ExtendInstruction});
  if (HasVpclmul()) kernels.push_back({"vpclmulqdq", ExtendVpclmul});
  return kernels;
}

}  // namespace crc32c

uint32_t ExtendCrc32c(uint32_t crc, std::string_view bytes) {
  static const auto extend = crc32c::Kernels().back().extend;
  return ~extend(~crc, bytes.data(), bytes.size());
}

}  // namespace catamaran
