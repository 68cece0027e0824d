package catamaran

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// A member runs against a model of its group, on one goroutine, in an order that a seed chooses. At any time:
//   - A committed offset never moves back, and never past a record that no member has processed.
//   - After a Commit without an error, all records that the caller has processed since the previous one are committed.
//   - If streams only break, and the membership lasts, no record comes twice and no Commit fails.
//   - The caller gets records only of partitions that aren't paused, and that the callbacks have reported as assigned.
//   - Records come as messages and as stored batches, some of which are damaged. None is skipped.
//   - A caller that hangs gets no records until the member has left and joined again.
//
// At the end, the member reads and commits all records, and leaves.
func TestMemberAgainstAModel(t *testing.T) {
	logInto(t, io.Discard)
	for seed := range uint64(300) {
		w := newMemberWorld(t, seed)
		for range 600 {
			w.step(true)
		}
		w.theirs = [modelPartitions]bool{}
		w.member.setPaused(w.member.pausedPartitions(), false)
		w.runUntil("all records are committed", func() bool { return w.committed == allRecords && !w.committing })
		w.member.leave()
		w.runUntil("the member has left", func() bool { return w.over })
	}
}

func logInto(t *testing.T, output io.Writer) {
	before := slog.Default()
	slog.SetDefault(slog.New(slog.NewTextHandler(output, nil)))
	t.Cleanup(func() { slog.SetDefault(before) })
}

const modelPartitions, modelRecords = 3, 60

type offsets [modelPartitions]int64

var allRecords = offsets{modelRecords, modelRecords, modelRecords}

type memberWorld struct {
	t      *testing.T
	seed   uint64
	random *rand.Rand
	harsh  bool // Partitions move, and the member is fenced.
	steers bool // The caller pauses partitions, and has callbacks.
	member *member

	told       [modelPartitions]bool
	inHand     *StoredRecord
	processed  offsets // By any member, without a hole.
	toCommit   offsets // By the caller, since the last Commit.
	committing bool
	over       bool
	hasLeft    bool // Because the caller hangs.

	committed offsets
	epoch     byte                  // A token has it as its only byte.
	owned     [modelPartitions]bool // By the member.
	theirs    [modelPartitions]bool // The target: by another member.
	stream    *modelConsume
}

type modelConsume struct {
	open       *v1.ConsumeRequest_Open
	joined     bool
	requests   []*v1.ConsumeRequest
	responses  []*v1.ConsumeResponse
	halfClose  bool
	interrupt  *Error // By the member.
	next       offsets
	handled    offsets
	finishing  [modelPartitions]bool
	paused     [modelPartitions]bool
	generation offsets
	sent       []*v1.ConsumeResponse_Records // Not acknowledged.
	lastID     int64
}

func newMemberWorld(t *testing.T, seed uint64) *memberWorld {
	w := &memberWorld{t: t, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), harsh: seed%2 == 1, epoch: 1}
	w.member = newMember(&ConsumerOptions{Group: "g"})
	if w.steers = seed%4 < 2; w.steers {
		w.member.options.Topics, w.member.options.OnAssigned, w.member.options.OnRevoked = []string{"t"}, w.tell(true), w.tell(false)
	}
	return w
}

func (w *memberWorld) tell(assigned bool) RebalanceFunc {
	return func(_ context.Context, _ *Consumer, partitions map[string][]int32) {
		for _, p := range partitions["t"] {
			w.check(w.told[p] != assigned, "partition %d is reported twice with assigned=%v", p, assigned)
			w.told[p] = assigned
		}
	}
}

func (w *memberWorld) check(ok bool, format string, values ...any) {
	if !ok {
		w.t.Helper()
		w.t.Fatalf("seed %d: %s", w.seed, fmt.Sprintf(format, values...))
	}
}

func (w *memberWorld) runUntil(what string, done func() bool) {
	for steps := 0; !done(); steps++ {
		w.check(steps < 100_000, "it never happens that %s", what)
		w.step(false)
	}
}

