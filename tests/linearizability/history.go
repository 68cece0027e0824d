package main

// Reads a history, and joins the attempts of each write. README.md defines the format.

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
)

const (
	lineBytesMax = 16 << 20
	never        = math.MaxInt64 // the return of a write whose outcome is unknown
	noVersion    = -1
)

type entry struct {
	Key     string  `json:"key"`
	Value   *string `json:"value"`
	Version *int64  `json:"version"`
	Token   *int64  `json:"token"`
}

type condition struct {
	Key     string `json:"key"`
	Exists  *bool  `json:"exists"`
	Version *int64 `json:"version"`
	Token   *int64 `json:"token"`
}

type change struct {
	Key   string  `json:"key"`
	Value *string `json:"value"`
	TTLMs int64   `json:"ttl_ms"`
}

type result struct {
	Version int64 `json:"version"`
	Token   int64 `json:"token"`
}

type failure struct {
	Condition int   `json:"condition"`
	Version   int64 `json:"version"`
	Token     int64 `json:"token"`
}

// An operation is a line of a history, or all attempts of one write.
type operation struct {
	Op         string      `json:"op"`
	Client     int         `json:"client"`
	Call       int64       `json:"call"`
	Return     int64       `json:"return"`
	Entries    []entry     `json:"entries"`
	ID         string      `json:"id"`
	Conditions []condition `json:"conditions"`
	Changes    []change    `json:"changes"`
	Outcome    string      `json:"outcome"`
	Results    []result    `json:"results"`
	Failed     *failure    `json:"failed"`

	line     int
	text     string
	rank     int        // of a stored write: how many of its group have lower versions
	repeated *operation // of a mismatch: the write with the same id
}

func (o *operation) isStored() bool  { return o.Outcome == "ok" }
func (o *operation) isUnknown() bool { return o.Outcome == "unknown" }

// A violation needs no search to be seen.
type violation struct{ error }

func readHistory(from io.Reader) ([]*operation, error) {
	var history []*operation
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, lineBytesMax)
	for number := 1; lines.Scan(); number++ {
		o := &operation{line: number, text: lines.Text()}
		decoder := json.NewDecoder(bytes.NewReader(lines.Bytes()))
		decoder.DisallowUnknownFields()
		err := decoder.Decode(o)
		if err == nil {
			err = o.validate()
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		history = append(history, o)
	}
	return history, lines.Err()
}

func (o *operation) validate() error {
	if o.isUnknown() {
		o.Return = never
	} else if o.Return < o.Call || o.Return >= never-1 {
		return errors.New("the return is missing, too large or before the call")
	}
	switch o.Op {
	case "read":
		if o.Outcome != "" || len(o.Conditions)+len(o.Changes) > 0 {
			return errors.New("a read has the fields of a write")
		}
		for _, e := range o.Entries {
			if (e.Version == nil) != (e.Token == nil) || (e.Version == nil && e.Value != nil) {
				return errors.New("an entry needs a version and a token, or only its key")
			}
		}
		return nil
	case "write":
		return o.validateWrite()
	}
	return fmt.Errorf("%q isn't a valid op: use read or write", o.Op)
}

func (o *operation) validateWrite() error {
	if len(o.Changes) == 0 || len(o.Entries) > 0 {
		return errors.New("a write needs changes, and has no entries")
	}
	for _, c := range o.Conditions {
		kinds := 0
		for _, isSet := range []bool{c.Exists != nil, c.Version != nil, c.Token != nil} {
			if isSet {
				kinds++
			}
		}
		if kinds != 1 {
			return errors.New("a condition needs exactly one of exists, version and token")
		}
	}
	switch o.Outcome {
	case "ok":
		if len(o.Results) != len(o.Changes) {
			return errors.New("a stored write needs one result for each change")
		}
	case "mismatch":
		if o.Failed == nil || o.Failed.Condition < 0 || o.Failed.Condition >= len(o.Conditions) {
			return errors.New("a mismatch must name one of its conditions")
		}
	case "unknown":
	default:
		return fmt.Errorf("%q isn't a valid outcome: use ok, mismatch or unknown", o.Outcome)
	}
	return nil
}

// joinAttempts makes one write of all attempts with the same id that might have been stored. It
// lasts from the first call to the first answer. A mismatch stays an operation of its own.
func joinAttempts(history []*operation) ([]*operation, error) {
	var joined []*operation
	writes := map[string]*operation{}
	for _, o := range history {
		first := writes[o.ID]
		if o.ID == "" || o.Outcome == "mismatch" || first == nil {
			if o.ID != "" && o.Outcome != "mismatch" {
				writes[o.ID] = o
			}
			joined = append(joined, o)
			continue
		}
		if !reflect.DeepEqual(first.Changes, o.Changes) || !reflect.DeepEqual(first.Conditions, o.Conditions) {
			return nil, fmt.Errorf("lines %d and %d have the same id, but differ", first.line, o.line)
		}
		if first.isStored() && o.isStored() && !reflect.DeepEqual(first.Results, o.Results) {
			return nil, violation{fmt.Errorf("one request id took effect twice:\n%v\n%v", first, o)}
		}
		call := first.Call
		if o.Call < call {
			call = o.Call
		}
		if o.Return < first.Return {
			*first = *o
		}
		first.Call = call
	}
	for _, o := range joined {
		if o.Outcome == "mismatch" {
			o.repeated = writes[o.ID]
		}
	}
	return joined, nil
}

// settleSeenWrites gives an unknown write its outcome if a read has returned a value that only it
// has put. The write was stored before that read returned, and its versions are consecutive.
func settleSeenWrites(history []*operation) {
	type put struct{ key, value string }
	type writer struct {
		write *operation
		index int
	}
	writers := map[put][]writer{}
	for _, o := range history {
		for i, c := range o.Changes {
			if c.Value != nil && o.Outcome != "mismatch" {
				writers[put{c.Key, *c.Value}] = append(writers[put{c.Key, *c.Value}], writer{o, i})
			}
		}
	}
	for _, read := range history {
		for _, e := range read.Entries {
			if e.Value == nil {
				continue
			}
			found := writers[put{e.Key, *e.Value}]
			if len(found) != 1 || !found[0].write.isUnknown() || read.Return < found[0].write.Call {
				continue
			}
			write := found[0].write
			write.Outcome, write.Return, write.Results = "ok", read.Return, nil
			write.text += fmt.Sprintf(" (stored, as line %d shows)", read.line)
			for i, c := range write.Changes {
				version := *e.Version + int64(i-found[0].index)
				write.Results = append(write.Results, result{version, write.tokenOf(c, version)})
			}
		}
	}
}

// tokenOf returns the token of a change that gets this version.
func (o *operation) tokenOf(c change, version int64) int64 {
	if c.Value == nil {
		return noVersion
	}
	for _, each := range o.Conditions {
		if each.Key == c.Key && each.Token != nil {
			return *each.Token
		}
	}
	return version
}

func (o *operation) String() string { return fmt.Sprintf("  line %d: %s", o.line, o.text) }
