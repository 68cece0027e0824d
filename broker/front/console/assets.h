// The files of the console. The build makes them from console/, and generates the definition.
#pragma once

#include <span>
#include <string_view>

namespace catamaran::broker {

struct ConsoleAsset {
  std::string_view path;  // below "/assets/", it changes with the content
  std::string_view content_type;
  std::string_view bytes;
  std::string_view gzipped;
};

std::span<const ConsoleAsset> ConsoleAssets();

}  // namespace catamaran::broker
