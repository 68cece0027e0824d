package catamaran

import (
	"context"
	"errors"
	"testing"
	"time"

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

func TestAWriteToATableEndsWhileItsRequestIDCounts(t *testing.T) {
	long, cancel := context.WithTimeout(context.Background(), time.Hour)
	defer cancel()
	for kind, isShortened := range map[callKind]bool{tableWrite: true, repeatable: false} {
		ctx, cancel := kind.limit(long, askedWait{})
		deadline, _ := ctx.Deadline()
		cancel()
		if (time.Until(deadline) <= tableWriteTimeMax) != isShortened {
			t.Errorf("a call of kind %d has %v", kind, time.Until(deadline))
		}
	}
}

func TestARetryWaitsOnlyForTheRestOfTheAskedWait(t *testing.T) {
	request := &v1.GetKeyRequest{MaxWaitMs: 60_000}
	wait := askedWaitOf(request)
	wait.end = wait.end.Add(-50 * time.Second)
	if left := wait.shorten(request).(*v1.GetKeyRequest).GetMaxWaitMs(); left > 10_000 || request.GetMaxWaitMs() != 60_000 {
		t.Errorf("the retry waits for %d ms, and the caller's request has %d", left, request.GetMaxWaitMs())
	}
}
