// Raft with fixed members, pre-votes, snapshots, and reads that a majority confirms. One goroutine holds elections, one
// replicates to each peer, one applies entries and one takes snapshots. Each request has a goroutine too.
package main

import (
	"fmt"
	"log"
	"math/rand"
	"os"
	"sync"
	"time"
)

const (
	heartbeat       = 200 * time.Millisecond
	electionTimeout = 800 * time.Millisecond
	requestTimeout  = 2 * time.Second
	slowApply       = 100 * time.Millisecond
	mostEntries     = 100
)

// A Message is a request between nodes. Index and IndexTerm name a candidate's last entry, or the entry before Entries.
type Message struct {
	From, Term       int
	Index, IndexTerm int
	IsPreVote        bool      `json:",omitempty"`
	Commit           int       `json:",omitempty"`
	Entries          []Entry   `json:",omitempty"`
	Snapshot         *Snapshot `json:",omitempty"`
}

// The Index of a follower's Reply is the last entry that is known to match the leader's.
type Reply struct {
	Term, Index int
	Success     bool
}

type Peer struct {
	host string
	wake chan struct{}
	// What the leader knows: where to go on, the last entry that matches, and the last round that was confirmed.
	next, match, round int
}

type Node struct {
	id, snapshotEvery int
	peers             []*Peer
	table             Table
	snapshotDue       chan struct{}
	// Lets the node write one snapshot of its own at a time.
	snapshotting sync.Mutex

	// Guards all that follows, and the progress of the peers.
	mutex           sync.Mutex
	changed         *sync.Cond
	disk            *Storage
	leads           bool
	commit, applied int
	// Each read begins a round. A reply to a message of that round or a later one confirms the read.
	round               int
	heardAt, campaignAt time.Time
}

func (n *Node) start() {
	n.changed = sync.NewCond(&n.mutex)
	n.snapshotDue = make(chan struct{}, 1)
	n.disk = openStorage()
	n.restore()
	n.postponeCampaign()
	go n.holdElections()
	go n.applyEntries()
	go n.takeDueSnapshots()
	for _, peer := range n.peers {
		go n.replicate(peer)
	}
}

func signal(channel chan struct{}) {
	select {
	case channel <- struct{}{}:
	default:
	}
}

func (n *Node) locked(act func()) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	act()
}

func (n *Node) isMajority(agrees func(*Peer) bool) bool {
	count := 1
	for _, peer := range n.peers {
		if agrees(peer) {
			count++
		}
	}
	return 2*count > len(n.peers)+1
}

func (n *Node) observe(term int) {
	if term > n.disk.term {
		n.disk.save(term, 0)
		n.leads = false
		n.postponeCampaign()
		n.changed.Broadcast()
	}
}

// Elections

func (n *Node) postponeCampaign() {
	n.campaignAt = time.Now().Add(electionTimeout + time.Duration(rand.Int63n(int64(electionTimeout/2))))
}

func (n *Node) hasLeader() bool { return n.leads || time.Since(n.heardAt) < electionTimeout*3/4 }

func (n *Node) holdElections() {
	for {
		var wait time.Duration
		n.locked(func() {
			if n.leads {
				n.postponeCampaign()
			}
			wait = time.Until(n.campaignAt)
		})
		if wait > 0 {
			time.Sleep(wait)
		} else {
			n.campaign()
		}
	}
}

func (n *Node) campaign() {
	var term int
	n.locked(func() {
		n.postponeCampaign()
		term = n.disk.term + 1
	})
	stands := n.poll(term, true)
	n.locked(func() {
		if stands = stands && n.disk.term < term && !n.hasLeader(); stands {
			n.disk.save(term, n.id)
		}
	})
	if !stands || !n.poll(term, false) {
		return
	}
	// For the operator, who can see in this file when the node last won.
	os.WriteFile("last-election", []byte(fmt.Sprintln(term)), 0o644)
	n.locked(func() {
		if n.disk.term == term {
			n.lead()
		}
	})
}

