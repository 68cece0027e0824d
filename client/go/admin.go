package catamaran

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"time"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The time limit of a call whose context has no deadline.
const adminTimeout = 30 * time.Second

// Topic describes a topic.
type Topic struct {
	Name              string
	Partitions        int               // 0 when a topic is created: the cluster's default.
	ReplicationFactor int               // 0 when a topic is created: the cluster's default.
	Configs           map[string]string // Settings for a new topic, such as "retention.ms". Topics doesn't return them.
}

// AdminOptions are the settings of an Admin. Only Brokers is required.
type AdminOptions struct {
	Brokers  []string  // Addresses of one or more brokers, such as "127.0.0.1:7400".
	ClientID string    // The name of this client for the brokers' quotas. Empty: "catamaran-go".
	Security *Security // TLS and the login. Nil: neither.
}

// Admin manages topics, users, ACLs and quotas. It retries calls until their context is done, or for 30 seconds if the
// context has no deadline. A retry never makes a change twice. All methods are safe for concurrent use.
type Admin struct{ connections *connections }

// NewAdmin returns an admin client for the cluster of these brokers ("host:port"). It finds the others.
func NewAdmin(brokers ...string) (*Admin, error) {
	return NewAdminWithOptions(AdminOptions{Brokers: brokers})
}

// NewAdminWithOptions is like NewAdmin, and can use TLS and log in.
func NewAdminWithOptions(options AdminOptions) (*Admin, error) {
	connections, err := connect(options.Brokers, options.ClientID, options.Security)
	if err != nil {
		return nil, err
	}
	return &Admin{connections}, nil
}

// Close closes the connections.
func (a *Admin) Close() { a.connections.close() }

// CreateTopic creates a topic. If a topic with this name exists, the error has the reason TOPIC_EXISTS.
func (a *Admin) CreateTopic(ctx context.Context, topic Topic) error {
	request := &v1.CreateTopicRequest{
		Name:              topic.Name,
		PartitionCount:    int32(topic.Partitions),
		ReplicationFactor: int32(topic.ReplicationFactor),
		Configs:           topic.Configs,
		RequestId:         newRequestID(),
	}
	return a.call(ctx, func(ctx context.Context, connection *grpc.ClientConn) error {
		_, err := v1.NewTopicServiceClient(connection).CreateTopic(ctx, request)
		return err
	})
}

// DeleteTopic deletes a topic and its records permanently.
func (a *Admin) DeleteTopic(ctx context.Context, name string) error {
	request := &v1.DeleteTopicRequest{Name: name, RequestId: newRequestID()}
	return a.call(ctx, func(ctx context.Context, connection *grpc.ClientConn) error {
		_, err := v1.NewTopicServiceClient(connection).DeleteTopic(ctx, request)
		return err
	})
}

// Topics returns all topics except internal ones, sorted by name.
func (a *Admin) Topics(ctx context.Context) ([]Topic, error) {
	var topics []Topic
	request := &v1.ListTopicsRequest{}
	for {
		var page *v1.ListTopicsResponse
		err := a.call(ctx, func(ctx context.Context, connection *grpc.ClientConn) (err error) {
			page, err = v1.NewTopicServiceClient(connection).ListTopics(ctx, request)
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, topic := range page.GetTopics() {
			found := Topic{Name: topic.GetName(), Partitions: len(topic.GetPartitions())}
			if found.Partitions > 0 {
				found.ReplicationFactor = len(topic.GetPartitions()[0].GetReplicas())
			}
			topics = append(topics, found)
		}
		if request.PageToken = page.GetNextPageToken(); request.PageToken == "" {
			return topics, nil
		}
	}
}

func (a *Admin) call(ctx context.Context, attempt func(context.Context, *grpc.ClientConn) error) error {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, adminTimeout)
		defer cancel()
	}
	route := newRoute(a.connections)
	var uncertain *Error // An earlier attempt might have made the change.
	for {
		attemptCtx, cancel := context.WithTimeout(ctx, answerTimeout)
		err := attempt(attemptCtx, route.connection())
		cancel()
		if err == nil {
			route.succeeded()
			return nil
		}
		if err == grpc.ErrClientConnClosing {
			return ErrClosed
		}
		failure := route.explain(err)
		if failure.Outcome == Unknown {
			uncertain = failure
		}
		if !failure.Retriable && failure.Reason != ReasonOutcomeUnknown {
			return failure
		}
		if !route.failed(ctx, failure) {
			if uncertain != nil {
				return uncertain
			}
			return failure
		}
	}
}

func newRequestID() string {
	var id [16]byte
	_, _ = rand.Read(id[:]) // Never fails.
	return hex.EncodeToString(id[:])
}
