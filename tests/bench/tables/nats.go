package main

import (
	"context"
	"errors"
	"sync"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// natsConnection uses the key-value API of NATS's own library. A version is a revision.
type natsConnection struct{ bucket jetstream.KeyValue }

func dialNats(address string) connection {
	streams := must(jetstream.New(must(nats.Connect(address, nats.NoReconnect()))))
	return natsConnection{must(streams.KeyValue(context.Background(), *table))}
}

func (c natsConnection) get(ctx context.Context, key string) (int64, []byte, error) {
	entry, err := c.bucket.Get(ctx, key)
	if err != nil {
		return 0, nil, err
	}
	return int64(entry.Revision()), entry.Value(), nil
}

func (c natsConnection) swap(ctx context.Context, key string, version int64) (int64, error) {
	revision, err := c.bucket.Update(ctx, key, value, uint64(version))
	return int64(revision), err
}

func (c natsConnection) create(ctx context.Context, keys []string) ([]int64, error) {
	versions, failures := make([]int64, len(keys)), make([]error, len(keys))
	var puts sync.WaitGroup
	for i, key := range keys {
		puts.Go(func() {
			revision, err := c.bucket.Put(ctx, key, value)
			versions[i], failures[i] = int64(revision), err
		})
	}
	puts.Wait()
	return versions, errors.Join(failures...)
}
