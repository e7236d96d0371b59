// What it costs to check a history with Porcupine, told as bench/shared/fresh-check.ts tells it of our checker.
//
//	porcupine JOURNAL reg|kv [once]
//
// With "once", it only reads and checks, so that the whole process can be timed.
package main

import (
	"encoding/json"
	"fmt"
	"hash/maphash"
	"log"
	"math"
	"os"
	"regexp"
	"runtime"
	"syscall"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	// What is not decided by then is exponential, and would fill the memory of the machine.
	// In CPU-seconds, so that a busy machine does not shorten the search.
	patience = 20
	rest     = 100 * time.Millisecond
	// In CPU-seconds.
	repeated = 0.2
)

type event struct {
	Index   int64
	Process int
	Type    string
	F       string
	Key     string
	Value   interface{}
}

type call struct {
	f   string
	key string
	// What a cas expects to be there.
	from interface{}
	// What is written or appended.
	value interface{}
}

var (
	seed     = maphash.MakeSeed()
	initial  = map[string]interface{}{"reg": nil, "kv": ""}
	validity = map[porcupine.CheckResult]string{
		porcupine.Ok: "valid", porcupine.Illegal: "invalid", porcupine.Unknown: "unknown",
	}
)

// States are the numbers and strings of the journal, so that only an append has to make a new one.
func modelOf(kind string) porcupine.Model {
	return porcupine.Model{
		Partition: byKey,
		Init:      func() interface{} { return initial[kind] },
		Step:      step,
		Hash:      hash,
	}
}

func byKey(history []porcupine.Operation) [][]porcupine.Operation {
	numbers := map[string]int{}
	var parts [][]porcupine.Operation
	for _, operation := range history {
		key := operation.Input.(call).key
		number, known := numbers[key]
		if !known {
			number = len(parts)
			numbers[key] = number
			parts = append(parts, nil)
		}
		parts[number] = append(parts[number], operation)
	}
	return parts
}

func step(state, input, output interface{}) (bool, interface{}) {
	call := input.(call)
	switch call.f {
	case "read", "get":
		return state == output, state
	case "append":
		return true, state.(string) + call.value.(string)
	case "cas":
		swaps := state == call.from
		// Without an output, nobody knows whether it did.
		if output != nil && output != swaps {
			return false, state
		}
		if !swaps {
			return true, state
		}
	}
	return true, call.value
}

func hash(state interface{}) uint64 {
	switch state := state.(type) {
	case float64:
		return math.Float64bits(state)
	case string:
		return maphash.String(seed, state)
	}
	return 0
}

func main() {
	history := read(os.Args[1])
	model := modelOf(os.Args[2])
	if len(os.Args) > 3 {
		fmt.Println(porcupine.CheckOperations(model, history))
		return
	}
	// What reading has left behind is not what the check needs.
	runtime.GC()
	time.Sleep(rest)

	before := cpuSeconds()
	result := checkUntil(before+patience, model, history)
	first := cpuSeconds() - before
	megabytes := peak()
	later := first
	if result != porcupine.Unknown {
		later = onAverage(func() { porcupine.CheckOperations(model, history) })
	}
	fmt.Printf(`{"first":%f,"later":%f,"megabytes":%f,"validity":%q}`, first, later, megabytes, validity[result])
}

// Gives up once the process has used `limit` CPU-seconds. The search then ends with the process.
func checkUntil(limit float64, model porcupine.Model, history []porcupine.Operation) porcupine.CheckResult {
	done := make(chan porcupine.CheckResult, 1)
	go func() { done <- porcupine.CheckOperationsTimeout(model, history, 0) }()
	for cpuSeconds() < limit {
		select {
		case result := <-done:
			return result
		case <-time.After(rest):
		}
	}
	return porcupine.Unknown
}

func read(path string) []porcupine.Operation {
	file, err := os.Open(path)
	if err != nil {
		log.Fatal(err)
	}
	var history []porcupine.Operation
	// By process: the place of its last operation.
	last := map[int]int{}
	for journal := json.NewDecoder(file); journal.More(); {
		var read event
		if err := journal.Decode(&read); err != nil {
			log.Fatal(err)
		}
		switch read.Type {
		case "invoke":
			last[read.Process] = len(history)
			history = append(history, porcupine.Operation{
				Input: called(read), Call: read.Index, Return: math.MaxInt64,
			})
		case "fail":
			// It did nothing and says nothing, like a read without a result.
			history[last[read.Process]].Input = call{f: "read"}
		case "ok":
			operation := &history[last[read.Process]]
			operation.Output = read.Value
			operation.Return = read.Index
		}
	}
	return telling(history)
}

func called(read event) call {
	if read.F == "cas" {
		pair := read.Value.([]interface{})
		return call{f: read.F, key: read.Key, from: pair[0], value: pair[1]}
	}
	return call{f: read.F, key: read.Key, value: read.Value}
}

// Without the reads that nobody saw the answer of: they would only keep the search busy.
func telling(history []porcupine.Operation) []porcupine.Operation {
	var kept []porcupine.Operation
	for _, operation := range history {
		f := operation.Input.(call).f
		if operation.Return < math.MaxInt64 || f != "read" && f != "get" {
			kept = append(kept, operation)
		}
	}
	return kept
}

func onAverage(check func()) float64 {
	before := cpuSeconds()
	spent, checks := 0.0, 0.0
	for ; spent < repeated; checks++ {
		check()
		spent = cpuSeconds() - before
	}
	return spent / checks
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}

var highWaterMark = regexp.MustCompile(`VmHWM:\s*(\d+) kB`)

func peak() float64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		log.Fatal(err)
	}
	var kilobytes float64
	fmt.Sscan(string(highWaterMark.FindSubmatch(status)[1]), &kilobytes)
	return kilobytes / 1024
}
