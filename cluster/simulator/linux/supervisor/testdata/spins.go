// Goroutines that spin until another one runs. It prints how often they have looped, if they count, and when they ended.
package main

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

var rounds int
var steps = map[int]int{1: 1}

//go:noinline
func count(flag *int32) {
	for atomic.LoadInt32(flag) == 0 {
		rounds += steps[rounds%3] + 1
	}
}

func main() {
	var flag int32
	var lock sync.Mutex
	ctx, cancel := context.WithCancel(context.Background())
	closed, full, ended := make(chan int), make(chan int), make(chan int)
	close(closed)
	loops := map[string]func(){
		"select": func() {
			for ; ; rounds++ {
				select {
				case <-ctx.Done():
					return
				case <-closed:
				}
			}
		},
		"receive": func() {
			for ; ; rounds++ {
				select {
				case <-ctx.Done():
					return
				default:
				}
			}
		},
		"send": func() {
			for ; atomic.LoadInt32(&flag) == 0; rounds++ {
				select {
				case full <- 1:
				default:
				}
			}
		},
		"atomic": func() {
			for atomic.LoadInt32(&flag) == 0 {
			}
		},
		"mutex": func() {
			for seen := int32(0); seen == 0; {
				lock.Lock()
				seen = flag
				lock.Unlock()
			}
		},
		"context": func() {
			for ctx.Err() == nil {
			}
		},
		"counter": func() { count(&flag) },
	}
	began := time.Now()
	go func() {
		loops[os.Args[1]]()
		close(ended)
	}()
	time.Sleep(time.Millisecond)
	runtime.GC()
	lock.Lock()
	atomic.StoreInt32(&flag, 1)
	lock.Unlock()
	cancel()
	<-ended
	fmt.Println(rounds, time.Since(began))
}
