// Answers are made with the addresses of the default listener, on whichever broker. The broker that
// the client talks to replaces them by those of the client's listener.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "google/protobuf/message.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// The name of a named gRPC listener among the endpoints of a registration.
std::string ClientEndpointOf(std::string_view listener);

// A broker that doesn't have the listener gets an empty address. `listener` isn't empty.
void UseAddressesOf(std::string_view listener, const metadata::MetadataImage& image,
                    google::protobuf::Message* answer);
void UseAddressesOf(std::string_view listener, const metadata::MetadataImage& image,
                    absl::Status* error);

}  // namespace catamaran::broker
