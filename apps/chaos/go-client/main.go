// Command go-client sends requests at a fixed rate through one etcd client that has all endpoints.
// It prints each outcome as a line of JSON. When stdin closes, it waits for its requests and exits.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	key      = "go-client"
	interval = 50 * time.Millisecond
	// Longer than the server's request timeout, so that the server's error is reported.
	timeout = 10 * time.Second
)

type outcome struct {
	Request     string `json:"request"`
	StartedAtMs int64  `json:"startedAtMs"`
	Error       string `json:"error,omitempty"`
}

var requests = map[string]func(context.Context, *clientv3.Client) error{
	"put": func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Put(ctx, key, "")
		return err
	},
	"get": func(ctx context.Context, client *clientv3.Client) error {
		_, err := client.Get(ctx, key)
		return err
	},
	"watch": func(ctx context.Context, client *clientv3.Client) error {
		// Each watcher has its own stream, so that watches are spread over the members too.
		watcher := clientv3.NewWatcher(client)
		defer watcher.Close()
		response, isOpen := <-watcher.Watch(clientv3.WithRequireLeader(ctx), key)
		if !isOpen {
			return errors.New("the watch closed before its first event")
		}
		return response.Err()
	},
}

func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:], Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	ended := make(chan error)
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		ended <- err
	}()
	var pending sync.WaitGroup
	for ticks := time.Tick(interval); ; {
		select {
		case <-ticks:
			for name := range requests {
				pending.Go(func() { send(client, name) })
			}
		case err := <-ended:
			if err != nil {
				log.Fatal(err)
			}
			finish(client, &pending)
			return
		}
	}
}

// finish keeps writing until all requests have completed, because watches wait for an event.
func finish(client *clientv3.Client, pending *sync.WaitGroup) {
	go func() {
		for range time.Tick(interval) {
			send(client, "put")
		}
	}()
	pending.Wait()
}

func send(client *clientv3.Client, name string) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	result := outcome{Request: name, StartedAtMs: time.Now().UnixMilli()}
	if err := requests[name](ctx, client); err != nil {
		result.Error = err.Error()
	}
	line, err := json.Marshal(result)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(string(line))
}
