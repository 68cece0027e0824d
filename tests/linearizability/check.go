package main

// Gives each group to Porcupine, and explains a violation.

import (
	"errors"
	"fmt"
	"io"
	"sort"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

type verdict string

const (
	linearizable verdict = "linearizable"
	illegal      verdict = "NOT LINEARIZABLE"
	undecided    verdict = "UNDECIDED"
	invalid      verdict = "INVALID"

	operationsShown = 8
)

// check returns the verdict on a history, and an account of it.
func check(from io.Reader, limit time.Duration) (verdict, string) {
	deadline := time.Now().Add(limit)
	history, err := readHistory(from)
	if err == nil {
		history, err = joinAttempts(history)
	}
	if errors.As(err, &violation{}) {
		return illegal, err.Error()
	} else if err != nil {
		return invalid, err.Error()
	}
	settleSeenWrites(history)
	groups := splitIntoGroups(history)
	for _, g := range groups {
		// For Porcupine, 0 is no limit.
		if left := time.Until(deadline); left > 0 {
			switch porcupine.CheckOperationsTimeout(g.model(), g.history(), left) {
			case porcupine.Ok:
				continue
			case porcupine.Illegal:
				return illegal, g.explain(limit)
			}
		}
		return undecided, fmt.Sprintf("no result within %v for the %d operations on the keys %q", limit, len(g.operations), g.keys)
	}
	return linearizable, fmt.Sprintf("%d operations, %d groups of keys", len(history), len(groups))
}

func (g *group) model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return g.initialState() },
		Step: func(before, input, _ any) (bool, any) {
			after, why := g.step(before.(*state), input.(*operation))
			return why == "", after
		},
		Equal: func(a, b any) bool { return a.(*state).equals(b.(*state)) },
	}
}

func (g *group) history() []porcupine.Operation {
	history := []porcupine.Operation{{Input: (*operation)(nil), Call: never - 1, Return: never - 1}}
	for _, o := range g.operations {
		history = append(history, porcupine.Operation{Input: o, Call: o.Call, Return: o.Return})
	}
	return history
}

// longestOrder returns the legal order that explains the most answers, with the fewest writes.
func (g *group) longestOrder(limit time.Duration) []*operation {
	_, info := porcupine.CheckOperationsVerbose(g.model(), g.history(), limit)
	var longest []*operation
	most := 0
	for _, order := range info.PartialLinearizationsOperations()[0] {
		var operations []*operation
		answers := 0
		for _, each := range order {
			if o := each.Input.(*operation); o != nil {
				operations = append(operations, o)
				if !o.isUnknown() {
					answers++
				}
			}
		}
		for len(operations) > 0 && operations[len(operations)-1].isUnknown() {
			operations = operations[:len(operations)-1]
		}
		if answers > most || (answers == most && len(operations) < len(longest)) {
			longest, most = operations, answers
		}
	}
	return longest
}

func (g *group) explain(limit time.Duration) string {
	order := g.longestOrder(limit)
	var text strings.Builder
	fmt.Fprintf(&text, "the longest legal order has %d of the %d operations on the keys %q. It ends with:\n",
		len(order), len(g.operations), g.keys)
	s := g.initialState()
	isPlaced := map[*operation]bool{}
	for i, o := range order {
		s, _ = g.step(s, o)
		isPlaced[o] = true
		if i >= len(order)-operationsShown {
			fmt.Fprintln(&text, o)
		}
	}
	fmt.Fprintln(&text, "Then the keys are:")
	for i, c := range s.cells {
		fmt.Fprintf(&text, "  %q: %v\n", g.keys[i], c)
	}
	var left []*operation
	for _, o := range g.operations {
		if !isPlaced[o] && !o.isUnknown() {
			left = append(left, o)
		}
	}
	sort.SliceStable(left, func(a, b int) bool { return left[a].Return < left[b].Return })
	fmt.Fprint(&text, "One of these must be next, and none can:")
	shown := 0
	for _, o := range left {
		if _, why := g.step(s, o); why != "" && o.Call <= left[0].Return && shown < operationsShown {
			fmt.Fprintf(&text, "\n%v\n    %s", o, why)
			shown++
		}
	}
	return text.String()
}

func (c cell) String() string {
	if !c.exists {
		return "absent"
	}
	text := fmt.Sprintf("value %q, version %d, token %d", c.value, c.version, c.token)
	if c.version == unreported {
		text = fmt.Sprintf("value %q, of an unknown write", c.value)
	}
	if c.expiresFrom != never {
		text += fmt.Sprintf(", can expire from %d on", c.expiresFrom)
	}
	return text
}
