// A replicated map that is meant to be linearizable. Usage: server ID SNAPSHOT_EVERY HOST...
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log"
	"math/rand"
	"net/http"
	"os"
	"strconv"
	"time"
)

const clientPort, peerPort = ":4100", ":4200"

var (
	errRefused = errors.New("the request has had no effect")
	errUnknown = errors.New("the outcome is unknown")
	client     = http.Client{Timeout: 500 * time.Millisecond}
)

func call(host, route string, request Message) (Reply, error) {
	body, _ := json.Marshal(request)
	response, err := client.Post("http://"+host+peerPort+"/"+route, "application/json", bytes.NewReader(body))
	if err != nil {
		return Reply{}, err
	}
	defer response.Body.Close()
	var reply Reply
	if body, err = io.ReadAll(response.Body); err == nil {
		err = json.Unmarshal(body, &reply)
	}
	return reply, err
}

// route serves a function that takes and returns JSON.
func route[Request any](routes *http.ServeMux, path string, respond func(Request) (any, error)) {
	routes.HandleFunc(path, func(response http.ResponseWriter, raw *http.Request) {
		var request Request
		if raw.Method == http.MethodPost && json.NewDecoder(raw.Body).Decode(&request) != nil {
			http.Error(response, "the body is no JSON", http.StatusBadRequest)
			return
		}
		switch body, err := respond(request); err {
		case nil:
			response.Header().Set("Content-Type", "application/json")
			json.NewEncoder(response).Encode(body)
		case errRefused:
			http.Error(response, err.Error(), http.StatusServiceUnavailable)
		default:
			http.Error(response, err.Error(), http.StatusGatewayTimeout)
		}
	})
}

func main() {
	n := &Node{}
	n.id, _ = strconv.Atoi(os.Args[1])
	n.snapshotEvery, _ = strconv.Atoi(os.Args[2])
	hosts := os.Args[3:]
	for i, host := range hosts {
		if i+1 != n.id {
			n.peers = append(n.peers, &Peer{host: host, wake: make(chan struct{}, 1)})
		}
	}
	rand.Seed(time.Now().UnixNano() + int64(n.id))
	n.start()

	type none struct{}
	peers, clients := http.NewServeMux(), http.NewServeMux()
	route(peers, "/vote", func(request Message) (any, error) { return n.onVote(request), nil })
	route(peers, "/append", func(request Message) (any, error) { return n.onAppend(request), nil })
	route(clients, "/read", func(request Entry) (any, error) { return n.read(request.Key) })
	route(clients, "/write", func(request Entry) (any, error) { return nil, n.write(request.Key, request.Value) })
	route(clients, "/state", func(none) (any, error) { return n.table.copy(), nil })
	route(clients, "/snapshot", func(none) (any, error) { n.takeSnapshot(); return nil, nil })
	route(clients, "/leads", func(none) (leads any, _ error) { n.locked(func() { leads = n.leads }); return })
	go func() { log.Fatal(http.ListenAndServe(hosts[n.id-1]+peerPort, peers)) }()
	log.Fatal(http.ListenAndServe(hosts[n.id-1]+clientPort, clients))
}