func (w *memberWorld) step(withFaults bool) {
	n, partition := w.random.IntN(100), w.random.Int32N(modelPartitions)
	switch {
	case n < 25:
		w.call(n < 4)
	case w.hasLeft:
		w.hasLeft = !w.member.tryReturn()
	case w.stream == nil:
		s := &modelConsume{}
		w.stream, s.open = s, w.member.open(func(err error) { s.interrupt = err.(*Error) }).GetOpen()
		w.respond(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Alive_{Alive: &v1.ConsumeResponse_Alive{IntervalMs: 1000}}})
		if w.stream.open.ResumeToken == nil {
			w.stream.responses[0].GetAlive().ResumeToken = []byte{0}
		}
	case w.stream.interrupt != nil && n < 60:
		w.end(w.stream.interrupt)
	case n < 40:
		request, halfClose := w.member.next()
		if w.stream.halfClose = halfClose; request != nil {
			w.stream.requests = append(w.stream.requests, request)
		}
	case n < 55:
		w.serve()
	case n < 75 && len(w.stream.responses) > 0:
		w.member.receive(w.stream.responses[0])
		w.stream.responses = w.stream.responses[1:]
	case n < 92:
		w.work(partition)
	case !withFaults:
	case n < 94:
		w.end(errSilent)
	case n < 97 && w.harsh:
		w.theirs[partition] = !w.theirs[partition]
	case n == 97 && w.harsh && w.random.IntN(3) == 0:
		w.epoch, w.owned = w.epoch+1, [modelPartitions]bool{}
		w.end(newError(ReasonFencedMemberEpoch, "", nil))
	case n == 97 && w.harsh && w.random.IntN(2) == 0:
		for range pollSteps + 1 {
			w.member.countStep()
		}
	case n > 97 && w.steers:
		w.member.setPaused(map[string][]int32{"t": {partition}}, !w.member.paused[topicPartition{"t", partition}])
	}
}

func (w *memberWorld) end(e *Error) {
	end := w.member.ended(e)
	if w.stream, w.over, w.hasLeft = nil, end.over && !end.isAbsence, end.over && end.isAbsence; w.hasLeft {
		w.member.endMembership()
		w.epoch, w.owned = w.epoch+1, [modelPartitions]bool{}
	}
	w.check(!w.over || w.member.leaving, "the member has ended with %v", e)
}

// call plays the caller of Next and Commit.
func (w *memberWorld) call(commit bool) {
	if w.member.leaving {
		return
	}
	w.member.isPartialDue.Store(w.random.IntN(5) == 0)
	if r := w.inHand; r != nil {
		w.check(r.Offset <= w.processed[r.Partition], "record %d-%d comes after a hole", r.Partition, r.Offset)
		w.check(w.harsh || r.Offset == w.processed[r.Partition], "record %d-%d comes twice", r.Partition, r.Offset)
		w.processed[r.Partition] = max(w.processed[r.Partition], r.Offset+1)
		w.inHand, w.toCommit[r.Partition] = nil, r.Offset+1
	}
	switch {
	case w.committing:
		done, err := w.member.commitResult()
		if w.committing = !done; done {
			w.check(err == nil || w.harsh, "Commit has failed: %v", err)
			for partition, offset := range w.toCommit {
				w.check(err != nil || w.committed[partition] >= offset, "Commit has succeeded with %v for %v", w.committed, w.toCommit)
			}
			w.toCommit = offsets{}
		}
	case commit:
		w.member.startCommit()
		w.committing = true
	default:
		var err error
		w.inHand, _, err = w.member.take(context.Background())
		w.check(err == nil, "Next has failed: %v", err)
		if r := w.inHand; r != nil {
			w.check(!w.member.paused[topicPartition{"t", r.Partition}], "partition %d is paused", r.Partition)
			w.check(w.member.presence == present, "an absent member returns a record")
			w.check(w.told[r.Partition] || !w.steers, "partition %d isn't reported as assigned", r.Partition)
		} else {
			(*Consumer)(nil).report(context.Background(), w.member.takeRebalance())
		}
	}
}

func (w *memberWorld) respond(response *v1.ConsumeResponse) {
	w.stream.responses = append(w.stream.responses, response)
}

func (w *memberWorld) commit(partition int32, offset int64) {
	w.check(offset >= w.committed[partition], "partition %d moves back from %d to %d", partition, w.committed[partition], offset)
	w.check(offset <= w.processed[partition], "partition %d skips from %d to %d", partition, w.processed[partition], offset)
	w.committed[partition] = offset
	w.stream.handled[partition] = offset
}

// serve handles the next request.
func (w *memberWorld) serve() {
	s := w.stream
	if len(s.requests) == 0 {
		if s.halfClose {
			w.end(errEnded)
		}
		return
	}
	request := s.requests[0]
	s.requests = s.requests[1:]
	switch {
	case request.GetAlive() != nil:
		w.join()
	case request.GetAcknowledge() != nil:
		id := request.GetAcknowledge().MessageId
		w.check(len(s.sent) > 0 && s.sent[0].MessageId == id, "message %d isn't the next one to acknowledge", id)
		if sent := s.sent[0]; sent.Generation == s.generation[sent.Partition] {
			s.handled[sent.Partition] = sent.Records[len(sent.Records)-1].Offset + 1
		}
		s.sent = s.sent[1:]
	case request.GetSeek() != nil:
		to := request.GetSeek().Offsets[0]
		w.check(w.owned[to.Partition], "a seek comes after the release of partition %d", to.Partition)
		s.next[to.Partition], s.generation[to.Partition] = to.Offset, request.GetSeek().Generation
		w.commit(to.Partition, to.Offset)
	case request.GetPause() != nil:
		for _, p := range request.GetPause().Partitions[0].Partitions {
			s.paused[p] = !request.GetPause().Resume
		}
	default:
		w.check(s.joined, "a commit comes before the first assignment")
		answer := &v1.ConsumeResponse_Committed{CommitId: request.GetCommit().CommitId}
		for _, offset := range request.GetCommit().Offsets {
			result := &v1.PartitionOffsetResult{Topic: "t", Partition: offset.Partition}
			if answer.Results = append(answer.Results, result); w.owned[offset.Partition] {
				s.handled[offset.Partition] = offset.Offset
			} else {
				result.Error = &v1.Error{Reason: ReasonFencedMemberEpoch}
			}
		}
		for partition, owned := range w.owned {
			if owned {
				w.commit(int32(partition), s.handled[partition])
			}
		}
		w.respond(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Committed_{Committed: answer}})
	}
}

