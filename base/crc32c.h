// CRC-32C (Castagnoli, polynomial 0x1EDC6F41 reflected), as used by record batch v2 and our own
// files. "123456789" -> 0xE3069283. Uses the instructions of x86-64 (SSE4.2, VPCLMULQDQ) or of
// arm64 if the processor has them, otherwise tables. Thread-safe.
#pragma once

#include <cstdint>
#include <string_view>

namespace catamaran {

// CRC of `bytes` appended to bytes whose CRC is `crc`; start with 0.
uint32_t ExtendCrc32c(uint32_t crc, std::string_view bytes);
inline uint32_t Crc32c(std::string_view bytes) { return ExtendCrc32c(0, bytes); }

}  // namespace catamaran
