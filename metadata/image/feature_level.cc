#include "metadata/image/feature_level.h"

namespace catamaran::metadata {

constinit const int32_t kFeatureLevelMax = 25;

}  // namespace catamaran::metadata
