package main

import (
	"errors"
	"io"
	"slices"
	"time"

	"github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/client"
	"github.com/lni/dragonboat/v3/config"
	"github.com/lni/dragonboat/v3/logger"
	"github.com/lni/dragonboat/v3/statemachine"
)

type dragonboatNode struct {
	host    *dragonboat.NodeHost
	group   uint64
	id      uint64
	session *client.Session
}

func startDragonboat(self member, isTuned bool) library {
	return startDragonboatGroup(startDragonboatHost(self, isTuned), self, 1, false)
}

// dragonboat's defaults target thousands of Raft groups. The tuned variant uses one worker per pool.
func startDragonboatHost(self member, isTuned bool) *dragonboat.NodeHost {
	for _, name := range []string{"config", "dragonboat", "logdb", "raft", "raftpb", "rsm", "settings", "transport"} {
		logger.GetLogger(name).SetLevel(logger.CRITICAL)
	}
	hostConfig := config.NodeHostConfig{NodeHostDir: self.directory, RaftAddress: self.address, RTTMillisecond: 100}
	if isTuned {
		hostConfig.Expert.Engine = config.EngineConfig{ExecShards: 1, CommitShards: 1, ApplyShards: 1, SnapshotShards: 1, CloseShards: 1}
		hostConfig.Expert.LogDB = config.GetDefaultLogDBConfig()
		hostConfig.Expert.LogDB.Shards = 1
	}
	host, err := dragonboat.NewNodeHost(hostConfig)
	check(err)
	return host
}

func startDragonboatGroup(host *dragonboat.NodeHost, self member, group uint64, quiesce bool) dragonboatNode {
	voters := map[uint64]string{}
	for at, address := range self.all {
		voters[uint64(at+1)] = address
	}
	id := uint64(slices.Index(self.all, self.address) + 1)
	machine := func(uint64, uint64) statemachine.IStateMachine { return dragonboatMachine{} }
	check(host.StartCluster(voters, false, machine, config.Config{
		ClusterID:          group,
		NodeID:             id,
		ElectionRTT:        10,
		HeartbeatRTT:       1,
		CheckQuorum:        true,
		Quiesce:            quiesce,
		SnapshotEntries:    100_000,
		CompactionOverhead: 5_000,
	}))
	return dragonboatNode{host, group, id, host.GetNoOPSession(group)}
}

func (node dragonboatNode) hasLeader() bool {
	_, isKnown, _ := node.host.GetLeaderID(node.group)
	return isKnown
}

func (node dragonboatNode) isLeader() bool {
	leader, isKnown, _ := node.host.GetLeaderID(node.group)
	return isKnown && leader == node.id
}

// Avoids SyncPropose, whose context would allocate a timer per proposal.
func (node dragonboatNode) propose(command []byte) error {
	request, err := node.host.Propose(node.session, command, 5*time.Second)
	// Back off when the proposal queue is full, because busy-waiting would starve dragonboat of CPU.
	for errors.Is(err, dragonboat.ErrSystemBusy) {
		time.Sleep(5 * time.Millisecond)
		request, err = node.host.Propose(node.session, command, 5*time.Second)
	}
	if err != nil {
		return err
	}
	defer request.Release()
	if result := <-request.AppliedC(); !result.Completed() {
		return errors.New("the proposal was not applied")
	}
	return nil
}

// A no-op state machine.
type dragonboatMachine struct{}

func (dragonboatMachine) Update(command []byte) (statemachine.Result, error) {
	return statemachine.Result{Value: uint64(len(command))}, nil
}

func (dragonboatMachine) SaveSnapshot(to io.Writer, _ statemachine.ISnapshotFileCollection, _ <-chan struct{}) error {
	_, err := to.Write([]byte{0})
	return err
}

func (dragonboatMachine) RecoverFromSnapshot(io.Reader, []statemachine.SnapshotFile, <-chan struct{}) error {
	return nil
}

func (dragonboatMachine) Lookup(any) (any, error) { return nil, nil }
func (dragonboatMachine) Close() error            { return nil }
