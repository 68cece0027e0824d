package catamaran

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// WorkOptions are the settings of Work.
type WorkOptions struct {
	Consumer    QueueConsumerOptions // Here, the default of MaxUnsettled is the concurrency.
	Concurrency int                  // How many calls of the handler run at once. 0: 1.
}

// QueueHandler does the job of one record. It can get a record more than once. Its ctx is QueueDelivery.Context,
// which is canceled when the record's lock is lost, and not when Work stops.
type QueueHandler func(ctx context.Context, delivery *QueueDelivery) error

type rejection string

func (r rejection) Error() string { return string(r) }

// Reject returns the error of a QueueHandler for a record that no further attempt can process. It can be wrapped.
func Reject(reason string) error { return rejection(reason) }

// Work calls the handler for each record of a queue, and settles the record unless the handler has done that. Nil accepts
// the record, and an error of Reject rejects it. Any other error or a panic is logged, and releases it. The error's text
// goes into the dead letter. A lost lock is logged, too.
//
// Work ends when ctx is done, with the error of ctx, and after an error that no retry can fix. It first returns the records
// that no handler has begun, and waits for the running calls of the handler and for the confirmations of their settlements.
func Work(ctx context.Context, options WorkOptions, handler QueueHandler) error {
	if err := checkCount("Concurrency", "concurrency", options.Concurrency); err != nil {
		return err
	}
	concurrency := max(options.Concurrency, 1)
	options.Consumer.MaxUnsettled = cmp.Or(options.Consumer.MaxUnsettled, concurrency)
	consumer, err := NewQueueConsumer(options.Consumer)
	if err != nil {
		return err
	}
	defer consumer.Close(context.WithoutCancel(ctx)) // It logs the settlements that fail.
	var running sync.WaitGroup
	defer running.Wait()
	defer consumer.ledger.drain() // Other workers get the records that no handler has begun.

	for slots := make(chan struct{}, concurrency); ; {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
		}
		delivery, err := consumer.Next(ctx)
		if err != nil {
			return err
		}
		running.Add(1)
		go func() {
			defer running.Done()
			defer func() { <-slots }()
			handle(delivery, handler)
		}()
	}
}

func handle(d *QueueDelivery, handler QueueHandler) {
	err := errors.New("the handler called runtime.Goexit")
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("panic: %v", value)
			slog.Error("catamaran: the handler has panicked", "queue", d.ledger.options.Queue, "panic", value, "stack", string(debug.Stack()))
		}
		d.ledger.conclude(d, settlementFor(d, err))
	}()
	err = handler(d.lock, d)
}

func settlementFor(d *QueueDelivery, err error) *v1.Settlement {
	if err == nil {
		return newSettlement(v1.Settlement_OUTCOME_ACCEPT, "")
	}
	if errors.As(err, new(rejection)) {
		return newSettlement(v1.Settlement_OUTCOME_REJECT, err.Error())
	}
	slog.Warn("catamaran: the handler has failed", "queue", d.ledger.options.Queue,
		"topic", d.Topic, "partition", d.Partition, "offset", d.Offset, "delivery_count", d.DeliveryCount, "cause", err)
	return newSettlement(v1.Settlement_OUTCOME_RELEASE, err.Error())
}
