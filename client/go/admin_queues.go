package catamaran

import (
	"context"
	"errors"
	"fmt"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// Queue is a queue to create.
type Queue struct {
	Name    string
	Topics  []string          // They must exist.
	Configs map[string]string // Settings such as "share.delivery.count.limit".
}

// QueueInfo describes a queue.
type QueueInfo struct {
	Name            string
	Topics          []string
	DeadLetterTopic string // Empty: it writes no dead letters.
	MemberCount     int    // Only Kafka's clients are members.
	Counts          QueueCounts
	Err             error  // Why a partition is missing in Counts.
	JobsAtRisk      string // Why jobs are at risk or were lost, and what to do. Empty: none is.

	// Only from DescribeQueue.
	Partitions []QueuePartition
	Members    []QueueMember
}

// QueueCounts counts the records of a queue or of a partition.
type QueueCounts struct {
	Waiting   int64         // For a consumer.
	Locked    int64         // With a consumer.
	Delayed   int64         // Until their backoff ends.
	Dying     int64         // Dead, and their dead letters aren't written yet.
	Dead      int64         // They have a dead letter, and can be redriven.
	Deleted   int64         // Before they were finished, since the last reset.
	OldestAge time.Duration // Of the first record that is waiting, locked or delayed. 0: there is none.

	Scheduled      int64         // Until their header catamaran.deliver-at, or the end of share.delay.ms.
	NextDue        time.Time     // Of the first scheduled record. Zero: there is none, or it isn't known.
	LongestWait    time.Duration // A lower retention can delete a scheduled record before it's due.
	DroppedExpired int64         // Expired without a dead letter, since the last reset.
	DroppedInvalid int64         // Likewise, for an invalid time.
}

// QueuePartition describes one partition of a queue.
type QueuePartition struct {
	Topic         string
	Partition     int32
	StartOffset   int64 // All records before it are finished or dead.
	EndOffset     int64
	Counts        QueueCounts
	Err           error // Why the offsets and counts aren't known.
	DeadLetterErr error // Why its dead letters can't be written at present.
}

// QueueMember is one of Kafka's clients in a queue.
type QueueMember struct {
	ID, ClientID, Host string
	Topics             []string
}

// QueueStart is the first record to deliver from a partition.
type QueueStart struct {
	Topic     string
	Partition int32
	Offset    int64
}

// Redrive chooses dead records. The zero value chooses all.
type Redrive struct {
	Topic     string
	Partition *int32 // Needs Topic. See OnPartition.
	Offset    *int64 // Needs Partition.
}

// CreateQueue creates a queue and its topic for dead letters. If a queue with this name exists, the error has the reason
// QUEUE_EXISTS. No change of a queue is sent again after an unknown outcome.
func (a *Admin) CreateQueue(ctx context.Context, queue Queue) error {
	request := &v1.CreateQueueRequest{Queue: queue.Name, Topics: queue.Topics, Configs: queue.Configs}
	_, err := call[v1.CreateQueueResponse](ctx, a, request)
	return err
}

// Queues returns all queues, sorted by name.
func (a *Admin) Queues(ctx context.Context) ([]QueueInfo, error) {
	ctx, cancel := withDefaultTimeout(ctx) // For all pages together.
	defer cancel()
	var queues []QueueInfo
	request := &v1.ListQueuesRequest{}
	for {
		page, err := call[v1.ListQueuesResponse](ctx, a, request)
		if err != nil {
			return nil, err
		}
		queues = append(queues, convert(page.GetQueues(), queueFromProto)...)
		if request.PageToken = page.GetNextPageToken(); request.PageToken == "" {
			return queues, nil
		}
	}
}

// DescribeQueue returns a queue with its partitions. If it doesn't exist, the error has the reason UNKNOWN_QUEUE.
func (a *Admin) DescribeQueue(ctx context.Context, name string) (QueueInfo, error) {
	answer, err := call[v1.DescribeQueueResponse](ctx, a, &v1.DescribeQueueRequest{Queue: name})
	info := queueFromProto(answer.GetQueue())
	info.Partitions = convert(answer.GetPartitions(), func(p *v1.QueuePartition) QueuePartition {
		return QueuePartition{
			Topic: p.GetTopic(), Partition: p.GetPartition(), StartOffset: p.GetStartOffset(), EndOffset: p.GetEndOffset(),
			Counts: countsFromProto(p.GetCounts()), Err: optionalError(p.GetError()), DeadLetterErr: optionalError(p.GetDeadLetterError()),
		}
	})
	info.Members = convert(answer.GetMembers(), func(m *v1.QueueMember) QueueMember {
		return QueueMember{ID: m.GetMemberId(), ClientID: m.GetClientId(), Host: m.GetClientHost(), Topics: m.GetTopics()}
	})
	return info, err
}

// DeleteQueue deletes a queue with its state and its settings. Its topics stay.
func (a *Admin) DeleteQueue(ctx context.Context, name string) error {
	_, err := call[v1.DeleteQueueResponse](ctx, a, &v1.DeleteQueueRequest{Queue: name})
	return err
}

// ResetQueue sets where partitions start. All later records wait as if they had never been delivered, and their locks end.
func (a *Admin) ResetQueue(ctx context.Context, name string, starts ...QueueStart) error {
	request := &v1.ResetQueueRequest{Queue: name, Starts: convert(starts, func(s QueueStart) *v1.QueueStart {
		return &v1.QueueStart{Topic: s.Topic, Partition: s.Partition, Offset: s.Offset}
	})}
	_, err := call[v1.ResetQueueResponse](ctx, a, request)
	return err
}

// RedriveQueue makes dead records wait again, and returns their number. If some partitions don't confirm it, it returns
// the number of the others together with an error, and can be repeated.
func (a *Admin) RedriveQueue(ctx context.Context, name string, which Redrive) (int64, error) {
	request := &v1.RedriveQueueRequest{Queue: name, Topic: which.Topic, Partition: which.Partition, Offset: which.Offset}
	answer, err := call[v1.RedriveQueueResponse](ctx, a, request)
	if err != nil {
		return 0, err
	}
	return answer.GetRecords(), errors.Join(convert(answer.GetFailed(), func(p *v1.QueuePartition) error {
		return fmt.Errorf("%s-%d: %w", p.GetTopic(), p.GetPartition(), errorFromProto(p.GetError()))
	})...)
}

func queueFromProto(queue *v1.QueueSummary) QueueInfo {
	return QueueInfo{
		Name: queue.GetName(), Topics: queue.GetTopics(), DeadLetterTopic: queue.GetDeadLetterTopic(),
		MemberCount: int(queue.GetMemberCount()), Counts: countsFromProto(queue.GetCounts()), Err: optionalError(queue.GetError()),
		JobsAtRisk: queue.GetJobsAtRisk(),
	}
}

func countsFromProto(c *v1.QueueCounts) QueueCounts {
	var nextDue time.Time
	if c.GetNextDueMs() != 0 {
		nextDue = time.UnixMilli(c.GetNextDueMs())
	}
	return QueueCounts{
		Waiting: c.GetWaiting(), Locked: c.GetLocked(), Delayed: c.GetDelayed(), Dying: c.GetDying(), Dead: c.GetDead(),
		Deleted: c.GetDeleted(), OldestAge: time.Duration(c.GetOldestAgeMs()) * time.Millisecond,
		Scheduled: c.GetScheduled(), NextDue: nextDue, LongestWait: time.Duration(c.GetLongestWaitMs()) * time.Millisecond,
		DroppedExpired: c.GetDroppedExpired(), DroppedInvalid: c.GetDroppedInvalid(),
	}
}

func optionalError(e *v1.Error) error {
	if e == nil {
		return nil
	}
	return errorFromProto(e)
}
