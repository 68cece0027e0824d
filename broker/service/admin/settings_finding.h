// The finding of health about settings in which the brokers' configurations differ
// (metadata/image/agreed_settings.h). Pure.
#pragma once

#include <vector>

#include "broker/service/admin/findings.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

void AddSettingsFinding(const metadata::MetadataImage& image, std::vector<HealthFinding>* findings);

}  // namespace catamaran::broker
