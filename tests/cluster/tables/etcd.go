package main

// The same operations at a server of etcd, by its JSON gateway. A version and a token are both a mod_revision. etcd has
// no request ids, no renewal that keeps such a token, and one revision for all changes of a write. So the workload
// repeats nothing, renews nothing, and changes one key at a time.

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

type object = map[string]any

type etcdServer string // its address

type etcdRange struct {
	Kvs []struct {
		Value    []byte
		Revision int64 `json:"mod_revision,string"`
	}
}

type etcdResponse struct {
	etcdRange
	ID     string // of a lease
	Header struct {
		Revision int64 `json:",string"`
	}
	Succeeded bool
	Responses []struct {
		Range etcdRange `json:"response_range"`
	}
}

var etcdClient = http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: writers + readersEach}}

func (s etcdServer) post(ctx context.Context, path string, body object) (to etcdResponse, err error) {
	url := fmt.Sprintf("http://%s/v3/%s", s, path)
	response, err := etcdClient.Do(must(http.NewRequestWithContext(ctx, "POST", url, bytes.NewReader(must(json.Marshal(body))))))
	if err != nil {
		return to, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return to, fmt.Errorf("%s answers %s", url, response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&to)
	return to, err
}

func (r etcdRange) entry(key string) entry {
	if len(r.Kvs) == 0 {
		return entry{Key: key}
	}
	return entry{key, new(string(r.Kvs[0].Value)), &r.Kvs[0].Revision, &r.Kvs[0].Revision}
}

func etcdGet(key string) object { return object{"request_range": object{"key": []byte(key)}} }

func (s etcdServer) get(ctx context.Context, key string) (entry, error) {
	response, err := s.post(ctx, "kv/range", object{"key": []byte(key)})
	return response.entry(key), err
}

func (s etcdServer) list(ctx context.Context, f family) (entries []entry, err error) {
	var gets []object
	for _, key := range f.keys {
		gets = append(gets, etcdGet(key))
	}
	response, err := s.post(ctx, "kv/txn", object{"success": gets})
	for i, each := range response.Responses {
		entries = append(entries, each.Range.entry(f.keys[i]))
	}
	return entries, err
}

// revisionOf returns the mod_revision that a condition demands. That of an absent key is 0.
func revisionOf(c condition) int64 {
	for _, number := range []*int64{c.Version, c.Token} {
		if number != nil {
			return *number
		}
	}
	return 0
}

func (s etcdServer) store(ctx context.Context, w write) (answer, error) {
	var compares, gets []object
	for _, c := range w.Conditions {
		compares = append(compares, object{"key": []byte(c.Key), "target": "MOD", "mod_revision": revisionOf(c)})
		gets = append(gets, etcdGet(c.Key))
	}
	c := w.Changes[0]
	fields := object{"key": []byte(c.Key)}
	// The deletion of an absent key alone would get no new revision.
	changes := []object{{"request_delete_range": fields}, {"request_put": object{"key": []byte("deletions")}}}
	if c.Value != nil {
		fields["value"], changes = []byte(*c.Value), []object{{"request_put": fields}}
	}
	if c.TTLMs > 0 {
		lease, err := s.post(ctx, "lease/grant", object{"TTL": c.TTLMs / 1000})
		if err != nil {
			return answer{}, err
		}
		fields["lease"] = lease.ID
	}
	response, err := s.post(ctx, "kv/txn", object{"compare": compares, "success": changes, "failure": gets})
	if err != nil {
		return answer{}, err
	}
	if response.Succeeded {
		r := result{response.Header.Revision, response.Header.Revision}
		if c.Value == nil {
			r.Token = -1
		}
		return answer{Outcome: "ok", Results: []result{r}}, nil
	}
	var failed *failure // If all conditions hold, it names the last one, which makes the history illegal.
	for i, each := range response.Responses {
		found, revision := result{-1, -1}, int64(0)
		if kvs := each.Range.Kvs; len(kvs) > 0 {
			found, revision = result{kvs[0].Revision, kvs[0].Revision}, kvs[0].Revision
		}
		if failed = (&failure{int64(i), found}); revision != revisionOf(w.Conditions[i]) {
			break
		}
	}
	return answer{Outcome: "mismatch", Failed: failed}, nil
}
