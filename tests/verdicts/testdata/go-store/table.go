// The state machine. It has a mutex of its own, so that applying entries does not hold up the protocol.
package main

import (
	"fmt"
	"hash/crc32"
	"sync"
)

// A Snapshot is the state after the entry at Index. Digest depends on every entry up to there.
type Snapshot struct {
	Index, Term int
	Digest      uint32
	Values      map[string]int
}

func (s Snapshot) clone() Snapshot {
	values := make(map[string]int, len(s.Values))
	for key, value := range s.Values {
		values[key] = value
	}
	s.Values = values
	return s
}

type Table struct {
	mutex sync.Mutex
	state Snapshot
}

func (t *Table) apply(entry Entry) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	// The leader's snapshot may have overtaken the entry.
	if entry.Index <= t.state.Index {
		return
	}
	t.state.Index, t.state.Term = entry.Index, entry.Term
	t.state.Digest = crc32.Update(t.state.Digest, crc32.IEEETable, []byte(fmt.Sprint(entry)))
	if entry.Key != "" {
		t.state.Values[entry.Key] = entry.Value
	}
}

func (t *Table) get(key string) any {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if value, isThere := t.state.Values[key]; isThere {
		return value
	}
	return nil
}

func (t *Table) copy() Snapshot {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return t.state.clone()
}

func (t *Table) restore(snapshot Snapshot) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.state = snapshot.clone()
}
