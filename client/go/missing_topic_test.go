package catamaran

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// carsCluster has only the topic "cars". It fails the first question about topics.
type carsCluster struct {
	v1.UnimplementedClusterServiceServer
	wasAsked atomic.Bool
}

func (c *carsCluster) GetMetadata(_ context.Context, request *v1.GetMetadataRequest) (*v1.GetMetadataResponse, error) {
	if len(request.GetTopics()) > 0 && !c.wasAsked.Swap(true) {
		return nil, brokerError("OVERLOADED")
	}
	return &v1.GetMetadataResponse{Topics: []*v1.Topic{{Name: "cars"}}}, nil
}

// topicLines gets the first line of the log that names a topic.
type topicLines chan string

func (lines topicLines) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "topic=") && len(lines) == 0 {
		lines <- string(line)
	}
	return len(line), nil
}

func TestAConsumerWarnsOfAMissingTopic(t *testing.T) {
	lines := make(topicLines, 1)
	logInto(t, lines)
	address := serve(t, func(server *grpc.Server) {
		v1.RegisterGroupServiceServer(server, &fakeGroup{t: t})
		v1.RegisterClusterServiceServer(server, &carsCluster{})
	})
	options := ConsumerOptions{Brokers: []string{address}, Group: "g", Topics: []string{"cars", "bikes"}}
	consumer := must(newConsumer(options, time.Millisecond))
	select {
	case line := <-lines:
		if !strings.Contains(line, "doesn't exist") || !strings.Contains(line, "group=g topic=bikes") {
			t.Errorf("the warning is %q", line)
		}
	case <-time.After(testTime):
		t.Error("the consumer doesn't warn")
	}
	canceled, cancel := context.WithCancel(context.Background())
	cancel()
	_ = consumer.Close(canceled)
}
