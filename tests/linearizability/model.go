package main

// What a group of keys does if it gets one operation at a time. README.md has the rules.

import "math"

const (
	// The version and the token that an unknown write has given, until an answer reports them.
	unreported = -2
	nsPerMs    = 1_000_000
	anyTime    = math.MinInt64
)

// A cell is the state of a key.
type cell struct {
	exists         bool
	value          string
	version, token int64
	expiresFrom    int64 // never: it isn't a lease
	above, below   int64 // the bounds of an unreported version

	// An unknown write has changed the key, and no operation has depended on that write yet.
	unusedWrite *operation
	existed     bool // before that write
}

type state struct {
	cells     []cell
	stored    int   // how many of group.stored have happened
	notBefore int64 // a lease has expired, so this time has come
	isOver    bool  // all answers are explained. The remaining unknown writes never happen
}

// The reason why an operation can't be the next one. Empty: it can.
type refusal string

func (g *group) initialState() *state {
	return &state{cells: make([]cell, len(g.keys)), notBefore: anyTime}
}

func (s *state) equals(other *state) bool {
	for i := range s.cells {
		if s.cells[i] != other.cells[i] {
			return false
		}
	}
	return s.stored == other.stored && s.notBefore == other.notBefore && s.isOver == other.isOver
}

// step returns the state after an operation. A nil operation is the end of the history.
func (g *group) step(before *state, o *operation) (*state, refusal) {
	if before.isOver || o == nil {
		return &state{cells: make([]cell, len(g.keys)), isOver: true}, ""
	}
	if o.isStored() && o.rank != before.stored {
		return nil, "a write with a lower version must come first"
	}
	s := &state{cells: append([]cell(nil), before.cells...), stored: before.stored, notBefore: before.notBefore}
	var why refusal
	switch {
	case o.Op == "read":
		why = g.read(s, o)
	case o.Outcome == "mismatch":
		why = g.mismatch(s, o)
	default:
		why = g.write(s, o)
	}
	if why == "" && o.Return < s.notBefore {
		why = "it returned before the lifetime of a lease was over, which must have expired by then"
	}
	if o.Call >= s.notBefore {
		s.notBefore = anyTime // the order of the operations says the same from here on
	}
	return s, why
}

func (s *state) use(write *operation) {
	for i := range s.cells {
		if write != nil && s.cells[i].unusedWrite == write {
			s.cells[i].unusedWrite, s.cells[i].existed = nil, false
		}
	}
}

// replace refuses to remove the last trace of an unknown write on which nothing has depended. The
// same order without that write is as good, so the search needn't try every set of such writes.
func (s *state) replace(key int, with cell) refusal {
	write := s.cells[key].unusedWrite
	s.cells[key] = with
	for i := range s.cells {
		if write == nil || s.cells[i].unusedWrite == write {
			return ""
		}
	}
	return "an unknown write would have no effect"
}

// seeAbsent lets a lease expire if it must. No answer can tell that from an earlier expiry.
func (s *state) seeAbsent(key int) refusal {
	c := s.cells[key]
	if c.exists && c.expiresFrom == never {
		return "the key exists"
	}
	if c.exists && c.expiresFrom > s.notBefore {
		s.notBefore = c.expiresFrom
	}
	if c.existed {
		s.use(c.unusedWrite)
	}
	return s.replace(key, cell{})
}

// seePresent compares the version and the token, if they are given.
func (s *state) seePresent(key int, version, token *int64) refusal {
	c := &s.cells[key]
	if !c.exists {
		return "the key doesn't exist"
	}
	s.use(c.unusedWrite)
	reported := version
	if reported == nil && c.token == unreported {
		reported = token
	}
	if c.version == unreported && reported != nil {
		if *reported <= c.above || *reported >= c.below {
			return "versions must rise"
		}
		c.version, c.above, c.below = *reported, 0, 0
		if c.token == unreported {
			c.token = c.version
		}
	}
	if version != nil && *version != c.version {
		return "the key has another version"
	}
	if token != nil && *token != c.token {
		return "the key has another token"
	}
	return ""
}

func (g *group) read(s *state, o *operation) refusal {
	for _, e := range o.Entries {
		key := g.index[e.Key]
		var why refusal
		if e.Version == nil {
			why = s.seeAbsent(key)
		} else if why = s.seePresent(key, e.Version, e.Token); why == "" && e.Value != nil && *e.Value != s.cells[key].value {
			why = "the key has another value"
		}
		if why != "" {
			return why
		}
	}
	return ""
}

func (c condition) wantsAbsent() bool { return c.Exists != nil && !*c.Exists }

func (c condition) holdsFor(version, token int64) bool {
	if version == noVersion || c.wantsAbsent() {
		return version == noVersion && c.wantsAbsent()
	}
	return (c.Version == nil || *c.Version == version) && (c.Token == nil || *c.Token == token)
}

func (g *group) mismatch(s *state, o *operation) refusal {
	failed := o.Conditions[o.Failed.Condition]
	if failed.holdsFor(o.Failed.Version, o.Failed.Token) {
		return "the condition holds for what the answer reports"
	}
	if o.repeated != nil && o.repeated.isStored() && o.repeated.rank < s.stored {
		return "its request id has taken effect, so it must get that answer"
	}
	if o.Failed.Version == noVersion {
		return s.seeAbsent(g.index[failed.Key])
	}
	return s.seePresent(g.index[failed.Key], &o.Failed.Version, &o.Failed.Token)
}

func (g *group) checkConditions(s *state, o *operation) refusal {
	// Expiries first, since all conditions hold at one moment.
	for _, wantsAbsent := range []bool{true, false} {
		for _, c := range o.Conditions {
			var why refusal
			if wantsAbsent && c.wantsAbsent() {
				why = s.seeAbsent(g.index[c.Key])
			} else if !wantsAbsent && !c.wantsAbsent() {
				why = s.seePresent(g.index[c.Key], c.Version, c.Token)
			}
			if why != "" {
				return "a condition doesn't hold: " + why
			}
		}
	}
	return ""
}

func (g *group) write(s *state, o *operation) refusal {
	if why := g.checkConditions(s, o); why != "" {
		return why
	}
	above, below := int64(noVersion), int64(math.MaxInt64)
	if s.stored > 0 {
		last := g.stored[s.stored-1].Results
		above = last[len(last)-1].Version
	}
	if s.stored < len(g.stored) {
		below = g.stored[s.stored].Results[0].Version
	}
	hasEffect := o.isStored()
	for i, c := range o.Changes {
		old := s.cells[g.index[c.Key]]
		next := cell{}
		if c.Value != nil {
			next = cell{exists: true, value: *c.Value, expiresFrom: never, version: unreported, above: above, below: below}
			if c.TTLMs > 0 {
				next.expiresFrom = o.Call + c.TTLMs*nsPerMs
			}
			if old.exists && old.version > above {
				next.above = old.version
			}
		}
		if o.isStored() {
			got := o.Results[i]
			if got.Version <= above {
				return "versions must rise"
			}
			if got.Token != o.tokenOf(c, got.Version) {
				return "the answer has the wrong token"
			}
			above = got.Version
			if next.exists {
				next.version, next.token, next.above, next.below = got.Version, got.Token, 0, 0
			}
		} else if next.exists || old.exists {
			hasEffect = true
			next.token, next.unusedWrite, next.existed = o.tokenOf(c, unreported), o, old.exists
		}
		if why := s.replace(g.index[c.Key], next); why != "" {
			return why
		}
	}
	if !hasEffect {
		return "an unknown write would have no effect"
	}
	if o.isStored() {
		s.stored++
	}
	return ""
}
