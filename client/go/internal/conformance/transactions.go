package main

import (
	"context"
	"errors"
	"time"

	catamaran "github.com/catamaran-log/catamaran/client/go"
)

// transactionFields are the fields that only the commands of this file have.
type transactionFields struct {
	Writer   string    `json:"writer"`
	Name     string    `json:"name"`
	State    content   `json:"state"`
	Progress *progress `json:"progress"`
	Copier   string    `json:"copier"`
	From     string    `json:"from"`
	To       string    `json:"to"`
	ID       string    `json:"id"`
}

type progress struct {
	Group   string `json:"group"`
	Offsets []struct {
		Topic       string `json:"topic"`
		Partition   int32  `json:"partition"`
		Offset      int64  `json:"offset"`
		FirstOffset *int64 `json:"first_offset"`
	} `json:"offsets"`
}

func (d *driver) runTransactions(ctx context.Context, c *command) (answer, error) {
	switch c.Do {
	case "open_writer":
		writer, err := catamaran.OpenWriter(ctx, catamaran.WriterOptions{Brokers: d.bootstrap, Security: d.security, Name: c.Name})
		if err != nil {
			return nil, err
		}
		d.writers[c.Writer] = writer
		return answer{"sequence": writer.Sequence(), "state": string(writer.State())}, nil
	case "transact":
		return transact(ctx, d.writers[c.Writer], c)
	case "start_copy":
		d.copiers[c.Copier] = d.startCopy(ctx, c)
		return answer{}, nil
	case "stop_copy":
		stop := d.copiers[c.Copier]
		delete(d.copiers, c.Copier)
		return answer{}, stop()
	case "describe_transaction":
		info, err := d.admin.DescribeTransaction(ctx, c.ID)
		return answer{"state": info.State, "sequence": info.Sequence}, err
	case "list_transactions":
		all, err := d.admin.Transactions(ctx, true)
		ids := []string{}
		for _, info := range all {
			ids = append(ids, info.ID)
		}
		return answer{"ids": ids}, err
	case "abort_transaction":
		return answer{}, d.admin.AbortTransaction(ctx, c.ID)
	}
	return d.runQueues(ctx, c)
}

func transact(ctx context.Context, writer *catamaran.Writer, c *command) (answer, error) {
	transaction := catamaran.Transaction{State: c.State}
	for _, r := range c.Records {
		transaction.Records = append(transaction.Records, r.toSend())
	}
	if c.Progress != nil {
		transaction.Progress = &catamaran.Progress{Group: c.Progress.Group}
		for _, o := range c.Progress.Offsets {
			transaction.Progress.Partitions = append(transaction.Progress.Partitions,
				catamaran.Processed{Topic: o.Topic, Partition: o.Partition, Offset: o.Offset, FirstOffset: o.FirstOffset})
		}
	}
	written, err := writer.Transact(ctx, transaction)
	partitions := []answer{}
	for _, w := range written {
		partitions = append(partitions,
			answer{"topic": w.Topic, "partition": w.Partition, "first_offset": w.FirstOffset, "last_offset": w.LastOffset})
	}
	return answer{"sequence": writer.Sequence(), "partitions": partitions}, err
}

func (d *driver) startCopy(ctx context.Context, c *command) (stop func() error) {
	options := catamaran.ProcessOptions{Consumer: catamaran.ConsumerOptions{
		Brokers: d.bootstrap, Security: d.security, Group: c.Group, Topics: []string{c.From},
		SessionTimeout: time.Duration(c.SessionTimeoutMs) * time.Millisecond,
	}}
	copyAll := func(_ context.Context, records []*catamaran.StoredRecord) (output []catamaran.Record, _ error) {
		for _, r := range records {
			output = append(output, catamaran.Record{Topic: c.To, Key: r.Key, Value: r.Value})
		}
		return output, nil
	}
	return inBackground(ctx, func(ctx context.Context) error { return catamaran.Process(ctx, options, copyAll) })
}

func inBackground(ctx context.Context, loop func(context.Context) error) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- loop(ctx) }()
	return func() error {
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			return err
		}
		return nil
	}
}
