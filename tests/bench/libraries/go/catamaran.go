package main

import (
	"context"
	"time"

	catamaran "github.com/catamaran-log/catamaran/client/go"
)

// The default of ProducerOptions.BufferBytes, and what a record counts there besides its bytes.
const bufferBytes, recordOverheadBytes = 32 << 20, 64

func writeCatamaran(ctx context.Context, j job) time.Duration {
	producer := must(catamaran.NewProducer(catamaran.ProducerOptions{Brokers: []string{j.address}}))
	defer producer.Close(ctx)
	// More than the producer's buffer has, so that only the library limits the records without a result.
	deliveries := make([]*catamaran.Delivery, min(j.records, 2*bufferBytes/(len(j.value)+recordOverheadBytes)+1))
	start := time.Now()
	for i := range j.records + len(deliveries) {
		oldest := &deliveries[i%len(deliveries)]
		if *oldest != nil {
			_, _, err := (*oldest).Wait(ctx)
			check(err)
		}
		if i < j.records {
			*oldest = must(producer.Send(ctx, catamaran.Record{Topic: j.topic, Value: j.value}))
		}
	}
	return time.Since(start)
}

func readCatamaran(ctx context.Context, j job) time.Duration {
	consumer := must(catamaran.NewConsumer(catamaran.ConsumerOptions{
		Brokers: []string{j.address}, Group: newGroup(), Topics: []string{j.topic},
	}))
	defer consumer.Close(ctx)
	r := reading{job: j}
	for r.count < j.records {
		r.touch(must(consumer.Next(ctx)).Value)
	}
	return time.Since(r.start)
}
