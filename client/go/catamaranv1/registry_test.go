package catamaranv1

import (
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

func TestTheStubsStayOutOfTheGlobalRegistries(t *testing.T) {
	if Files.NumFiles() == 0 || Types.NumMessages() == 0 {
		t.Fatal("the registries of the package are empty")
	}
	Files.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		if _, err := protoregistry.GlobalFiles.FindFileByPath(file.Path()); err == nil {
			t.Errorf("the file %s is registered globally", file.Path())
		}
		return true
	})
	Types.RangeMessages(func(message protoreflect.MessageType) bool {
		name := message.Descriptor().FullName()
		if _, err := protoregistry.GlobalTypes.FindMessageByName(name); err == nil {
			t.Errorf("the message %s is registered globally", name)
		}
		return true
	})
}
