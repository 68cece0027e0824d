package main

import (
	"context"
	"encoding/json"
	"os"
	"reflect"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

func fromJSON[T any](word string) (value T) {
	check(json.Unmarshal([]byte(word), &value))
	return value
}

// A Serde leaves the encoding to its user. This one takes payloads that the test has encoded.
func serdeOf(id, indexes string) *sr.Serde {
	serde := sr.NewSerde()
	serde.Register(fromJSON[int](id), []byte{}, sr.Index(fromJSON[[]int](indexes)...),
		sr.EncodeFn(func(payload any) ([]byte, error) { return payload.([]byte), nil }),
		sr.DecodeFn(func(payload []byte, into any) error { *into.(*[]byte) = payload; return nil }))
	return serde
}

// Calls the client's method of this name, and returns its first result.
func callRegistry(client *sr.Client, name string, words []string) (first any) {
	method := reflect.ValueOf(client).MethodByName(name)
	arguments := []reflect.Value{reflect.ValueOf(context.Background())}
	for _, word := range words {
		argument := reflect.New(method.Type().In(len(arguments)))
		check(json.Unmarshal([]byte(word), argument.Interface()))
		arguments = append(arguments, argument.Elem())
	}
	call := method.Call
	if method.Type().IsVariadic() {
		call = method.CallSlice
	}
	results := call(arguments)
	if err, failed := results[len(results)-1].Interface().(error); failed {
		panic(err)
	}
	return results[0].Interface()
}

func franzRegistryDriver(brokers []string) driver {
	registry := must(sr.NewClient(sr.URLs(os.Getenv("DRIVER_REGISTRY"))))
	run := func(command string, words []string) any {
		switch command {
		case "write":
			client := franzClient(brokers)
			defer client.Close()
			value := must(serdeOf(words[1], words[2]).Encode(fromJSON[[]byte](words[3])))
			record := &kgo.Record{Topic: fromJSON[string](words[0]), Value: value}
			check(client.ProduceSync(context.Background(), record).FirstErr())
			return record.Offset
		case "read":
			client := franzClient(brokers, kgo.ConsumeTopics(fromJSON[string](words[0])))
			defer client.Close()
			fetches := client.PollRecords(context.Background(), 1)
			check(fetches.Err())
			var payload []byte
			check(serdeOf(words[1], words[2]).Decode(fetches.Records()[0].Value, &payload))
			return payload
		}
		return callRegistry(registry, command, words)
	}
	return func(command string, words []string) []any {
		return []any{string(must(json.Marshal(run(command, words))))}
	}
}
