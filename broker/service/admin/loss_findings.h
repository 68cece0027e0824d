// Puts a broker's losses into words for the cluster's health.
#pragma once

#include "broker/replica/driver/losses.h"
#include "broker/service/admin/findings.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Adds a finding of each kind that `self` has.
void AddLosses(const Losses::View& losses, const metadata::MetadataImage& image, BrokerId self,
               StorageTrouble* trouble);

}  // namespace catamaran::broker
