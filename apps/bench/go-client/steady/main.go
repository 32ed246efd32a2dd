// Command steady sends puts at a fixed rate through one etcd client configured with all endpoints.
// It prints a line on startup, and prints the result as JSON when stdin closes.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// Longer than the server-side timeout, so that the client never times out first.
const putTimeout = 10 * time.Second

type outage struct {
	// PauseMs is the longest time between two acknowledgements.
	PauseMs float64 `json:"pauseMs"`
	Failed  int     `json:"failed"`

	mutex      sync.Mutex
	answeredAt time.Time
}

func (o *outage) add(err error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if err != nil {
		o.Failed++
		return
	}
	o.PauseMs = max(o.PauseMs, time.Since(o.answeredAt).Seconds()*1_000)
	o.answeredAt = time.Now()
}

func main() {
	addresses := flag.String("addresses", "", "host:port of the servers, with commas")
	every := flag.Duration("every", 5*time.Millisecond, "time between two puts")
	flag.Parse()

	// Suppress the client's log message for each failed put.
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Split(*addresses, ","), Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	if err := put(client); err != nil {
		log.Fatal(err)
	}
	fmt.Println("connected")
	if err := json.NewEncoder(os.Stdout).Encode(run(client, *every)); err != nil {
		log.Fatal(err)
	}
}

func run(client *clientv3.Client, every time.Duration) *outage {
	ended := make(chan error)
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		ended <- err
	}()
	result := &outage{answeredAt: time.Now()}
	var puts sync.WaitGroup
	for ticks := time.Tick(every); ; {
		select {
		case <-ticks:
			puts.Go(func() { result.add(put(client)) })
		case err := <-ended:
			if err != nil {
				log.Fatal(err)
			}
			puts.Wait()
			return result
		}
	}
}

func put(client *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), putTimeout)
	defer cancel()
	_, err := client.Put(ctx, "failover", "")
	return err
}
