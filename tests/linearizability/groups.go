package main

// Splits a history into groups of keys that no write connects. Each is searched by itself.

import "sort"

type group struct {
	keys       []string
	index      map[string]int // of keys
	operations []*operation
	stored     []*operation // the writes that are known to be stored, by version
}

func (o *operation) writtenOrTestedKeys() []string {
	var keys []string
	for _, c := range o.Changes {
		keys = append(keys, c.Key)
	}
	for _, c := range o.Conditions {
		keys = append(keys, c.Key)
	}
	return keys
}

func splitIntoGroups(history []*operation) []*group {
	parent := map[string]string{}
	var root func(key string) string
	root = func(key string) string {
		above, isBelow := parent[key]
		if !isBelow {
			return key
		}
		parent[key] = root(above)
		return parent[key]
	}
	for _, o := range history {
		keys := o.writtenOrTestedKeys()
		for _, key := range keys {
			if a, b := root(key), root(keys[0]); a != b {
				parent[a] = b
			}
		}
	}
	var groups []*group
	byRoot := map[string]*group{}
	groupOf := func(key string) *group {
		g := byRoot[root(key)]
		if g == nil {
			g = &group{index: map[string]int{}}
			byRoot[root(key)] = g
			groups = append(groups, g)
		}
		if _, isKnown := g.index[key]; !isKnown {
			g.index[key] = len(g.keys)
			g.keys = append(g.keys, key)
		}
		return g
	}
	for _, o := range history {
		for i, key := range o.writtenOrTestedKeys() {
			if g := groupOf(key); i == 0 {
				g.operations = append(g.operations, o)
			}
		}
		parts := map[*group]*operation{}
		for _, e := range o.Entries {
			g := groupOf(e.Key)
			if parts[g] == nil {
				part := *o
				part.Entries = nil
				parts[g] = &part
				g.operations = append(g.operations, &part)
			}
			parts[g].Entries = append(parts[g].Entries, e)
		}
	}
	for _, g := range groups {
		g.rankStoredWrites()
	}
	return groups
}

func (g *group) rankStoredWrites() {
	for _, o := range g.operations {
		if o.isStored() {
			g.stored = append(g.stored, o)
		}
	}
	sort.SliceStable(g.stored, func(a, b int) bool {
		return g.stored[a].Results[0].Version < g.stored[b].Results[0].Version
	})
	for rank, o := range g.stored {
		o.rank = rank
	}
}
