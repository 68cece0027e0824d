// Finds the most similar known name, for messages such as "Did you mean ...?".
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace catamaran::metadata {

// The candidate with the smallest distance, the first of equals; empty when `candidates` is.
std::string_view NearestName(std::string_view name, std::span<const std::string_view> candidates);

// " Did you mean 'nearest'?", or nothing if the two names are unrelated.
std::string DidYouMean(std::string_view name, std::string_view nearest);

}  // namespace catamaran::metadata
