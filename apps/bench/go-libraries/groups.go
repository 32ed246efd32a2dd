package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Runs many dragonboat groups for `pnpm bench groups`. It has the arguments and the line protocol of
// src/groups/member.ts, except for the request `terms`.
func runGroups(args []string) {
	count, position, addresses := number(args[0]), number(args[2]), args[3:]
	self := member{args[1], addresses[position], addresses}
	check(os.MkdirAll(self.directory, 0o700))
	host := startDragonboatHost(self, true)
	nodes := make([]dragonboatNode, count)
	for group := range nodes {
		nodes[group] = startDragonboatGroup(host, self, uint64(group+1))
	}
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		check(json.NewEncoder(os.Stdout).Encode(respond(nodes, lines.Text())))
	}
}

func respond(nodes []dragonboatNode, line string) any {
	led := []int{}
	for group, node := range nodes {
		if node.isLeader() {
			led = append(led, group)
		}
	}
	switch request, seconds, _ := strings.Cut(line, " "); request {
	case "leaders":
		return led
	case "propose":
		return []float64{measureGroups(nodes, led, time.Duration(number(seconds))*time.Second)}
	case "spread":
		for _, group := range led {
			node := nodes[group]
			if preferred := uint64(group%3 + 1); preferred != node.id {
				// This fails while an earlier transfer is pending. The benchmark repeats the request.
				_ = node.host.RequestLeaderTransfer(node.group, preferred)
			}
		}
	}
	return []int{}
}

// Returns the proposals per second that were applied within the period.
func measureGroups(nodes []dragonboatNode, led []int, span time.Duration) float64 {
	var applied atomic.Int64
	var isOver atomic.Bool
	var callers sync.WaitGroup
	command := make([]byte, commandBytes)
	start := time.Now()
	for _, group := range led {
		callers.Go(func() {
			for !isOver.Load() {
				if nodes[group].propose(command) == nil {
					applied.Add(1)
				}
			}
		})
	}
	time.Sleep(span)
	perSecond := float64(applied.Load()) / time.Since(start).Seconds()
	isOver.Store(true)
	callers.Wait()
	return perSecond
}

func number(text string) int {
	value, err := strconv.Atoi(text)
	check(err)
	return value
}