// poll returns whether a majority gives its vote.
func (n *Node) poll(term int, isPreVote bool) bool {
	request := Message{From: n.id, Term: term, IsPreVote: isPreVote}
	n.locked(func() { request.Index, request.IndexTerm = n.disk.lastIndex(), n.disk.termAt(n.disk.lastIndex()) })
	voters := make(chan *Peer, len(n.peers))
	for _, peer := range n.peers {
		go func(peer *Peer) {
			reply, _ := call(peer.host, "vote", request)
			n.locked(func() { n.observe(reply.Term) })
			if !reply.Success {
				peer = nil
			}
			voters <- peer
		}(peer)
	}
	votes := map[*Peer]bool{}
	for pending := len(n.peers); !n.isMajority(func(peer *Peer) bool { return votes[peer] }); pending-- {
		if pending == 0 {
			return false
		}
		votes[<-voters] = true
	}
	return true
}

func (n *Node) onVote(request Message) Reply {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	lastTerm := n.disk.termAt(n.disk.lastIndex())
	isUpToDate := request.IndexTerm > lastTerm || request.IndexTerm == lastTerm && request.Index >= n.disk.lastIndex()
	if request.IsPreVote {
		return Reply{Term: n.disk.term, Success: isUpToDate && request.Term > n.disk.term && !n.hasLeader()}
	}
	n.observe(request.Term)
	grants := isUpToDate && request.Term == n.disk.term && (n.disk.vote == 0 || n.disk.vote == request.From)
	if grants {
		n.disk.save(request.Term, request.From)
		n.postponeCampaign()
	}
	return Reply{Term: n.disk.term, Success: grants}
}

// The leader

func (n *Node) lead() {
	log.Printf("n%d is the leader of term %d", n.id, n.disk.term)
	n.leads = true
	for _, peer := range n.peers {
		peer.next, peer.match, peer.round = n.disk.lastIndex()+1, 0, 0
	}
	n.propose("", 0)
}

func (n *Node) propose(key string, value int) int {
	index := n.disk.lastIndex() + 1
	n.disk.save(n.disk.term, n.disk.vote, Entry{index, n.disk.term, key, value})
	n.wakePeers()
	n.advance()
	return index
}

func (n *Node) wakePeers() {
	for _, peer := range n.peers {
		signal(peer.wake)
	}
}

func (n *Node) advance() {
	for index := n.disk.lastIndex(); index > n.commit && n.disk.termAt(index) == n.disk.term; index-- {
		if n.isMajority(func(peer *Peer) bool { return peer.match >= index }) {
			n.commit = index
		}
	}
	n.changed.Broadcast()
}

// await returns whether the condition came true in time, and within the present term.
func (n *Node) await(condition func() bool) bool {
	term, isLate := n.disk.term, false
	timer := time.AfterFunc(requestTimeout, func() {
		n.locked(func() { isLate = true })
		n.changed.Broadcast()
	})
	defer timer.Stop()
	for n.disk.term == term && !isLate {
		if condition() {
			return true
		}
		n.changed.Wait()
	}
	return false
}

// write succeeds once its entry is committed. The entry may be applied later.
func (n *Node) write(key string, value int) error {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if !n.leads {
		return errRefused
	}
	index := n.propose(key, value)
	if !n.await(func() bool { return n.commit >= index }) {
		return errUnknown
	}
	return nil
}

func (n *Node) read(key string) (any, error) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if !n.leads || !n.await(func() bool { return n.disk.termAt(n.commit) == n.disk.term }) {
		return nil, errRefused
	}
	n.round++
	round, index := n.round, n.commit
	n.wakePeers()
	hasConfirmed := func(peer *Peer) bool { return peer.round >= round }
	if !n.await(func() bool { return n.applied >= index && n.isMajority(hasConfirmed) }) {
		return nil, errRefused
	}
	return n.table.get(key), nil
}

