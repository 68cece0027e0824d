package main

// The history in the format of tests/linearizability, and its verdict.

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"
)

type entry struct {
	Key     string  `json:"key"`
	Value   *string `json:"value,omitempty"`
	Version *int64  `json:"version,omitempty"`
	Token   *int64  `json:"token,omitempty"`
}

type condition struct {
	Key     string `json:"key"`
	Exists  *bool  `json:"exists,omitempty"`
	Version *int64 `json:"version,omitempty"`
	Token   *int64 `json:"token,omitempty"`
}

type change struct {
	Key   string  `json:"key"`
	Value *string `json:"value,omitempty"`
	TTLMs int32   `json:"ttl_ms,omitempty"`
}

type result struct {
	Version int64 `json:"version"`
	Token   int64 `json:"token"`
}

type failure struct {
	Condition int64 `json:"condition"`
	result
}

type write struct {
	ID         string      `json:"id,omitempty"`
	Conditions []condition `json:"conditions,omitempty"`
	Changes    []change    `json:"changes,omitempty"`
}

type answer struct {
	Outcome     string   `json:"outcome,omitempty"`
	Results     []result `json:"results,omitempty"`
	Failed      *failure `json:"failed,omitempty"`
	isDuplicate bool
}

type operation struct {
	Op      string  `json:"op"`
	Client  int     `json:"client"`
	Call    int64   `json:"call"`
	Return  int64   `json:"return"`
	Entries []entry `json:"entries,omitempty"`
	write
	answer
}

// What a history counts, besides the reasons of errors.
const (
	reads      = "reads"
	stored     = "stored writes"
	mismatches = "failed conditions"
	duplicates = "repeated writes with their first answer"
	leases     = "leases"
)

// A history is written by all clients at once.
type history struct {
	began time.Time
	file  *os.File

	sync.Mutex
	output     *bufio.Writer
	counts     map[string]int
	errors     map[string]int        // by reason
	lastStored [partitions]time.Time // by partition
	silence    time.Duration         // the longest time in which a partition stored nothing
}

func newHistory() *history {
	h := &history{began: time.Now(), counts: map[string]int{}, errors: map[string]int{}}
	if *historyFile != "" {
		h.file = must(os.Create(*historyFile))
	} else {
		h.file = must(os.CreateTemp("", "catamaran-history-*.jsonl"))
	}
	h.output = bufio.NewWriter(h.file)
	for partition := range h.lastStored {
		h.lastStored[partition] = h.began
	}
	return h
}

func (h *history) now() int64 { return int64(time.Since(h.began)) }

// add takes an operation that has just returned.
func (h *history) add(o operation) {
	o.Return = h.now()
	h.Lock()
	defer h.Unlock()
	check(json.NewEncoder(h.output).Encode(o))
	switch {
	case o.Op == "read":
		h.counts[reads]++
	case o.Outcome == "mismatch":
		h.counts[mismatches]++
	case o.isDuplicate:
		h.counts[duplicates]++
	case o.Outcome == "ok":
		h.counts[stored]++
		if o.Changes[0].TTLMs > 0 {
			h.counts[leases]++
		}
		last := &h.lastStored[partitionOf(o.Changes[0].Key, partitions)]
		h.silence, *last = max(h.silence, time.Since(*last)), time.Now()
	}
}

func (h *history) addError(err error) {
	reason := causeOf(err).Reason
	h.Lock()
	defer h.Unlock()
	h.errors[reason]++
	if _, isExpected := isRejection[reason]; !isExpected && h.errors[reason] == 1 {
		problem("history: no fault explains %s: %v", reason, err)
	}
}

// showsEnough is true if each kind of operation has happened often, and each partition has stored a write since then.
func (h *history) showsEnough(since time.Time) bool {
	h.Lock()
	defer h.Unlock()
	for _, last := range h.lastStored {
		if last.Before(since) {
			return false
		}
	}
	return min(h.counts[reads], h.counts[stored]) >= 200 && min(h.counts[mismatches], h.counts[leases]) >= 10 &&
		(*isEtcd || h.counts[duplicates] >= 10)
}

// judge runs after all clients have ended.
func (h *history) judge(took time.Duration) {
	check(h.output.Flush())
	check(h.file.Close())
	fmt.Printf("history: %.0f s with", took.Seconds())
	for _, kind := range []string{reads, stored, leases, mismatches, duplicates} {
		fmt.Printf(" %d %s,", h.counts[kind], kind)
	}
	fmt.Printf(" and the errors %v. A partition stored nothing for up to %.1f s\n", h.errors, h.silence.Seconds())
	if least := int(*writesMin * took.Seconds()); min(h.counts[reads], h.counts[stored]) < least {
		problem("history: too few operations have succeeded: it needs %d reads and as many stored writes", least)
	}
	if h.silence > patience {
		problem("history: a partition stored nothing for more than %v", patience)
	}
	checker := exec.Command(filepath.Join(filepath.Dir(must(os.Executable())), "linearizability"), "--timeout=5m", h.file.Name())
	checker.Stdout, checker.Stderr = os.Stdout, os.Stdout
	if err := checker.Run(); err != nil {
		problem("history: the checker doesn't accept %s: %v", h.file.Name(), err)
	} else if *historyFile == "" {
		check(os.Remove(h.file.Name()))
	}
}
