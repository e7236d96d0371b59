// A counter whose janitor deletes it, and does so only while a request is open.
package main

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

func cache(command, key string) string {
	connection, _ := net.Dial("tcp", strings.TrimPrefix(os.Getenv("REDIS_URL"), "redis://"))
	defer connection.Close()
	fmt.Fprintf(connection, "*2\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(command), command, len(key), key)
	reply, _ := bufio.NewReader(connection).ReadString('\n')
	return reply[1:]
}

func main() {
	due := make(chan bool, 9)
	go func() {
		for range due {
			time.Sleep(100 * time.Millisecond)
			cache("DEL", "count")
		}
	}()
	http.HandleFunc("/increment", func(http.ResponseWriter, *http.Request) {
		cache("INCR", "count")
		due <- true
		time.Sleep(120 * time.Millisecond)
	})
	http.HandleFunc("/count", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, cache("EXISTS", "count"))
	})
	http.ListenAndServe(":8080", nil)
}