func (n *Node) replicate(peer *Peer) {
	for {
		n.mutex.Lock()
		if !n.leads {
			n.mutex.Unlock()
			<-peer.wake
			continue
		}
		request, round := n.messageFor(peer), n.round
		n.mutex.Unlock()
		reply, err := call(peer.host, "append", request)
		n.locked(func() {
			n.observe(reply.Term)
			if err != nil || n.disk.term != request.Term {
				return
			}
			peer.round, peer.next = round, reply.Index+1
			if reply.Success && reply.Index > peer.match {
				peer.match = reply.Index
			}
			if peer.next <= n.disk.lastIndex() && reply.Index != request.Index {
				signal(peer.wake)
			}
			n.advance()
		})
		select {
		case <-peer.wake:
		case <-time.After(heartbeat):
		}
	}
}

func (n *Node) messageFor(peer *Peer) Message {
	request := Message{From: n.id, Term: n.disk.term, Commit: n.commit, Index: peer.next - 1}
	if snapshot := n.disk.snapshot; request.Index < snapshot.Index {
		request.Snapshot, request.Index = &snapshot, snapshot.Index
	}
	request.IndexTerm = n.disk.termAt(request.Index)
	request.Entries = n.disk.entries(request.Index, smaller(n.disk.lastIndex(), request.Index+mostEntries))
	return request
}

func smaller(a, b int) int {
	if a < b {
		return a
	}
	return b
}

// Followers

func (n *Node) onAppend(request Message) Reply {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.observe(request.Term)
	refusal := Reply{Term: n.disk.term, Index: n.commit}
	if request.Term < n.disk.term || n.leads {
		return refusal
	}
	n.heardAt = time.Now()
	n.postponeCampaign()
	if request.Snapshot != nil && request.Index > n.commit {
		n.install(*request.Snapshot)
	}
	lacks := func(index, term int) bool { return index > n.disk.snapshot.Index && n.disk.termAt(index) != term }
	if lacks(request.Index, request.IndexTerm) {
		return refusal
	}
	for i, entry := range request.Entries {
		if lacks(entry.Index, entry.Term) {
			n.disk.save(n.disk.term, n.disk.vote, request.Entries[i:]...)
			break
		}
	}
	match := request.Index + len(request.Entries)
	if commit := smaller(request.Commit, match); commit > n.commit {
		n.commit = commit
		n.changed.Broadcast()
	}
	return Reply{Term: n.disk.term, Index: match, Success: true}
}

func (n *Node) install(snapshot Snapshot) {
	file := create("snapshot.received")
	defer file.Close()
	writeSynced(file, snapshot)
	n.disk.adopt(file, snapshot)
	n.restore()
	log.Printf("installed the leader's snapshot at %d", snapshot.Index)
}

// The state

func (n *Node) restore() {
	n.table.restore(n.disk.snapshot)
	n.commit, n.applied = n.disk.snapshot.Index, n.disk.snapshot.Index
}

func (n *Node) applyEntries() {
	for {
		n.mutex.Lock()
		for n.applied >= n.commit {
			n.changed.Wait()
		}
		batch, last := n.disk.entries(n.applied, n.commit), n.commit
		n.mutex.Unlock()
		began := time.Now()
		for _, entry := range batch {
			n.table.apply(entry)
		}
		if took := time.Since(began); took > slowApply {
			log.Printf("applying %d entries took %v", len(batch), took)
		}
		n.locked(func() {
			if last > n.applied {
				n.applied = last
			}
			if n.isSnapshotDue() {
				signal(n.snapshotDue)
			}
			n.changed.Broadcast()
		})
	}
}

func (n *Node) isSnapshotDue() bool { return n.applied-n.disk.snapshot.Index >= n.snapshotEvery }

func (n *Node) takeDueSnapshots() {
	for range n.snapshotDue {
		var isStillDue bool
		n.locked(func() { isStillDue = n.isSnapshotDue() })
		if isStillDue {
			n.takeSnapshot()
		}
	}
}

// takeSnapshot writes its file without the node's mutex, so that the node keeps serving.
func (n *Node) takeSnapshot() {
	n.snapshotting.Lock()
	defer n.snapshotting.Unlock()
	file := create("snapshot.own")
	defer file.Close()
	snapshot := n.table.copy()
	writeSynced(file, snapshot)
	n.locked(func() {
		if snapshot.Index > n.disk.snapshot.Index {
			n.disk.adopt(file, snapshot)
			log.Printf("took a snapshot at %d", snapshot.Index)
		}
	})
}
