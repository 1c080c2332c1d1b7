package clients

import (
	"bytes"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// process is an agent under the rules of support/process_owner.py.
type process struct {
	command   *exec.Cmd
	log       bytes.Buffer
	exited    chan struct{}
	isStopped bool
}

func startProcess(t *testing.T, words ...string) *process {
	t.Helper()
	binary := os.Getenv("TROUPE")
	if binary == "" {
		t.Fatal("TROUPE must name the program")
	}
	p := &process{command: exec.Command(binary, words...), exited: make(chan struct{})}
	p.command.Stdout, p.command.Stderr = &p.log, &p.log
	must(t, p.command.Start())
	go func() {
		_ = p.command.Wait() // wait judges the status
		close(p.exited)
	}()
	t.Cleanup(func() { p.stop(t, syscall.SIGTERM) })
	return p
}

func (p *process) stop(t *testing.T, signal syscall.Signal) {
	t.Helper()
	if p.isStopped {
		return
	}
	if p.command.Process.Signal(signal) != nil {
		t.Error("the agent has exited, which the test did not request")
	}
	p.wait(t, signal)
}

// wait judges an exit that the test has requested: by this signal, or with 0 through the API.
func (p *process) wait(t *testing.T, signal syscall.Signal) {
	t.Helper()
	p.isStopped = true
	select {
	case <-p.exited:
	case <-time.After(40 * time.Second):
		t.Error("the agent did not exit within 40 s of the request to stop")
		_ = p.command.Process.Kill() // it fails only if the agent is gone
		<-p.exited
	}
	status := p.command.ProcessState.Sys().(syscall.WaitStatus)
	if status.Signaled() && status.Signal() != signal || bytes.Contains(p.log.Bytes(), []byte(": unexpected exception ")) {
		t.Errorf("the agent has failed: %v", p.command.ProcessState)
	}
	if t.Failed() {
		t.Log(p.log.String())
	}
}
