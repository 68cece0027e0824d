package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	catamaran "github.com/catamaran-log/catamaran/client/go"
)

// queueFields are the fields that only the commands of this file have.
type queueFields struct {
	Queue               string `json:"queue"`
	Offset              int64  `json:"offset"`
	Worker              string `json:"worker"`
	MaxUnsettled        int    `json:"max_unsettled"`
	ProcessingTimeoutMs int64  `json:"processing_timeout_ms"`
	Concurrency         int    `json:"concurrency"`
	Delivery            int    `json:"delivery"`
	Outcome             string `json:"outcome"`
	DurationMs          *int64 `json:"duration_ms"`
	Reason              string `json:"reason"`
	Stop                bool   `json:"stop"`
	Finish              bool   `json:"finish"`
}

type worker struct {
	consumer   *catamaran.QueueConsumer
	deliveries []*catamaran.QueueDelivery
}

type delivered struct {
	record
	DeliveryCount int `json:"delivery_count"`
}

func (d *driver) runQueues(ctx context.Context, c *command) (answer, error) {
	switch c.Do {
	case "create_queue":
		return answer{}, d.admin.CreateQueue(ctx, catamaran.Queue{Name: c.Queue, Topics: c.Topics, Configs: c.Configs})
	case "list_queues":
		queues, err := d.admin.Queues(ctx)
		names := []string{}
		for _, queue := range queues {
			names = append(names, queue.Name)
		}
		return answer{"queues": names}, err
	case "describe_queue":
		queue, err := d.admin.DescribeQueue(ctx, c.Queue)
		n := queue.Counts
		return answer{
			"topics": queue.Topics, "waiting": n.Waiting, "locked": n.Locked, "delayed": n.Delayed, "dying": n.Dying, "dead": n.Dead,
		}, err
	case "delete_queue":
		return answer{}, d.admin.DeleteQueue(ctx, c.Queue)
	case "reset_queue":
		return answer{}, d.admin.ResetQueue(ctx, c.Queue, catamaran.QueueStart{Topic: c.Topic, Partition: *c.Partition, Offset: c.Offset})
	case "redrive_queue":
		records, err := d.admin.RedriveQueue(ctx, c.Queue, catamaran.Redrive{})
		return answer{"records": records}, err
	case "open_queue":
		consumer, err := catamaran.NewQueueConsumer(d.queueOptions(c))
		d.workers[c.Worker] = &worker{consumer: consumer}
		return answer{}, err
	case "take":
		return d.workers[c.Worker].take(ctx, c)
	case "settle":
		return answer{}, settle(ctx, d.workers[c.Worker].deliveries[c.Delivery], c)
	case "close_queue":
		return answer{}, d.workers[c.Worker].consumer.Close(ctx)
	case "start_handler":
		d.handlers[c.Worker] = d.startHandler(ctx, c)
		return answer{}, nil
	case "watch_handler":
		return d.handlers[c.Worker].watch(c), nil
	case "stop_handler":
		err := d.handlers[c.Worker].end()
		return answer{"records": d.handlers[c.Worker].watch(c)["records"]}, err
	}
	return nil, fmt.Errorf("%q isn't a command", c.Do)
}

func (d *driver) queueOptions(c *command) catamaran.QueueConsumerOptions {
	return catamaran.QueueConsumerOptions{
		Brokers: d.bootstrap, Security: d.security, Queue: c.Queue, Topics: c.Topics, MaxUnsettled: c.MaxUnsettled,
		ProcessingTimeout: time.Duration(c.ProcessingTimeoutMs) * time.Millisecond,
	}
}

func (w *worker) take(ctx context.Context, c *command) (answer, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.TimeoutMs)*time.Millisecond)
	defer cancel()
	records := []delivered{}
	for len(records) < c.Count {
		delivery, err := w.consumer.Next(ctx)
		if errors.Is(err, context.DeadlineExceeded) {
			break
		}
		if err != nil {
			return nil, err
		}
		w.deliveries = append(w.deliveries, delivery)
		records = append(records, delivered{fromStored(&delivery.StoredRecord), delivery.DeliveryCount})
	}
	return answer{"records": records}, nil
}

func settle(ctx context.Context, delivery *catamaran.QueueDelivery, c *command) error {
	var duration time.Duration
	if c.DurationMs != nil {
		duration = time.Duration(*c.DurationMs) * time.Millisecond
	}
	switch {
	case c.Outcome == "accept":
		return delivery.Accept(ctx)
	case c.Outcome == "reject":
		return delivery.Reject(ctx, c.Reason)
	case c.Outcome == "extend":
		return delivery.Extend(ctx, duration)
	case c.DurationMs != nil:
		return delivery.ReleaseAfter(ctx, duration, c.Reason)
	}
	return delivery.Release(ctx, c.Reason)
}

// handler is a Work in the background.
type handler struct {
	stop, finish context.CancelFunc
	finished     context.Context
	end          func() error

	mu            sync.Mutex
	handled, lost []delivered
}

func (d *driver) startHandler(ctx context.Context, c *command) *handler {
	h := &handler{}
	h.finished, h.finish = context.WithCancel(ctx)
	ctx, h.stop = context.WithCancel(ctx)
	options := catamaran.WorkOptions{Consumer: d.queueOptions(c), Concurrency: c.Concurrency}
	h.end = inBackground(ctx, func(ctx context.Context) error { return catamaran.Work(ctx, options, h.handle) })
	return h
}

func (h *handler) handle(ctx context.Context, delivery *catamaran.QueueDelivery) error {
	h.note(&h.handled, delivery)
	switch value := string(delivery.Value); {
	case value == "fail":
		return errors.New("the handler failed")
	case value == "reject":
		return catamaran.Reject("the handler rejected")
	case value == "panic":
		panic("the handler panicked")
	case value == "slow":
		time.Sleep(3 * time.Second)
	case strings.HasPrefix(value, "hold"):
		select {
		case <-h.finished.Done():
		case <-ctx.Done():
			h.note(&h.lost, delivery)
			return context.Cause(ctx)
		}
	}
	return nil
}

func (h *handler) note(list *[]delivered, delivery *catamaran.QueueDelivery) {
	h.mu.Lock()
	defer h.mu.Unlock()
	*list = append(*list, delivered{fromStored(&delivery.StoredRecord), delivery.DeliveryCount})
}

func (h *handler) watch(c *command) answer {
	if c.Stop {
		h.stop()
	}
	if c.Finish {
		h.finish()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return answer{"records": append([]delivered{}, h.handled...), "lost": append([]delivered{}, h.lost...)}
}
