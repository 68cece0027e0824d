package main

// Judges the contest by the topic's records. It reads them as a consumer, so the table's own state has no say.

import (
	"fmt"
	"strconv"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

type findings struct{ grants, expiries, writes int }

func fetchAll(brokers []broker) (records []*v1.StoredRecord, err error) {
	for request := (&v1.FetchRequest{Topic: locksTable}); ; {
		response, err := decide(brokers, broker.Fetch, request)
		if err != nil {
			return nil, err
		}
		records = append(records, response.Records...)
		if request.Offset = response.NextOffset; request.Offset >= response.HighWatermark {
			return records, nil
		}
	}
}

func headerOf(record *v1.StoredRecord, name string) string {
	for _, header := range record.Headers {
		if string(header.Key) == name {
			return string(header.Value)
		}
	}
	return ""
}

// audit replays the lock. A token is the offset of a put of the free lock, so each one is above all earlier ones.
// Programs must have been told exactly these tokens.
func audit(records []*v1.StoredRecord, events []event) (found findings, err error) {
	token, holder := int64(noOffset), ""
	unclaimed := map[int64]bool{} // tokens
	offsets := map[string]int64{} // of the ledger's values
	ends := map[int64]int64{}     // the offset of each token's tombstone
	for index, record := range records {
		value := string(record.Value)
		switch _, isRepeated := offsets[value]; {
		case record.Offset != int64(index):
			return found, fmt.Errorf("offset %d is missing", index)
		case string(record.Key) == ledgerKey && (token == noOffset || tokenIn(value) != token):
			return found, fmt.Errorf("offset %d has a write with the outdated token %d: the lock's is %d", index, tokenIn(value), token)
		case string(record.Key) == ledgerKey && isRepeated:
			return found, fmt.Errorf("offset %d repeats the write at offset %d", index, offsets[value])
		case string(record.Key) == ledgerKey:
			offsets[value] = record.Offset
			found.writes++
		case record.Value == nil:
			ends[token], token = record.Offset, noOffset
			if headerOf(record, "catamaran.expired") != "" {
				found.expiries++
			}
		case token == noOffset && headerOf(record, "catamaran.token") != "":
			return found, fmt.Errorf("offset %d renews a lock that has ended", index)
		case token == noOffset:
			token, holder, unclaimed[record.Offset] = record.Offset, value, true
			found.grants++
		case value != holder || headerOf(record, "catamaran.token") != strconv.FormatInt(token, 10):
			return found, fmt.Errorf("offset %d takes the lock while token %d has it", index, token)
		}
	}
	for _, e := range events {
		switch offset, isStored := offsets[e.Value]; {
		case e.Kind == held && !unclaimed[e.Token]:
			return found, fmt.Errorf("a program got token %d, which is another's or was never granted", e.Token)
		case e.Kind == held:
			delete(unclaimed, e.Token)
		case e.Kind == written && (!isStored || offset != e.Offset):
			return found, fmt.Errorf("the write %q was acknowledged at offset %d, and isn't there", e.Value, e.Offset)
		case e.Kind == released && ends[e.Token] != e.Offset:
			return found, fmt.Errorf("offset %d has a release with the outdated token %d", e.Offset, e.Token)
		case e.Kind == refusal && isStored:
			return found, fmt.Errorf("the write %q was refused, and is at offset %d", e.Value, offset)
		}
	}
	return found, nil
}
