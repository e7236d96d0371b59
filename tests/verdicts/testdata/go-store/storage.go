// A node's term, vote, log and snapshot. Every change is on disk when its method returns. The node's mutex guards it all.
package main

import (
	"bytes"
	"encoding/json"
	"log"
	"os"
)

// An Entry without a key is the first of a leader's term.
type Entry struct {
	Index, Term int
	Key         string
	Value       int
}

// A record is one line of the journal. Its entries replace the log from their first index on.
type record struct {
	Term, Vote int
	Entries    []Entry
}

type Storage struct {
	term, vote int
	snapshot   Snapshot
	// The entries after the snapshot.
	log     []Entry
	journal *os.File
}

func check(err error) {
	if err != nil {
		log.Fatal("giving up: ", err)
	}
}

func create(name string) *os.File {
	file, err := os.Create(name)
	check(err)
	return file
}

func writeSynced(file *os.File, value any) {
	check(json.NewEncoder(file).Encode(value))
	check(file.Sync())
}

func syncFolder() {
	folder, err := os.Open(".")
	check(err)
	check(folder.Sync())
	folder.Close()
}

func readIfThere(name string) []byte {
	text, err := os.ReadFile(name)
	if !os.IsNotExist(err) {
		check(err)
	}
	return text
}

func openStorage() *Storage {
	s := &Storage{}
	if text := readIfThere("snapshot"); text != nil {
		check(json.Unmarshal(text, &s.snapshot))
	}
	// A crash may have torn the last line.
	for _, line := range bytes.Split(readIfThere("journal"), []byte("\n")) {
		var next record
		if json.Unmarshal(line, &next) != nil {
			break
		}
		s.take(next)
	}
	// A crash may have come before the snapshot's name was durable, or before the journal was compacted.
	syncFolder()
	s.compact()
	return s
}

func (s *Storage) lastIndex() int { return s.snapshot.Index + len(s.log) }

// termAt returns -1 for an entry that the node does not have.
func (s *Storage) termAt(index int) int {
	if index == s.snapshot.Index {
		return s.snapshot.Term
	}
	if index < s.snapshot.Index || index > s.lastIndex() {
		return -1
	}
	return s.log[index-s.snapshot.Index-1].Term
}

// entries returns a copy of the entries after one index, up to another.
func (s *Storage) entries(after, upTo int) []Entry {
	return append([]Entry(nil), s.log[after-s.snapshot.Index:upTo-s.snapshot.Index]...)
}

func (s *Storage) save(term, vote int, entries ...Entry) {
	next := record{term, vote, entries}
	writeSynced(s.journal, next)
	s.take(next)
}

func (s *Storage) take(next record) {
	s.term, s.vote = next.Term, next.Vote
	for len(next.Entries) > 0 && len(s.log) > 0 && s.log[len(s.log)-1].Index >= next.Entries[0].Index {
		s.log = s.log[:len(s.log)-1]
	}
	s.log = append(s.log, next.Entries...)
}

// adopt makes a synced file the node's snapshot, and drops the entries that the snapshot covers.
func (s *Storage) adopt(file *os.File, snapshot Snapshot) {
	check(os.Rename(file.Name(), "snapshot"))
	syncFolder()
	s.snapshot = snapshot
	s.compact()
}

func (s *Storage) compact() {
	var kept []Entry
	for _, entry := range s.log {
		if entry.Index == s.snapshot.Index && entry.Term != s.snapshot.Term {
			break
		}
		if entry.Index > s.snapshot.Index {
			kept = append(kept, entry)
		}
	}
	if len(kept) > 0 && kept[0].Index != s.snapshot.Index+1 {
		log.Panicf("the log begins at %d, but the snapshot ends at %d", kept[0].Index, s.snapshot.Index)
	}
	s.log = kept
	s.journal.Close()
	s.journal = create("journal.tmp")
	writeSynced(s.journal, record{s.term, s.vote, s.log})
	check(os.Rename("journal.tmp", "journal"))
	syncFolder()
}
