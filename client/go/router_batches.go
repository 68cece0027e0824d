package catamaran

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// After so many bytes, records without a key go to the next partition.
const keylessBytesMax = 16 << 10

// batching is the part of a router that puts records into batches.
type batching struct {
	shape         shape            // Zero until the shared session's first answer.
	unplaced      []*pending       // Records that wait for the shape.
	filling       map[int32]*batch // The last batch of a partition, while it can get more records.
	count         int64            // Records that were accepted.
	newestSettled int64            // The highest number of a record that is stored or might be, and has left its session.
	refusedBytes  int64            // The smallest batch that the topic has refused for its size. 0: none.
	expiration    *time.Timer
	stock         stock

	keyless      int32   // The partition for records without a key.
	keylessBytes int64   // Bytes of records that it got since it was chosen.
	backlogs     []int64 // Only for nextKeyless, which reuses the memory: the bytes in the batches of each partition.
}

// shape is what the brokers say about batches.
type shape struct {
	partitions      int32
	messageBytesMax int64 // The lowest of all sessions, so that a batch can move to any of them.
	batchBytesMax   int64
}

// add accepts a record, which fails if it has no result at the deadline.
func (r *router) add(record *Record, deadline time.Duration) *Delivery {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.stock.newPending(record)
	r.count++
	p.number, p.deadline = r.count, deadline
	if r.expiration == nil {
		r.expireAfter(deadline - clock())
	}
	r.place(p, true)
	return p.delivery
}

// place puts a record into a batch. Without `choose`, the record keeps its partition.
func (r *router) place(p *pending, choose bool) {
	if r.shape.partitions == 0 {
		r.unplaced = append(r.unplaced, p)
		r.shared().sendable.raise()
		return
	}
	if p.size > r.shape.messageBytesMax {
		r.finish(p, tooLarge(p.size, r.shape.messageBytesMax))
		return
	}
	if choose && !p.named {
		p.partition = r.choosePartition(p)
	}
	b := r.filling[p.partition]
	if b == nil || b.size+p.size > r.shape.batchBytesMax {
		b = &batch{partition: p.partition}
		r.filling[p.partition] = b
		r.enqueue(b)
	}
	b.add(p)
}

func (r *router) choosePartition(p *pending) int32 {
	if p.key != nil {
		return partitionOf(p.key, int(r.shape.partitions))
	}
	if r.keylessBytes >= keylessBytesMax {
		r.keyless, r.keylessBytes = r.nextKeyless(), 0
	}
	r.keylessBytes += p.size
	return r.keyless
}

// nextKeyless returns the next partition in turn whose backlog isn't above the average. Otherwise, the records of a stalled
// partition would fill the buffer, and Send would wait although the others work.
func (r *router) nextKeyless() int32 {
	count := r.shape.partitions
	r.backlogs = append(r.backlogs[:0], make([]int64, count)...)
	var total int64
	for _, s := range r.sessions {
		for _, b := range s.batches {
			if b.partition >= 0 && b.partition < count { // The caller can name any number.
				r.backlogs[b.partition] += b.size
				total += b.size
			}
		}
	}
	next := (r.keyless + 1) % count
	for r.backlogs[next] > total/int64(count) {
		next = (next + 1) % count
	}
	return next
}

// reshape computes the shape. If it has changed, all records are placed again.
func (r *router) reshape(partitions int32) {
	next := shape{partitions: partitions, messageBytesMax: math.MaxInt32}
	for _, s := range r.sessions {
		if s.leader == nil || s.leader.trusted {
			next.messageBytesMax = min(next.messageBytesMax, s.messageBytesMax)
		}
	}
	option, advice := r.producer.options.BatchBytes, r.layout.GetBatchBytesMax()
	next.batchBytesMax = min(cmp.Or(option, batchBytesLimit), advice, cmp.Or(r.refusedBytes/2, batchBytesLimit), next.messageBytesMax)
	if next != r.shape {
		r.shape, r.keyless = next, rand.Int32N(partitions)
		r.placeAgain()
	}
}

