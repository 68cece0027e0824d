package catamaran

import (
	"context"
	"log/slog"
	"time"
)

// This file has how a member leaves its group while its caller hangs, and how it comes back. See
// ConsumerOptions.PollIntervalMax.
//
// The time is counted in steps, like a broker's silence. So no record costs a look at the clock, and a pause of the whole
// process is only one step.

// Values of ConsumerOptions.PollIntervalMax.
const (
	DefaultPollIntervalMax               = 5 * time.Minute
	NoPollIntervalMax      time.Duration = -1 // A consumer whose application hangs keeps its partitions.
)

const (
	pollIntervalMin   = time.Second
	pollIntervalLimit = 24 * time.Hour
	pollSteps         = 20
)

// presence says whether the member wants to be in its group. Unless it's `present`, the member commits, leaves, and gives
// its caller no records.
type presence int

const (
	present   presence = iota
	absent             // The caller hasn't asked for records in time.
	returning          // The caller has asked again, and knows that its partitions are lost.
)

// watchCaller counts the steps until ctx is done.
func (m *member) watchCaller(ctx context.Context) {
	for m.options.PollIntervalMax > 0 && sleep(ctx, m.options.PollIntervalMax/pollSteps) {
		m.countStep()
	}
}

func (m *member) countStep() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.isWaitedFor || m.presence == absent || m.failure != nil {
		return
	}
	if m.steps++; m.steps <= pollSteps { // The first one was only a part of a step.
		return
	}
	slog.Warn("catamaran: the application hasn't asked for records in time, so the consumer leaves its group until it does",
		"group", m.options.Group, "poll_interval_max", m.options.PollIntervalMax)
	m.presence = absent
	for _, c := range m.told {
		c.lost = true
	}
	m.stream.discard()
	m.commit()
}

// uncounted runs a wait of the library, whose time isn't the caller's.
func (m *member) uncounted(wait func()) {
	set := func(isWaitedFor bool) {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.isWaitedFor, m.steps = isWaitedFor, 0
	}
	set(true)
	defer set(false)
	wait()
}

// awaitChange waits until there might be something to take, or ctx is done.
func (m *member) awaitChange(ctx context.Context) {
	m.uncounted(func() {
		select {
		case <-m.changed:
		case <-ctx.Done():
		}
	})
}

// noteRequest is called whenever the caller asks for records.
func (m *member) noteRequest() {
	m.steps = 0
	if m.presence == absent && len(m.told) == 0 {
		m.presence = returning
		m.sendable.raise()
	}
}

// endMembership is called after the last stream of an absent member, even if no broker has confirmed that it left.
func (m *member) endMembership() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.claims {
		m.forget(c)
	}
	m.token = nil
	m.committed, m.wanted = m.version, 0
	m.changed.raise()
}

// awaitReturn waits until the member can join again. It returns false if the member is closed, or if ctx is done first.
func (m *member) awaitReturn(ctx context.Context) bool {
	for !m.tryReturn() {
		if m.isClosed() { // Close might have seen the membership, and then waits for the end of the goroutine.
			return false
		}
		select {
		case <-m.sendable:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (m *member) isClosed() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.leaving
}

func (m *member) tryReturn() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.presence != returning {
		return false
	}
	m.presence = present
	return true
}
