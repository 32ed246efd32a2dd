// Command bench runs a closed-loop workload with etcd's Go client and prints the result as JSON.
// Each client waits for a response before sending its next request.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Size limits for bulk-load transactions.
const (
	maxPutsPerFill  = 100
	maxBytesPerFill = 1 << 20
)

var (
	keyCount     = flag.Int("keys", 10_000, "number of keys")
	valueBytes   = flag.Int("value-bytes", 256, "size of a value")
	maxCalls     = flag.Int64("calls", 0, "stop after this many requests; 0: no limit")
	compactEvery = flag.Int64("compact-every", 0, "puts between compactions; 0: none")

	value string
	// filled counts the keys claimed by "fill" or "churn" workers.
	filled atomic.Int64
	// begun counts the requests of all clients.
	begun atomic.Int64
	// events is the watch of the "watch" operation.
	events clientv3.WatchChan
	// errDone stops a client before the deadline.
	errDone = errors.New("all keys are written")
)

type result struct {
	Calls int `json:"calls"`
	// Seconds until the last response.
	Seconds float64 `json:"seconds"`
	P50Ms   float64 `json:"p50Ms"`
	P99Ms   float64 `json:"p99Ms"`
	P999Ms  float64 `json:"p999Ms"`
	MaxMs   float64 `json:"maxMs"`
	// CPUMs is the CPU time of this process, in milliseconds.
	CPUMs float64 `json:"cpuMs"`
}

func main() {
	addresses := flag.String("addresses", "127.0.0.1:2379", "host:port of the servers, with commas")
	operation := flag.String("operation", "put", "get, list, put, watch, txn, increment, fill or churn")
	connections := flag.Int("connections", 1, "connections, in turn to each server")
	clients := flag.Int("clients", 1, "clients, in turn on each connection")
	seconds := flag.Float64("seconds", 2, "duration")
	flag.Parse()
	value = strings.Repeat("v", *valueBytes)

	call, ok := operations[*operation]
	if !ok {
		log.Fatalf("unknown operation %q", *operation)
	}
	connected, err := connect(strings.Split(*addresses, ","), *connections)
	if err != nil {
		log.Fatal(err)
	}
	measured, err := run(connected, *clients, time.Duration(*seconds*float64(time.Second)), call)
	if err != nil {
		log.Fatal(err)
	}
	if err := json.NewEncoder(os.Stdout).Encode(measured); err != nil {
		log.Fatal(err)
	}
}

type operation func(ctx context.Context, client *clientv3.Client, key string) error

