package catamaran

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
)

// Beyond so many runs, further records count as part of the last one.
const failureRunsMax = 1000

// failures counts a producer's failed records whose errors the program hasn't got, from Wait or from a report. It refers
// to no record, so its memory is bounded. The Producer owns it, and all methods are safe for concurrent use.
type failures struct {
	mu   sync.Mutex
	runs []*failureRun // In the order of their first failure. Invariant: each has a count above 0.
}

// failureRun is records that have failed in a row with the same error.
type failureRun struct {
	owner *failures
	first *Error
	count int // Of the records whose error wasn't taken. 0 after a report.
}

// add counts a failed record, and returns the run from which its Delivery can take it, once.
func (f *failures) add(e *Error) *failureRun {
	f.mu.Lock()
	defer f.mu.Unlock()
	if n := len(f.runs); n == 0 || n < failureRunsMax && f.runs[n-1].first.Message != e.Message {
		f.runs = append(f.runs, &failureRun{owner: f, first: e})
	}
	last := f.runs[len(f.runs)-1]
	last.count++
	return last
}

func (r *failureRun) take() {
	f := r.owner
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.count == 1 {
		f.runs = slices.DeleteFunc(f.runs, func(other *failureRun) bool { return other == r })
	}
	r.count = max(r.count-1, 0)
}

// report returns the first error with the number of records, and forgets them. Nil: there is none.
func (f *failures) report() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.runs) == 0 {
		return nil
	}
	e, count := *f.runs[0].first, 0
	for _, run := range f.runs {
		count, run.count = count+run.count, 0
	}
	f.runs = nil
	if count == 1 {
		e.Message = "1 record failed: " + e.Message
	} else {
		e.Message = fmt.Sprintf("%d records failed. The first error: %s", count, e.Message)
	}
	metadata := map[string]string{}
	maps.Copy(metadata, e.Metadata)
	metadata["failed_records"] = strconv.Itoa(count)
	e.Metadata = metadata
	return &e
}
