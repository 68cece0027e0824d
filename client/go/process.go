package catamaran

import (
	"context"
	"errors"
	"log/slog"
)

const (
	bunchRecordsDefault = 1000
	writerNameBytesMax  = 249
	// Transactions fence a former member, so a killed process needn't keep its partitions for the session timeout.
	loopResumeTimeoutMs = 1000
)

// ProcessOptions are the settings of Process.
type ProcessOptions struct {
	Consumer   ConsumerOptions // What to read, and how to reach the brokers. Without ReadUncommitted and RebalanceFuncs.
	Writer     string          // The name of the writer, which no other loop can have. Empty: "<group>.<random>".
	RecordsMax int             // The most records for one call of the handler. 0: 1,000. About 1 MiB is the limit, too.
}

// Handler returns the records to write for the records that were read. It can get a record more than once, but only one
// of its results for that record is stored.
type Handler func(ctx context.Context, records []*StoredRecord) ([]Record, error)

// Process reads as a member of a consumer group, and commits each result of the handler in one transaction with the
// offsets of its input. So the output for each record is stored exactly once.
//
// If one call of the handler takes longer than Consumer.PollIntervalMax, other members get the partitions meanwhile.
//
// If a transaction fails because of a rebalance or of brokers that don't answer, Process logs a warning and continues at
// the committed offsets. It returns when ctx is done, with the error of ctx, and after any other error, also of the handler.
// Without Consumer.OnGap, a gap is such an error.
func Process(ctx context.Context, options ProcessOptions, handler Handler) error {
	if options.Consumer.ReadUncommitted {
		return invalid("isolation_level", "Process reads only committed records. Don't set ReadUncommitted.")
	}
	if options.Consumer.hasRebalanceFuncs() {
		return invalid("on_assigned", "Process has no callbacks for rebalances. Don't set OnAssigned, OnRevoked or OnLost.")
	}
	if options.RecordsMax <= 0 {
		options.RecordsMax = bunchRecordsDefault
	}
	connections, err := options.Consumer.prepare()
	if err != nil {
		return err
	}
	defer connections.close()
	p := &processor{options: options, handler: handler, connections: connections}
	return p.run(ctx)
}

// processor is the state of Process that outlasts a consumer and a writer.
type processor struct {
	options     ProcessOptions
	handler     Handler
	connections *connections
	restarts    int // Since the last transaction.
}

func (p *processor) run(ctx context.Context) error {
	for {
		restart, err := p.runMember(ctx)
		if !restart {
			return err
		}
		if ctx.Err() == nil {
			slog.Warn("catamaran: the loop starts again at the committed offsets", "group", p.options.Consumer.Group, "cause", err)
		}
		if !sleep(ctx, retryDelay(p.restarts)) {
			return ctx.Err()
		}
		p.restarts++
	}
}

// runMember runs one consumer and one writer until an error, and returns whether new ones can continue. A bunch counts as
// processed only when the next one is taken, so this consumer never acknowledges the bunch that has failed.
func (p *processor) runMember(ctx context.Context) (restart bool, err error) {
	limited, cancel := context.WithTimeout(ctx, callTimeout) // Also if ctx has a later deadline.
	writer, err := openWriter(limited, p.connections, p.writerName())
	cancel()
	if err != nil {
		return isTemporary(err), err
	}
	m := newMember(&p.options.Consumer)
	m.transacts = true
	// Its error is about offsets that the transactions have committed.
	defer startConsumer(p.connections, m, topicCheckDelay).leave(context.WithoutCancel(ctx))
	for {
		transaction, err := p.next(ctx, m)
		if err != nil {
			return false, err
		}
		limited, cancel := context.WithTimeout(ctx, callTimeout)
		m.uncounted(func() { _, err = writer.Transact(limited, transaction) })
		cancel()
		if err != nil {
			return isTemporary(err), err
		}
		p.restarts = 0
	}
}

// next counts the previous bunch as processed, waits for another one, and returns its transaction.
func (p *processor) next(ctx context.Context, m *member) (Transaction, error) {
	b, err := m.takeBunch(ctx, p.options.RecordsMax)
	for ; b == nil && err == nil; b, err = m.takeBunch(ctx, p.options.RecordsMax) {
		m.awaitChange(ctx)
	}
	if err != nil {
		return Transaction{}, err
	}
	for _, gap := range b.gaps {
		p.options.Consumer.OnGap(gap)
	}
	transaction := Transaction{Progress: &b.progress}
	if len(b.records) > 0 {
		transaction.Records, err = p.handler(ctx, b.records)
	}
	return transaction, err
}

func (p *processor) writerName() string {
	if p.options.Writer != "" {
		return p.options.Writer
	}
	group, suffix := p.options.Consumer.Group, "."+newRequestID()
	return group[:min(len(group), writerNameBytesMax-len(suffix))] + suffix
}

// isTemporary returns whether a new consumer and a new writer can continue after this error of a writer.
func isTemporary(err error) bool {
	var e *Error
	if !errors.As(err, &e) {
		return false
	}
	return !e.isFinal() || e.Reason == ReasonVersionMismatch || e.Reason == ReasonFencedMemberEpoch || e.Reason == "UNKNOWN_MEMBER"
}
