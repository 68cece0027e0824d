package main

// Connections to brokers, and what their errors mean.

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"math/rand/v2"
	"os"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	attemptMax = time.Second // shorter than most faults, so that the next attempt overtakes this one
	retryPause = 20 * time.Millisecond
	mismatch   = "VERSION_MISMATCH"
	noAnswer   = "no answer"
)

// The reasons that faults can cause, and whether docs/errors.md promises that nothing was stored.
var isRejection = map[string]bool{
	"NOT_LEADER": true, "LEADER_UNKNOWN": true, "FENCED_EPOCH": true, "NOT_ENOUGH_REPLICAS": true, "OVERLOADED": true,
	"STORAGE_FULL": true, "DEADLINE_EXCEEDED": true, "SHUTTING_DOWN": true, "CORRUPT_LOG": true, "UNKNOWN_TOPIC": true,
	"OUTCOME_UNKNOWN": false, "STORAGE_FAILED": false, "CANCELLED": false, noAnswer: false,
}

type broker struct {
	v1.TableServiceClient
	v1.ConsumerServiceClient
}

// login uses TLS and a certificate if the variables of the command line name them.
func login() credentials.TransportCredentials {
	ca := os.Getenv("CATAMARAN_CLIENT_CA")
	if ca == "" {
		return insecure.NewCredentials()
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile(ca)))
	own := must(tls.LoadX509KeyPair(os.Getenv("CATAMARAN_CLIENT_CERTIFICATE"), os.Getenv("CATAMARAN_CLIENT_KEY")))
	return credentials.NewTLS(&tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{own}})
}

func dial(address string) broker {
	retries := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1, MaxDelay: 100 * time.Millisecond}
	channel := must(grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(login()),
		grpc.WithNoProxy(), grpc.WithConnectParams(grpc.ConnectParams{Backoff: retries, MinConnectTimeout: 2 * time.Second})))
	return broker{v1.NewTableServiceClient(channel), v1.NewConsumerServiceClient(channel)}
}

func dialAll(addresses []string) (brokers []broker) {
	for _, address := range addresses {
		brokers = append(brokers, dial(address))
	}
	return brokers
}

func causeOf(err error) *errdetails.ErrorInfo {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.ErrorInfo); ok {
			return info
		}
	}
	return &errdetails.ErrorInfo{Reason: noAnswer}
}

// decide repeats a call at one broker after the other, while it fails as faults make it, for the time of patience.
func decide[Request, Response any](brokers []broker,
	method func(broker, context.Context, Request, ...grpc.CallOption) (Response, error), request Request,
) (response Response, err error) {
	turn := rand.IntN(len(brokers))
	await(func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), attemptMax)
		defer cancel()
		turn++
		response, err = method(brokers[turn%len(brokers)], ctx, request)
		_, isOfFault := isRejection[causeOf(err).Reason]
		return err == nil || !isOfFault
	})
	return response, err
}

// partitionOf is murmur2, as in Kafka's default partitioner.
func partitionOf(key string, partitions int) int {
	const m = 0x5bd1e995
	hash := uint32(0x9747b28c) ^ uint32(len(key))
	for ; len(key) >= 4; key = key[4:] {
		k := (uint32(key[0]) | uint32(key[1])<<8 | uint32(key[2])<<16 | uint32(key[3])<<24) * m
		hash = hash*m ^ (k^k>>24)*m
	}
	for i := range len(key) {
		hash ^= uint32(key[i]) << (8 * i)
	}
	if len(key) > 0 {
		hash *= m
	}
	hash = (hash ^ hash>>13) * m
	return int((hash^hash>>15)&0x7fffffff) % partitions
}
