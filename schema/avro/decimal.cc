#include "schema/avro/decimal.h"

#include <algorithm>

namespace catamaran::schema::avro {
namespace {

// `number` has a digit of base kBase in each byte, the lowest first.
template <unsigned kBase>
void MultiplyAndAdd(std::string* number, unsigned factor, unsigned carry) {
  for (char& digit : *number) {
    carry += static_cast<uint8_t>(digit) * factor;
    digit = static_cast<char>(carry % kBase);
    carry /= kBase;
  }
  for (; carry > 0; carry /= kBase) number->push_back(static_cast<char>(carry % kBase));
}

bool HasSignBit(std::string_view bytes) { return (bytes[0] & 0x80) != 0; }

void NegateBytes(std::string* bytes) {
  unsigned carry = 1;
  for (auto byte = bytes->rbegin(); byte != bytes->rend(); ++byte, carry >>= 8) {
    carry += 0xffu - static_cast<uint8_t>(*byte);
    *byte = static_cast<char>(carry);
  }
}

bool TakeOneOf(std::string_view characters, std::string_view* text) {
  if (text->empty() || characters.find(text->front()) == std::string_view::npos) return false;
  text->remove_prefix(1);
  return true;
}

std::string_view TakeDigits(std::string_view* text) {
  const std::string_view digits = text->substr(0, text->find_first_not_of("0123456789"));
  text->remove_prefix(digits.size());
  return digits;
}

struct Scientific {
  bool is_negative = false;
  std::string digits;  // with no zero at either end
  int64_t exponent = 0;
};

std::optional<Scientific> ParseScientific(std::string_view text) {
  Scientific number;
  number.is_negative = TakeOneOf("-", &text);
  number.digits = TakeDigits(&text);
  if (TakeOneOf(".", &text)) {
    const std::string_view fraction = TakeDigits(&text);
    number.digits += fraction;
    number.exponent = -std::ssize(fraction);
  }
  if (TakeOneOf("eE", &text)) {
    const int64_t sign = text.starts_with('-') ? -1 : 1;
    TakeOneOf("+-", &text);
    const std::optional<uint32_t> power = ParseNumber<uint32_t>(TakeDigits(&text));
    if (!power) return std::nullopt;
    number.exponent += sign * *power;
  }
  if (number.digits.empty() || !text.empty()) return std::nullopt;
  number.digits.erase(0, number.digits.find_first_not_of('0'));
  if (number.digits.empty()) return Scientific{};
  for (; number.digits.back() == '0'; ++number.exponent) number.digits.pop_back();
  return number;
}

// In the fewest bytes.
std::string TwosComplement(bool is_negative, std::string_view digits) {
  std::string bytes;
  for (const char c : digits) MultiplyAndAdd<256>(&bytes, 10, static_cast<unsigned>(c - '0'));
  bytes.push_back('\0');  // room for the sign
  std::reverse(bytes.begin(), bytes.end());
  if (is_negative) NegateBytes(&bytes);
  if (bytes.size() > 1 && HasSignBit(bytes.substr(1)) == is_negative) bytes.erase(0, 1);
  return bytes;
}

}  // namespace

std::optional<std::string> DecimalText(const Type& type, std::string_view bytes) {
  if (bytes.empty() || bytes.size() > kDecimalBytesMax) return std::nullopt;
  std::string magnitude(bytes);
  if (HasSignBit(bytes)) NegateBytes(&magnitude);
  std::string text;  // backward
  for (const char byte : magnitude) MultiplyAndAdd<10>(&text, 256, static_cast<uint8_t>(byte));
  if (text.size() > type.precision) return std::nullopt;
  text.resize(std::max(text.size(), type.scale + 1));
  for (char& digit : text) digit = static_cast<char>('0' + digit);
  if (type.scale > 0) text.insert(type.scale, 1, '.');
  if (HasSignBit(bytes)) text.push_back('-');
  return std::string(text.rbegin(), text.rend());
}

std::optional<std::string> DecimalBytes(const Type& type, std::string_view text, Mistake* mistake) {
  const auto refuse = [&](const auto&... parts) {
    mistake->Is(Cat(parts...));
    return std::nullopt;
  };
  std::optional<Scientific> number = ParseScientific(text);
  if (!number) return refuse("isn't a decimal number. Write one such as 12.5");
  const int64_t zeros = number->exponent + static_cast<int64_t>(type.scale);
  if (zeros < 0) {
    return refuse("is ", Abridged(text, 60), ", but can have at most ", type.scale,
                  " digits after the point");
  }
  if (std::ssize(number->digits) + zeros > static_cast<int64_t>(type.precision)) {
    return refuse("is ", Abridged(text, 60), ", but can have at most ", type.precision - type.scale,
                  " digits before the point");
  }
  number->digits.append(static_cast<size_t>(zeros), '0');
  std::string bytes = TwosComplement(number->is_negative, number->digits);
  if (type.kind == Kind::kBytes) return bytes;
  if (bytes.size() > type.size) {
    return refuse("is ", Abridged(text, 60), ", which needs more than its ", type.size, " bytes");
  }
  bytes.insert(0, type.size - bytes.size(), number->is_negative ? '\xff' : '\0');
  return bytes;
}

}  // namespace catamaran::schema::avro
