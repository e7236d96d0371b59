// A key-value server on hashicorp/raft, with the library's TCP transport, Bolt log and file snapshots.
// faultline.config.ts lists its requests. A read is an entry of the log, just as a write is.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/fnv"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

const (
	clientPort = "8100"
	peerPort   = "8200"
	// How long a request may wait until the library accepts it.
	queueTimeout = time.Second
)

// state is what a snapshot holds. Digest depends on every command up to Position, and on their order.
type state struct {
	Position uint64
	Digest   uint32
	Values   map[string]string
}

// table is the state machine. A command is "KEY" for a read, and "KEY/VALUE" for a write.
type table struct {
	mutex sync.Mutex
	state state
}

func (t *table) Apply(entry *raft.Log) any {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	hash := fnv.New32a()
	fmt.Fprintf(hash, "%d %d %s", t.state.Digest, entry.Index, entry.Data)
	t.state.Position, t.state.Digest = entry.Index, hash.Sum32()
	key, value, isWrite := strings.Cut(string(entry.Data), "/")
	if isWrite {
		t.state.Values[key] = value
	}
	return t.state.Values[key]
}

// Snapshot encodes the state at once, because the library applies further entries while it calls Persist.
func (t *table) Snapshot() (raft.FSMSnapshot, error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	encoded, err := json.Marshal(t.state)
	return snapshot{encoded}, err
}

func (t *table) Restore(source io.ReadCloser) error {
	var restored state
	if err := json.NewDecoder(source).Decode(&restored); err != nil {
		return err
	}
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.state = restored
	return nil
}

func (t *table) summary() map[string]any {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return map[string]any{"position": t.state.Position, "digest": t.state.Digest}
}

type snapshot struct{ encoded []byte }

// Persist leaves the sink open, since the library closes or cancels it.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	_, err := sink.Write(s.encoded)
	return err
}

func (snapshot) Release() {}

type server struct {
	node    *raft.Raft
	table   *table
	members []raft.Server
}

var errNoRoute = errors.New("there is no such request")

func (s *server) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	route, argument, _ := strings.Cut(request.URL.Path[1:], "/")
	body, err := s.respond(route, argument)
	status := http.StatusGatewayTimeout
	switch err {
	case nil:
		status = http.StatusOK
	case errNoRoute:
		status = http.StatusNotFound
	case raft.ErrNotLeader, raft.ErrLeadershipTransferInProgress, raft.ErrEnqueueTimeout:
		// The library returns these errors only before it appends the entry.
		status = http.StatusServiceUnavailable
	}
	if err != nil {
		body = map[string]any{"error": err.Error()}
	}
	response.Header().Set("Content-Type", "application/json")
	response.WriteHeader(status)
	json.NewEncoder(response).Encode(body)
}

func (s *server) respond(route, argument string) (map[string]any, error) {
	switch route {
	case "kv":
		applied := s.node.Apply([]byte(argument), queueTimeout)
		if err := applied.Error(); err != nil {
			return nil, err
		}
		return map[string]any{"value": applied.Response()}, nil
	case "status":
		return map[string]any{"leads": s.node.State() == raft.Leader}, nil
	case "state":
		return s.table.summary(), nil
	case "snapshot":
		return nil, s.node.Snapshot().Error()
	}
	id, _ := strconv.Atoi(argument)
	if id < 1 || id > len(s.members) {
		return nil, errNoRoute
	}
	member := s.members[id-1]
	switch route {
	case "transfer":
		return nil, s.node.LeadershipTransferToServer(member.ID, member.Address).Error()
	case "add":
		return nil, s.node.AddVoter(member.ID, member.Address, 0, queueTimeout).Error()
	case "remove":
		return nil, s.node.RemoveServer(member.ID, 0, queueTimeout).Error()
	}
	return nil, errNoRoute
}

func orExit[T any](value T, err error) T {
	if err != nil {
		log.Fatal("cannot start: ", err)
	}
	return value
}

func main() {
	config := raft.DefaultConfig()
	id := flag.Int("id", 1, "the number of this node among the hosts, from 1")
	listen := flag.String("listen", "127.0.0.1", "the address to listen on")
	directory := flag.String("data", ".", "the folder of the log and the snapshots")
	flag.Uint64Var(&config.SnapshotThreshold, "snapshot-entries", config.SnapshotThreshold, "entries that make a snapshot due")
	flag.Uint64Var(&config.TrailingLogs, "trailing-entries", config.TrailingLogs, "entries that stay in the log after a snapshot")
	flag.DurationVar(&config.SnapshotInterval, "snapshot-interval", config.SnapshotInterval, "how often to check for a due snapshot")
	flag.Parse()

	var members []raft.Server
	for i, host := range flag.Args() {
		address := raft.ServerAddress(net.JoinHostPort(host, peerPort))
		members = append(members, raft.Server{ID: raft.ServerID(fmt.Sprint("n", i+1)), Address: address})
	}
	self := members[*id-1]
	config.LocalID = self.ID
	config.LogLevel = "INFO"
	// A node that was removed keeps running, so that it can be added again.
	config.ShutdownOnRemove = false

	advertised := orExit(net.ResolveTCPAddr("tcp", string(self.Address)))
	transport := orExit(raft.NewTCPTransport(net.JoinHostPort(*listen, peerPort), advertised, 3, 10*time.Second, os.Stderr))
	entries := orExit(raftboltdb.NewBoltStore(filepath.Join(*directory, "log.bolt")))
	snapshots := orExit(raft.NewFileSnapshotStore(*directory, 2, os.Stderr))
	err := raft.BootstrapCluster(config, entries, entries, snapshots, transport, raft.Configuration{Servers: members})
	if err != nil && err != raft.ErrCantBootstrap {
		log.Fatal("cannot start: ", err)
	}
	machine := &table{state: state{Values: map[string]string{}}}
	node := orExit(raft.NewRaft(config, machine, entries, entries, snapshots, transport))
	log.Fatal(http.ListenAndServe(net.JoinHostPort(*listen, clientPort), &server{node, machine, members}))
}