func (w *memberWorld) join() {
	s := w.stream
	resumed := len(s.open.ResumeToken) == 1 && s.open.ResumeToken[0] == w.epoch
	var revoked []int32
	for _, offset := range s.open.Processed {
		if resumed && w.owned[offset.Partition] {
			w.commit(offset.Partition, offset.Offset)
		} else {
			revoked = append(revoked, offset.Partition)
		}
	}
	for partition, theirs := range w.theirs {
		if w.harsh && w.owned[partition] == theirs {
			w.epoch++
		}
		w.owned[partition] = !theirs
	}
	s.joined, s.next, s.handled = true, w.committed, w.committed
	w.assign(resumed, revoked...)
}

func (w *memberWorld) assign(resumed bool, revoked ...int32) {
	assigned := &v1.TopicPartitions{Topic: "t"}
	for partition, owned := range w.owned {
		if owned && !w.stream.finishing[partition] {
			assigned.Partitions = append(assigned.Partitions, int32(partition))
		}
	}
	w.respond(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Assignment_{Assignment: &v1.ConsumeResponse_Assignment{
		Partitions: []*v1.TopicPartitions{assigned}, Revoked: []*v1.TopicPartitions{{Topic: "t", Partitions: revoked}},
		Resumed: resumed, ResumeToken: []byte{w.epoch},
	}}})
}

// work does what the broker and the other member do by themselves.
func (w *memberWorld) work(p int32) {
	s := w.stream
	unacknowledged := false
	for _, records := range s.sent {
		unacknowledged = unacknowledged || records.Partition == p
	}
	switch {
	case !w.owned[p] && w.theirs[p]:
		w.committed[p] = min(w.committed[p]+1, modelRecords)
		w.processed[p] = max(w.processed[p], w.committed[p])
	case !s.joined:
	case !w.owned[p]:
		w.epoch++
		w.owned[p], s.next[p], s.handled[p] = true, w.committed[p], w.committed[p]
		s.paused[p], s.generation[p] = false, 0
		w.assign(false)
	case s.finishing[p]:
		if !unacknowledged {
			w.commit(p, s.handled[p])
			w.owned[p], s.finishing[p] = false, false
		}
	case w.theirs[p]:
		s.finishing[p] = true
		w.assign(false, p)
	case w.random.IntN(4) == 0:
		w.commit(p, s.handled[p])
	case s.next[p] < modelRecords && len(s.sent) < 4 && !s.paused[p]:
		s.lastID++
		records := &v1.ConsumeResponse_Records{MessageId: s.lastID, Topic: "t", Partition: p, Generation: s.generation[p]}
		for end := min(s.next[p]+1+w.random.Int64N(4), modelRecords); s.next[p] < end; s.next[p]++ {
			records.Records = append(records.Records, &v1.StoredRecord{Offset: s.next[p]})
		}
		s.sent = append(s.sent, records)
		w.respond(&v1.ConsumeResponse{Kind: &v1.ConsumeResponse_Records_{Records: w.onWire(records)}})
	}
}

// onWire returns a copy of the message, perhaps with stored batches in place of its records.
func (w *memberWorld) onWire(records *v1.ConsumeResponse_Records) *v1.ConsumeResponse_Records {
	message := proto.CloneOf(records)
	if len(w.stream.open.BatchCodecs) == 0 || w.random.IntN(3) == 0 {
		return message
	}
	for some := range slices.Chunk(message.Records, 2) {
		stored := convert(some, func(r *v1.StoredRecord) StoredRecord { return *storedRecord("t", message.Partition, r) })
		message.Batches = append(message.Batches, storedBatch(stored, 0, slices.Clone)...)
	}
	if message.Records = nil; w.random.IntN(40) == 0 {
		message.Batches[len(message.Batches)-1]++
	}
	return message
}
