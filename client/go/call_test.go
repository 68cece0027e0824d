package catamaran

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

func TestCallTakesOnlyTheMessagesOfOneCallWithoutStreams(t *testing.T) {
	admin := must(NewAdmin("127.0.0.1:1"))
	defer admin.Close()
	for _, messages := range [][2]proto.Message{
		{&v1.WatchMetadataRequest{}, &v1.WatchMetadataResponse{}},
		{&v1.DeleteTopicRequest{}, &v1.GetTopicResponse{}},
		{&v1.Error{}, &v1.Error{}},
	} {
		var failure *Error
		err := admin.Call(context.Background(), messages[0], messages[1])
		if !errors.As(err, &failure) || failure.Reason != "INVALID_ARGUMENT" {
			t.Errorf("%T: %v", messages[0], err)
		}
	}
}
