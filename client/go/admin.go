package catamaran

import (
	"context"
	"math"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The time limit of an Admin's or Writer's call, or of a Commit, whose context has no deadline.
const callTimeout = 30 * time.Second

// Topic describes a topic.
type Topic struct {
	Name              string
	Partitions        int               // 0 when a topic is created: the cluster's default.
	ReplicationFactor int               // 0 when a topic is created: the cluster's default.
	Configs           map[string]string // Settings such as "retention.ms". DescribeTopic returns all, and Topics none.
}

// AdminOptions are the settings of an Admin. Only Brokers is required.
type AdminOptions struct {
	Brokers  []string  // Addresses of one or more brokers, such as "127.0.0.1:7400".
	ClientID string    // The name of this client for the brokers' quotas. Empty: "catamaran-go".
	Security *Security // TLS and the login. Nil: neither.
}

// Admin manages a cluster: with its methods for the common tasks, and with Call. It retries until the context is done, or
// for 30 seconds if the context has no deadline. A retry never makes a change twice. All methods are safe for concurrent use.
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
		PartitionCount:    toInt32(topic.Partitions),
		ReplicationFactor: toInt32(topic.ReplicationFactor),
		Configs:           topic.Configs,
	}
	_, err := call[v1.CreateTopicResponse](ctx, a, request)
	return err
}

// AddPartitions raises the number of a topic's partitions to `total`. Running producers and consumers use the new ones
// within seconds. New records with an existing key might then go to a different partition.
func (a *Admin) AddPartitions(ctx context.Context, name string, total int) error {
	request := &v1.CreatePartitionsRequest{Name: name, PartitionCount: toInt32(total)}
	_, err := call[v1.CreatePartitionsResponse](ctx, a, request)
	return err
}

// DeleteTopic deletes a topic and its records. The trash keeps them for the cluster's trash.retention.ms.
func (a *Admin) DeleteTopic(ctx context.Context, name string) error {
	request := &v1.DeleteTopicRequest{Name: name}
	_, err := call[v1.DeleteTopicResponse](ctx, a, request)
	return err
}

// DescribeTopic returns a topic with all its settings. If it doesn't exist, the error has the reason UNKNOWN_TOPIC.
func (a *Admin) DescribeTopic(ctx context.Context, name string) (Topic, error) {
	answer, err := call[v1.GetTopicResponse](ctx, a, &v1.GetTopicRequest{Name: name})
	return topicFromProto(answer.GetTopic()), err
}

// Topics returns all topics except internal ones, sorted by name.
func (a *Admin) Topics(ctx context.Context) ([]Topic, error) {
	ctx, cancel := withDefaultTimeout(ctx) // For all pages together.
	defer cancel()
	var topics []Topic
	request := &v1.ListTopicsRequest{}
	for {
		page, err := call[v1.ListTopicsResponse](ctx, a, request)
		if err != nil {
			return nil, err
		}
		topics = append(topics, convert(page.GetTopics(), topicFromProto)...)
		if request.PageToken = page.GetNextPageToken(); request.PageToken == "" {
			return topics, nil
		}
	}
}

func topicFromProto(topic *v1.Topic) Topic {
	result := Topic{Name: topic.GetName(), Partitions: len(topic.GetPartitions())}
	if result.Partitions > 0 {
		result.ReplicationFactor = len(topic.GetPartitions()[0].GetReplicas())
	}
	if len(topic.GetConfigs()) > 0 {
		result.Configs = map[string]string{}
	}
	for _, config := range topic.GetConfigs() {
		result.Configs[config.GetName()] = config.GetValue()
	}
	return result
}

func withDefaultTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, limited := ctx.Deadline(); limited {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, callTimeout)
}

// toInt32 doesn't wrap around, so that the broker rejects a number that is out of range.
func toInt32[T int | int64](number T) int32 {
	return int32(max(min(number, math.MaxInt32), math.MinInt32))
}
