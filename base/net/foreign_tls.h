// Watches the TLS connections that a library of this process accepts with the same OpenSSL. gRPC
// has no way to tell of a certificate that it refuses.
#pragma once

#include <string_view>

namespace catamaran {

// From now on, `on_refusal` gets OpenSSL's reason when such a connection ends whose client's
// certificate was invalid. It runs on the library's threads. Connections of a TlsContext don't
// count. Call it once.
void WatchForeignTls(void (*on_refusal)(std::string_view reason));

}  // namespace catamaran
