// Sets up gRPC and the libraries that it uses.
#pragma once

namespace catamaran::broker {

// Call it once. Afterwards gRPC's errors appear in the broker's log, and its locks cost as little
// as possible.
void SetUpGrpc();

class Audit;
// Certificates that gRPC refuses go to `audit`, until this is called with null.
void AuditGrpcHandshakes(Audit* audit);

}  // namespace catamaran::broker
