package main

// One attempt of an operation of the history, at a broker.

import (
	"context"
	"strconv"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const keysTable, partitions = "keys", 4

type server interface {
	get(ctx context.Context, key string) (entry, error)
	// list returns all keys of the family, as they were at one moment.
	list(ctx context.Context, f family) ([]entry, error)
	// store returns no error for a condition that doesn't hold.
	store(ctx context.Context, w write) (answer, error)
}

func entryOf(key string, found *v1.TableEntry) entry {
	if found == nil {
		return entry{Key: key}
	}
	return entry{key, new(string(found.Value)), &found.Version, &found.Token}
}

func (b broker) get(ctx context.Context, key string) (entry, error) {
	response, err := b.GetKey(ctx, &v1.GetKeyRequest{Topic: keysTable, Key: []byte(key), Stale: *isStale})
	return entryOf(key, response.GetEntry()), err
}

// Only the page of the family's partition has keys.
func (b broker) list(ctx context.Context, f family) (entries []entry, err error) {
	found := map[string]*v1.TableEntry{}
	for request := (&v1.ListKeysRequest{Topic: keysTable, Prefix: []byte(f.prefix)}); ; {
		page, err := b.ListKeys(ctx, request)
		if err != nil {
			return nil, err
		}
		for _, each := range page.Entries {
			found[string(each.Key)] = each
		}
		if request.PageToken = page.NextPageToken; request.PageToken == "" || int(page.Partition) == f.partition {
			break
		}
	}
	for _, key := range f.keys {
		entries = append(entries, entryOf(key, found[key]))
	}
	return entries, nil
}

func requestOf(table string, w write) *v1.WriteKeysRequest {
	request := &v1.WriteKeysRequest{Topic: table, RequestId: w.ID}
	for _, c := range w.Conditions {
		to := &v1.KeyCondition{Key: []byte(c.Key)}
		switch {
		case c.Exists != nil:
			to.Kind = &v1.KeyCondition_Exists{Exists: *c.Exists}
		case c.Version != nil:
			to.Kind = &v1.KeyCondition_Version{Version: *c.Version}
		default:
			to.Kind = &v1.KeyCondition_Token{Token: *c.Token}
		}
		request.Conditions = append(request.Conditions, to)
	}
	for _, c := range w.Changes {
		to := &v1.KeyChange{Key: []byte(c.Key), TtlMs: c.TTLMs}
		if c.Value != nil {
			to.Value = []byte(*c.Value)
		}
		request.Changes = append(request.Changes, to)
	}
	return request
}

func (b broker) store(ctx context.Context, w write) (answer, error) {
	response, err := b.WriteKeys(ctx, requestOf(keysTable, w))
	if cause := causeOf(err); cause.Reason == mismatch {
		number := func(name string) int64 { return must(strconv.ParseInt(cause.Metadata[name], 10, 64)) }
		return answer{Outcome: "mismatch", Failed: &failure{number("condition"), result{number("version"), number("token")}}}, nil
	}
	if err != nil {
		return answer{}, err
	}
	a := answer{Outcome: "ok", isDuplicate: response.Duplicate}
	for _, each := range response.Results {
		a.Results = append(a.Results, result{each.Version, each.Token})
	}
	return a, nil
}
