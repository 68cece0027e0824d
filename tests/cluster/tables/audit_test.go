package main

import (
	"fmt"
	"strings"
	"testing"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// logOf reads records such as "lock=a", "lock=a@0" (a renewal of token 0) and "lock" (a tombstone). "-" is a gap.
func logOf(text string) (records []*v1.StoredRecord) {
	for offset, word := range strings.Split(text, ", ") {
		word, token, isRenewal := strings.Cut(word, "@")
		key, value, isPut := strings.Cut(word, "=")
		record := &v1.StoredRecord{Offset: int64(offset), Key: []byte(key)}
		if isPut {
			record.Value = []byte(value)
		}
		if isRenewal {
			record.Headers = []*v1.RecordHeader{{Key: "catamaran.token", Value: []byte(token)}}
		}
		if word != "-" {
			records = append(records, record)
		}
	}
	return records
}

func TestAudit(t *testing.T) {
	const right = "lock=a, ledger=0 x, lock=a@0, ledger=0 y, lock, lock=b, ledger=5 x"
	for _, c := range []struct {
		log    string
		events []event
		error  string
	}{
		{right, []event{{Kind: held, Token: 5}, {Kind: written, Value: "0 y", Offset: 3}, {Kind: refusal, Value: "0 z"}}, "<nil>"},
		{right + ", ledger=0 z", nil, "outdated token 0"},
		{right + ", lock, ledger=5 y", nil, "outdated token 5"},
		{right + ", ledger=5 x", nil, "repeats"},
		{right + ", lock=c", nil, "takes the lock"},
		{right + ", lock=a@0", nil, "takes the lock"},
		{right + ", lock, lock=b@5", nil, "has ended"},
		{right + ", -, lock", nil, "offset 7 is missing"},
		{right, []event{{Kind: held, Token: 2}}, "got token 2"},
		{right, []event{{Kind: held, Token: 5}, {Kind: held, Token: 5}}, "got token 5"},
		{right, []event{{Kind: written, Value: "5 y", Offset: 7}}, "isn't there"},
		{right, []event{{Kind: released, Token: 0, Offset: 4}}, "<nil>"},
		{right + ", lock", []event{{Kind: released, Token: 0, Offset: 7}}, "release with the outdated token 0"},
		{right, []event{{Kind: refusal, Value: "0 y"}}, "was refused"},
	} {
		if _, err := audit(logOf(c.log), c.events); !strings.Contains(fmt.Sprint(err), c.error) {
			t.Errorf("%s with %v: got %v, want %s", c.log, c.events, err, c.error)
		}
	}
}
