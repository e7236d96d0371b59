// A key-value server with a file for each key, and a cache in front of the files.
package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"path"
	"sync"
)

var (
	mu      sync.Mutex
	cache   = map[string][]byte{}
	version int
)

func read(key string) []byte {
	mu.Lock()
	value, isCached := cache[key]
	before := version
	mu.Unlock()
	if isCached {
		return value
	}
	value, err := os.ReadFile(key)
	if err != nil {
		value = []byte("null")
	}
	mu.Lock()
	defer mu.Unlock()
	if version == before {
		cache[key] = value
	}
	return value
}

func write(key string, value []byte) {
	mu.Lock()
	defer mu.Unlock()
	must(os.WriteFile("next", value, 0o644))
	must(os.Rename("next", key))
	version++
	delete(cache, key)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	must(os.Chdir(os.Args[1]))
	must(http.ListenAndServe(":8000", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		key := "key-" + path.Base(r.URL.Path)
		if r.Method == http.MethodGet {
			w.Write(read(key))
		} else if value, err := io.ReadAll(r.Body); err == nil {
			write(key, value)
			w.Write([]byte("{}"))
		}
	})))
}
