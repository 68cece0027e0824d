package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// dialGrpc connects to Catamaran and to etcd. It notices soon that a killed server is back.
func dialGrpc(address string) *grpc.ClientConn {
	retries := backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1, MaxDelay: 50 * time.Millisecond}
	return must(grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithNoProxy(), grpc.WithConnectParams(grpc.ConnectParams{Backoff: retries, MinConnectTimeout: 20 * time.Second})))
}

type catamaranConnection struct {
	tables   v1.TableServiceClient
	producer v1.ProducerServiceClient
}

func dialCatamaran(address string) connection {
	channel := dialGrpc(address)
	return catamaranConnection{v1.NewTableServiceClient(channel), v1.NewProducerServiceClient(channel)}
}

func (c catamaranConnection) get(ctx context.Context, key string) (int64, []byte, error) {
	response, err := c.tables.GetKey(ctx, &v1.GetKeyRequest{Topic: *table, Key: []byte(key)})
	return response.GetEntry().GetVersion(), response.GetEntry().GetValue(), err
}

func (c catamaranConnection) swap(ctx context.Context, key string, version int64) (int64, error) {
	response, err := c.tables.WriteKeys(ctx, &v1.WriteKeysRequest{
		Topic:      *table,
		Conditions: []*v1.KeyCondition{{Key: []byte(key), Kind: &v1.KeyCondition_Version{Version: version}}},
		Changes:    []*v1.KeyChange{{Key: []byte(key), Value: value}},
		RequestId:  rand.Text(),
	})
	if err != nil {
		return 0, err
	}
	return response.Results[0].Version, nil
}

func (c catamaranConnection) create(ctx context.Context, keys []string) (versions []int64, err error) {
	request := &v1.WriteKeysRequest{Topic: *table}
	for _, key := range keys {
		request.Changes = append(request.Changes, &v1.KeyChange{Key: []byte(key), Value: value})
	}
	response, err := c.tables.WriteKeys(ctx, request)
	for _, detail := range status.Convert(err).Details() {
		if info, _ := detail.(*errdetails.ErrorInfo); info.GetMetadata()["config"] == "table.bytes" {
			return nil, fmt.Errorf("%w: %w", errFull, err)
		}
	}
	for _, result := range response.GetResults() {
		versions = append(versions, result.Version)
	}
	return versions, err
}

func (c catamaranConnection) produce(ctx context.Context, topic, key string) error {
	response, err := c.producer.Produce(ctx, &v1.ProduceRequest{
		Topic: topic, Acks: v1.Acks_ACKS_ALL, Records: []*v1.Record{{Key: []byte(key), Value: value}},
	})
	if err == nil && response.Results[0].Error != nil {
		return errors.New(response.Results[0].Error.Message)
	}
	return err
}