// placeAgain dissolves all batches that aren't busy, and places their records.
func (r *router) placeAgain() {
	records, newestSent := r.unplaced, r.newestSettled
	for _, s := range r.sessions {
		s.batches = slices.DeleteFunc(s.batches, func(b *batch) bool {
			if b.isBusy() {
				newestSent = max(newestSent, b.newest())
			} else {
				records = append(records, b.records...)
			}
			return !b.isBusy()
		})
	}
	r.unplaced = nil
	clear(r.filling)
	slices.SortFunc(records, func(a, b *pending) int { return cmp.Compare(a.number, b.number) })
	for _, p := range slices.DeleteFunc(records, isFinished) {
		// In another partition, a record could come behind a later one that was already sent.
		r.place(p, p.number > newestSent)
	}
}

// seal makes sure that a batch gets no more records.
func (r *router) seal(b *batch) {
	if r.filling[b.partition] == b {
		delete(r.filling, b.partition)
	}
}

// outstanding appends the deliveries of all records without a result.
func (r *router) outstanding(all []*Delivery) []*Delivery {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sessions {
		s.each(func(p *pending, _ bool) { all = append(all, p.delivery) })
	}
	return all
}

func (r *router) expireAfter(delay time.Duration) {
	r.expiration = time.AfterFunc(delay, func() { r.expire(clock()) })
}

// expire fails the records whose delivery timeout is over.
func (r *router) expire(now time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var next time.Duration
	for _, s := range r.sessions {
		timeout := s.timeoutError()
		s.each(func(p *pending, isBusy bool) {
			if p.deadline > now {
				next = min(cmp.Or(next, p.deadline), p.deadline)
				return
			}
			if isBusy { // It's sent again, but with its result the caller gets its bytes back.
				p.detach()
			}
			r.fail(p, isBusy, timeout)
		})
		s.dropFinished()
	}
	r.expiration = nil
	if next != 0 {
		r.expireAfter(next - now)
	}
}

// abandon fails all records when the producer is closed, and no session runs.
func (r *router) abandon() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.sessions {
		s.failAll(newError(ReasonDeadlineExceeded, "The producer was closed before the record was stored.", nil))
	}
	if r.expiration != nil {
		r.expiration.Stop()
	}
}

func tooLarge(size, limit int64) *Error {
	return newError("REQUEST_TOO_LARGE",
		fmt.Sprintf("A request with about %d bytes exceeds the broker's limit of %d bytes. Send smaller records.", size, limit),
		map[string]string{"limit": fmt.Sprint(limit)})
}

func (r *router) fail(p *pending, inDoubt bool, e *Error) {
	if inDoubt {
		e = newError(ReasonOutcomeUnknown, fmt.Sprintf(
			"The record for topic %s might have been stored. Read the topic before you send it again. Last error: %s",
			r.topic, e.Message), map[string]string{"topic": r.topic})
	}
	r.finish(p, e)
}

func (r *router) finish(p *pending, e *Error) {
	if !p.finished {
		p.finished, p.delivery.err = true, e
		p.delivery.untaken.Store(r.producer.failures.add(e))
		p.delivery.complete()
		r.producer.buffer.give(p.size)
	}
}

// succeed gives the records of a stored batch their results, and gives the batch away. baseOffset is -1 if the broker doesn't
// know it.
func (r *router) succeed(b *batch, baseOffset int64) {
	r.newestSettled = max(r.newestSettled, b.newest())
	var freed int64
	for i, p := range b.records {
		if !p.finished {
			p.delivery.partition = b.partition
			if baseOffset >= 0 {
				p.delivery.offset = baseOffset + int64(i)
			}
			p.delivery.complete()
			freed += p.size
		}
		*p = pending{}
	}
	spentBatches.Put(b)
	r.producer.buffer.give(freed)
}
