// Package catamaranv1 is where the stubs were in version 0.2.0. It lets the tests of that version run unchanged, which
// shows that the library still works with older brokers. Other code imports the public package of the same name.
package catamaranv1

import (
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// Registers the files globally, as stubs of an application do. So the tests fail if the public package does that, too.
func init() {
	v1.Files.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		if err := protoregistry.GlobalFiles.RegisterFile(file); err != nil {
			panic(err)
		}
		return true
	})
}

type (
	Broker                                 = v1.Broker
	ConsumeRequest                         = v1.ConsumeRequest
	ConsumeResponse                        = v1.ConsumeResponse
	ConsumeResponse_Assignment             = v1.ConsumeResponse_Assignment
	ConsumeResponse_Assignment_            = v1.ConsumeResponse_Assignment_
	ConsumeResponse_Committed              = v1.ConsumeResponse_Committed
	ConsumeResponse_Committed_             = v1.ConsumeResponse_Committed_
	ConsumeResponse_Gap                    = v1.ConsumeResponse_Gap
	ConsumeResponse_Gap_                   = v1.ConsumeResponse_Gap_
	ConsumeResponse_Records                = v1.ConsumeResponse_Records
	ConsumeResponse_Records_               = v1.ConsumeResponse_Records_
	ConsumeResponse_Stopped                = v1.ConsumeResponse_Stopped
	ConsumeResponse_Stopped_               = v1.ConsumeResponse_Stopped_
	DeleteAclsRequest                      = v1.DeleteAclsRequest
	DeleteAclsResponse                     = v1.DeleteAclsResponse
	Error                                  = v1.Error
	GetMetadataRequest                     = v1.GetMetadataRequest
	GetMetadataResponse                    = v1.GetMetadataResponse
	ListTopicsRequest                      = v1.ListTopicsRequest
	ListTopicsResponse                     = v1.ListTopicsResponse
	ListUsersRequest                       = v1.ListUsersRequest
	ListUsersResponse                      = v1.ListUsersResponse
	PartitionOffsetResult                  = v1.PartitionOffsetResult
	ProduceResponse_PartitionResult        = v1.ProduceResponse_PartitionResult
	ProduceSessionRequest                  = v1.ProduceSessionRequest
	ProduceSessionRequest_Send             = v1.ProduceSessionRequest_Send
	ProduceSessionResponse                 = v1.ProduceSessionResponse
	ProduceSessionResume                   = v1.ProduceSessionResume
	ProduceSessionResume_PartitionSequence = v1.ProduceSessionResume_PartitionSequence
	ProducerIdentity                       = v1.ProducerIdentity
	Receipt                                = v1.Receipt
	Record                                 = v1.Record
	StoredRecord                           = v1.StoredRecord
	TopicPartitions                        = v1.TopicPartitions
	UnimplementedClusterServiceServer      = v1.UnimplementedClusterServiceServer
	UnimplementedGroupServiceServer        = v1.UnimplementedGroupServiceServer
	UnimplementedProducerServiceServer     = v1.UnimplementedProducerServiceServer
	UnimplementedSecurityServiceServer     = v1.UnimplementedSecurityServiceServer
	UnimplementedTopicServiceServer        = v1.UnimplementedTopicServiceServer
	User                                   = v1.User
)

const (
	ConsumeResponse_Gap_CAUSE_DELETED = v1.ConsumeResponse_Gap_CAUSE_DELETED
	OffsetReset_OFFSET_RESET_EARLIEST = v1.OffsetReset_OFFSET_RESET_EARLIEST
)

var (
	NewSecurityServiceClient      = v1.NewSecurityServiceClient
	RegisterClusterServiceServer  = v1.RegisterClusterServiceServer
	RegisterGroupServiceServer    = v1.RegisterGroupServiceServer
	RegisterProducerServiceServer = v1.RegisterProducerServiceServer
	RegisterSecurityServiceServer = v1.RegisterSecurityServiceServer
	RegisterTopicServiceServer    = v1.RegisterTopicServiceServer
)
