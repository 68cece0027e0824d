package main

// The search leaves out many orders. These tests show that it still finds a legal one.

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"testing"
)

type plainKey struct {
	value                   string
	version, token, expires int64
}

// A plainTable does one operation at a time, and records it with a random span around that time.
type plainTable struct {
	*rand.Rand
	keys      map[string]plainKey
	next, now int64
}

func (p *plainTable) anyKey() string { return string(rune('a' + p.Intn(3))) }

func (p *plainTable) step() *operation {
	p.now += p.Int63n(100) * nsPerMs
	for _, key := range []string{"a", "b", "c"} {
		if k, exists := p.keys[key]; exists && k.expires <= p.now && p.Intn(2) == 0 {
			delete(p.keys, key)
			p.next++
		}
	}
	o := &operation{Op: "read", Call: p.now - p.Int63n(200)*nsPerMs, Return: p.now + p.Int63n(200)*nsPerMs}
	if p.Intn(2) == 0 {
		p.write(o)
		return o
	}
	o.Entries = []entry{{Key: p.anyKey()}}
	if k, exists := p.keys[o.Entries[0].Key]; exists {
		o.Entries[0] = entry{o.Entries[0].Key, &k.value, &k.version, &k.token}
	}
	return o
}

func (p *plainTable) write(o *operation) {
	o.Op, o.Outcome = "write", "ok"
	for _, i := range p.Perm(3)[:1+p.Intn(2)] {
		c := change{Key: string(rune('a' + i))}
		if value := fmt.Sprint(p.Int63()); p.Intn(4) > 0 {
			c.Value, c.TTLMs = &value, p.Int63n(2)*300
		}
		o.Changes = append(o.Changes, c)
	}
	if key := p.anyKey(); p.Intn(2) == 0 {
		k, exists := p.keys[key]
		if !exists {
			k.version, k.token = noVersion, noVersion
		}
		wanted, version, token := p.Intn(2) == 0, k.version+p.Int63n(2), k.token+p.Int63n(2)
		kinds := []condition{{Key: key, Exists: &wanted}, {Key: key, Version: &version}, {Key: key, Token: &token}}
		if o.Conditions = kinds[p.Intn(3):][:1]; !o.Conditions[0].holdsFor(k.version, k.token) {
			o.Outcome, o.Failed = "mismatch", &failure{0, k.version, k.token}
			return
		}
	}
	if p.Intn(8) == 0 {
		if o.Outcome = "unknown"; p.Intn(2) == 0 {
			return
		}
	}
	for _, c := range o.Changes {
		delete(p.keys, c.Key)
		if c.Value != nil {
			k := plainKey{*c.Value, p.next, o.tokenOf(c, p.next), never}
			if c.TTLMs > 0 {
				k.expires = o.Call + c.TTLMs*nsPerMs
			}
			p.keys[c.Key] = k
		}
		if o.isStored() {
			o.Results = append(o.Results, result{p.next, o.tokenOf(c, p.next)})
		}
		p.next++
	}
}

func TestAcceptsWhatAPlainTableDoes(t *testing.T) {
	for seed := int64(0); seed < 300; seed++ {
		table := plainTable{Rand: rand.New(rand.NewSource(seed)), keys: map[string]plainKey{}}
		var lines []string
		for len(lines) < 150 {
			text, err := json.Marshal(table.step())
			if err != nil {
				t.Fatal(err)
			}
			lines = append(lines, string(text))
		}
		if got, account := verdictOn(lines...); got != linearizable {
			t.Fatalf("seed %d: %s: %s", seed, got, account)
		}
	}
}
