// Package catamaranv1 has the messages and gRPC stubs of all services in proto/catamaran/v1.
//
// Generated code usually adds itself to the global registries of protobuf, and a program with two copies of one proto
// file panics at its start. This package uses its own registries, so a program can also have stubs that it has generated
// itself.
package catamaranv1

import "google.golang.org/protobuf/reflect/protoregistry"

// The registries of this package. Pass them as the resolver where a message is looked up by its name: for
// google.protobuf.Any, or for the reflection service of a server.
var (
	Files = new(protoregistry.Files)
	Types = new(protoregistry.Types)
)