var operations = map[string]operation{
	"get": func(ctx context.Context, client *clientv3.Client, key string) error {
		_, err := client.Get(ctx, key)
		return err
	},
	// src/etcd/objects.ts writes 100 namespaces of 500 values each.
	"list": func(ctx context.Context, client *clientv3.Client, _ string) error {
		response, err := client.Get(ctx, fmt.Sprintf("/pods/ns%d/", rand.IntN(100)), clientv3.WithPrefix())
		if err == nil && len(response.Kvs) != 500 {
			return fmt.Errorf("listed %d values, expected 500", len(response.Kvs))
		}
		return err
	},
	"put": func(ctx context.Context, client *clientv3.Client, key string) error {
		response, err := client.Put(ctx, key, value)
		if err == nil && *compactEvery > 0 && response.Header.Revision%*compactEvery == 0 {
			// Exclude compaction from this put's latency.
			go compact(ctx, client, response.Header.Revision)
		}
		return err
	},
	// A put, until its event arrives. Supports only one client.
	"watch": func(ctx context.Context, client *clientv3.Client, key string) error {
		if events == nil {
			events = client.Watch(ctx, "/registry/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
			<-events
		}
		if _, err := client.Put(ctx, key, value); err != nil {
			return err
		}
		if response := <-events; len(response.Events) != 1 {
			return fmt.Errorf("received %d events, expected 1: %v", len(response.Events), response.Err())
		}
		return nil
	},
	"fill": func(ctx context.Context, client *clientv3.Client, _ string) error {
		_, err := putNext(ctx, client, func(at int) int { return at })
		return err
	},
	"churn": func(ctx context.Context, client *clientv3.Client, _ string) error {
		// A large prime stride scatters each transaction's keys without duplicates.
		first := rand.IntN(*keyCount)
		revision, err := putNext(ctx, client, func(at int) int { return (first + at*15_485_863) % *keyCount })
		if err == nil && *compactEvery > 0 && revision%max(1, *compactEvery/int64(putsPerFill())) == 0 {
			compact(ctx, client, revision)
		}
		return err
	},
	"txn": func(ctx context.Context, client *clientv3.Client, key string) error {
		exists := clientv3.Compare(clientv3.Version(key), ">", 0)
		then := []clientv3.Op{clientv3.OpPut(key, value), clientv3.OpGet(key)}
		_, err := client.Txn(ctx).If(exists).Then(then...).Else(then...).Commit()
		return err
	},
	"increment": increment,
}

// increment adds 1 to a counter with compare-and-swap. A failed swap returns the current value, so
// that the next attempt needs no separate read.
func increment(ctx context.Context, client *clientv3.Client, _ string) error {
	const key = "counter"
	response, err := client.Get(ctx, key)
	if err != nil {
		return err
	}
	for pairs := response.Kvs; ; {
		count, revision := 0, int64(0)
		if len(pairs) > 0 {
			if count, err = strconv.Atoi(string(pairs[0].Value)); err != nil {
				return err
			}
			revision = pairs[0].ModRevision
		}
		unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", revision)
		put := clientv3.OpPut(key, strconv.Itoa(count+1))
		swap, err := client.Txn(ctx).If(unchanged).Then(put).Else(clientv3.OpGet(key)).Commit()
		if err != nil || swap.Succeeded {
			return err
		}
		pairs = swap.Responses[0].GetResponseRange().Kvs
	}
}

func putsPerFill() int {
	return min(maxPutsPerFill, max(1, maxBytesPerFill/(len(value)+1)))
}

// putNext writes the next batch of keys in one transaction and returns its revision.
func putNext(ctx context.Context, client *clientv3.Client, choose func(at int) int) (int64, error) {
	end := int(filled.Add(int64(putsPerFill())))
	var puts []clientv3.Op
	for at := end - putsPerFill(); at < min(end, *keyCount); at++ {
		puts = append(puts, clientv3.OpPut(keyAt(choose(at)), value))
	}
	if len(puts) == 0 {
		return 0, errDone
	}
	response, err := client.Txn(ctx).Then(puts...).Commit()
	if err != nil {
		return 0, err
	}
	return response.Header.Revision, nil
}

// compact treats failures during the run as fatal, because they would invalidate the results.
func compact(ctx context.Context, client *clientv3.Client, revision int64) {
	if _, err := client.Compact(ctx, revision); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

func keyAt(at int) string {
	return fmt.Sprintf("/registry/things/%010d", at)
}

// connect opens all connections before the measurement begins.
func connect(addresses []string, count int) ([]*clientv3.Client, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	clients := make([]*clientv3.Client, count)
	for i := range clients {
		endpoints := []string{addresses[i%len(addresses)]}
		client, err := clientv3.New(clientv3.Config{Endpoints: endpoints})
		if err != nil {
			return nil, err
		}
		if _, err := client.Get(ctx, "connected", clientv3.WithSerializable()); err != nil {
			return nil, err
		}
		clients[i] = client
	}
	return clients, nil
}

func run(connected []*clientv3.Client, clients int, duration time.Duration, call operation) (*result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), duration+30*time.Second)
	defer cancel()
	latencies := make([][]time.Duration, clients)
	errs := make([]error, clients)
	cpu := cpuTime()
	began := time.Now()
	var running sync.WaitGroup
	for i := range clients {
		running.Add(1)
		go func() {
			defer running.Done()
			client := connected[i%len(connected)]
			for errs[i] == nil && time.Since(began) < duration && (*maxCalls == 0 || begun.Add(1) <= *maxCalls) {
				sent := time.Now()
				errs[i] = call(ctx, client, keyAt(rand.IntN(*keyCount)))
				latencies[i] = append(latencies[i], time.Since(sent))
			}
		}()
	}
	running.Wait()
	seconds := time.Since(began).Seconds()
	cpu = cpuTime() - cpu
	for _, err := range errs {
		if err != nil && err != errDone {
			return nil, err
		}
	}
	all := slices.Concat(latencies...)
	slices.Sort(all)
	permille := func(of int) float64 { return milliseconds(all[(len(all)-1)*of/1000]) }
	return &result{
		Calls:   len(all),
		Seconds: seconds,
		P50Ms:   permille(500),
		P99Ms:   permille(990),
		P999Ms:  permille(999),
		MaxMs:   permille(1000),
		CPUMs:   milliseconds(cpu),
	}, nil
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func milliseconds(duration time.Duration) float64 {
	return duration.Seconds() * 1_000
}
