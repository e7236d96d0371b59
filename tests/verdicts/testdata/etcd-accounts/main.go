// Mistakes with etcd's watches and leases. The first argument names one.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"sort"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/clientv3"
)

var (
	name, mistake = os.Getenv("NAME"), os.Args[1]
	always        = context.Background()
	etcd          *clientv3.Client
	routes        sync.Map
)

func serve(path string, handle func(ctx context.Context, key string) (any, error)) {
	http.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(always, 2*time.Second)
		defer cancel()
		result, err := handle(ctx, r.URL.RawQuery)
		if err != nil {
			http.Error(w, err.Error(), 503)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(result)
	})
}

func list(ctx context.Context, prefix string) (any, error) {
	got, err := etcd.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	keys := []string{}
	for _, kv := range got.Kvs {
		keys = append(keys, string(kv.Key))
	}
	return keys, nil
}

// followLimits has a watch without a mistake, on the same stream as the other.
func followLimits() {
	for range etcd.Watch(always, "/limits") {
	}
}

func followRoutes() {
	got, err := etcd.Get(always, "/routes/", clientv3.WithPrefix())
	if err != nil {
		log.Fatal(err)
	}
	for _, kv := range got.Kvs {
		routes.Store(string(kv.Key), true)
	}
	ctx, next := always, got.Header.Revision+1
	switch mistake {
	case "gap":
		if name == "api-2" {
			time.Sleep(4 * time.Second)
		}
		next = 0
	case "no-leader":
		ctx = clientv3.WithRequireLeader(always)
	}
	for {
		for changes := range etcd.Watch(ctx, "/routes/", clientv3.WithPrefix(), clientv3.WithRev(next)) {
			if changes.Err() != nil {
				log.Printf("routes: %v", changes.Err())
			}
			for _, event := range changes.Events {
				routes.Store(string(event.Kv.Key), true)
			}
		}
		if mistake != "resumes-now" {
			return
		}
		next = 0
	}
}

// register puts its key only with the first lease.
func register() {
	for isFirst := true; ; isFirst = false {
		lease, err := etcd.Grant(always, 5)
		if err != nil {
			log.Fatal(err)
		}
		if isFirst {
			etcd.Put(always, "/instances/"+name, "up", clientv3.WithLease(lease.ID))
		}
		renewals, _ := etcd.KeepAlive(always, lease.ID)
		for range renewals {
		}
		log.Print("taking a new lease")
	}
}

func main() {
	etcd, _ = clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Getenv("ETCD"), ",")})
	// Each replica does all of this, so that an account must choose.
	go register()
	go followLimits()
	go followRoutes()
	serve("/add", func(ctx context.Context, key string) (any, error) {
		_, err := etcd.Put(ctx, "/routes/"+key, "on")
		return "ok", err
	})
	serve("/list", list)
	serve("/routes", func(context.Context, string) (any, error) {
		keys := []string{}
		routes.Range(func(key, _ any) bool {
			keys = append(keys, key.(string))
			return true
		})
		sort.Strings(keys)
		return keys, nil
	})
	log.Fatal(http.ListenAndServe(os.Getenv("HOST")+":8080", nil))
}
