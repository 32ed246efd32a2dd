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

// More concurrent transfers would wake more groups than two cores can serve.
const transfersPerRequest = 200

type groups struct {
	position int
	// Each function starts its group on the first call.
	start []func() dragonboatNode
	// An element is nil until its group has started.
	running []atomic.Pointer[dragonboatNode]
}

// Runs many dragonboat groups for `pnpm bench groups`. It has the arguments and the line protocol of
// src/groups/member.ts, except for the request `terms`.
func runGroups(args []string, quiesce bool) {
	count, position, addresses := number(args[0]), number(args[2]), args[3:]
	self := member{args[1], addresses[position], addresses}
	_, err := os.Stat(self.directory)
	isRestart := err == nil
	check(os.MkdirAll(self.directory, 0o700))
	host := startDragonboatHost(self, true)
	all := groups{position: position, running: make([]atomic.Pointer[dragonboatNode], count)}
	for group := range count {
		all.start = append(all.start, sync.OnceValue(func() dragonboatNode {
			node := startDragonboatGroup(host, self, uint64(group+1), quiesce)
			all.running[group].Store(&node)
			return node
		}))
	}
	if isRestart {
		go all.startAll()
	}
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		check(json.NewEncoder(os.Stdout).Encode(all.respond(strings.Fields(lines.Text()))))
	}
}

func (all groups) startAll() {
	for _, start := range all.start {
		start()
	}
}

func (all groups) respond(words []string) any {
	switch words[0] {
	case "create":
		go all.startAll()
	case "running":
		return []int{len(all.filter(func(dragonboatNode) bool { return true }))}
	case "leaders":
		return all.filter(dragonboatNode.isLeader)
	case "spread":
		all.spread()
	case "write":
		// dragonboat does not start a group on a peer's message, so every process starts it here.
		group := number(words[1])
		node := all.start[group]()
		if group%3 == all.position && node.propose(make([]byte, commandBytes)) == nil {
			return []int{group}
		}
	case "propose":
		var active []dragonboatNode
		for _, group := range all.filter(dragonboatNode.isLeader) {
			if group < number(words[2]) {
				active = append(active, all.start[group]())
			}
		}
		return []float64{measureGroups(active, time.Duration(number(words[1]))*time.Second)}
	}
	return []int{}
}

// Returns the running groups that meet the condition.
func (all groups) filter(condition func(dragonboatNode) bool) []int {
	found := []int{}
	for group := range all.running {
		if node := all.running[group].Load(); node != nil && condition(*node) {
			found = append(found, group)
		}
	}
	return found
}

func (all groups) spread() {
	preferred := func(node dragonboatNode) uint64 { return (node.group-1)%3 + 1 }
	misplaced := all.filter(func(node dragonboatNode) bool {
		return node.isLeader() && preferred(node) != node.id
	})
	for _, group := range misplaced[:min(len(misplaced), transfersPerRequest)] {
		node := all.start[group]()
		// This fails while an earlier transfer is pending. The benchmark repeats the request.
		_ = node.host.RequestLeaderTransfer(node.group, preferred(node))
	}
}

// Returns the proposals per second that were applied within the period.
func measureGroups(nodes []dragonboatNode, span time.Duration) float64 {
	var applied atomic.Int64
	var isOver atomic.Bool
	var callers sync.WaitGroup
	command := make([]byte, commandBytes)
	start := time.Now()
	for _, node := range nodes {
		callers.Go(func() {
			for !isOver.Load() {
				if node.propose(command) == nil {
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
