package catamaran

import (
	"testing"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

func TestAQueueHasItsJobsWithTimes(t *testing.T) {
	queue := queueFromProto(&v1.QueueSummary{JobsAtRisk: "why", Counts: &v1.QueueCounts{
		Scheduled: 1, NextDueMs: 1_800_000_000_123, LongestWaitMs: 2000, DroppedExpired: 3, DroppedInvalid: 4,
	}})
	want := QueueCounts{
		Scheduled: 1, NextDue: time.UnixMilli(1_800_000_000_123), LongestWait: 2 * time.Second, DroppedExpired: 3, DroppedInvalid: 4,
	}
	if queue.Counts != want || queue.JobsAtRisk != "why" {
		t.Errorf("got %+v", queue)
	}
	if counts := countsFromProto(&v1.QueueCounts{Scheduled: 1}); !counts.NextDue.IsZero() {
		t.Errorf("an unknown time became %v", counts.NextDue)
	}
}
