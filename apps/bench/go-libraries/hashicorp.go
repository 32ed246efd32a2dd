package main

import (
	"io"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
)

type hashicorp struct{ *raft.Raft }

// Uses raft-wal (the faster of the two log stores), a log cache and the maximum batch size.
func startHashicorp(self member) library {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(self.address)
	config.LogOutput = io.Discard
	config.MaxAppendEntries = 1024
	config.BatchApplyCh = true

	log, err := wal.Open(self.directory)
	check(err)
	cache, err := raft.NewLogCache(8192, log)
	check(err)
	snapshots, err := raft.NewFileSnapshotStore(self.directory, 1, io.Discard)
	check(err)
	transport, err := raft.NewTCPTransport(self.address, nil, 3, 10*time.Second, io.Discard)
	check(err)
	node, err := raft.NewRaft(config, hashicorpMachine{}, cache, log, snapshots, transport)
	check(err)

	if self.address == self.all[0] {
		var voters []raft.Server
		for _, address := range self.all {
			voters = append(voters, raft.Server{ID: raft.ServerID(address), Address: raft.ServerAddress(address)})
		}
		check(node.BootstrapCluster(raft.Configuration{Servers: voters}).Error())
	}
	return hashicorp{node}
}

func (node hashicorp) hasLeader() bool { return node.Leader() != "" }
func (node hashicorp) isLeader() bool  { return node.State() == raft.Leader }

// Uses no timeout, to avoid allocating a timer per proposal.
func (node hashicorp) propose(command []byte) error { return node.Apply(command, 0).Error() }

// A no-op state machine.
type hashicorpMachine struct{}

func (hashicorpMachine) Apply(entry *raft.Log) any             { return len(entry.Data) }
func (m hashicorpMachine) Snapshot() (raft.FSMSnapshot, error) { return m, nil }
func (hashicorpMachine) Restore(io.ReadCloser) error           { return nil }
func (hashicorpMachine) Persist(sink raft.SnapshotSink) error  { return sink.Close() }
func (hashicorpMachine) Release()                              {}
