package clients

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/hashicorp/consul/api"
)

// holder is what api.Lock and api.Semaphore have in common.
type holder struct {
	take func(<-chan struct{}) (<-chan struct{}, error)
	free func() error
}

// startAgentForSessions waits until the agent is in its own catalog: before that no session can be.
func startAgentForSessions(t *testing.T) *agent {
	t.Helper()
	a := startAgent(t)
	eventually(t, "the node's check", func() bool {
		checks, _, err := a.client(t).Health().Node("n1", nil)
		return err == nil && len(checks) > 0
	})
	return a
}

// startLock runs `troupe lock`. Its child makes the file "in" and ends once there is one called "go".
func startLock(t *testing.T, a *agent, flags ...string) (*exec.Cmd, string) {
	t.Helper()
	words := append([]string{"lock"}, flags...)
	command := exec.Command(os.Getenv("TROUPE"), append(words, "job", "touch in; until [ -e go ]; do sleep 0.05; done")...)
	command.Dir = t.TempDir()
	command.Env = append(os.Environ(), "CONSUL_HTTP_ADDR=127.0.0.1:"+strconv.Itoa(a.port))
	must(t, command.Start())
	t.Cleanup(func() { command.Process.Signal(os.Interrupt); command.Wait() })
	return command, command.Dir
}

// contend starts another contender, and returns once it has a session. A count of the sessions would
// not show that: the library destroys the session of a released lock in the background.
func contend(t *testing.T, a *agent, start func()) {
	t.Helper()
	sessions := a.client(t).Session()
	before, _, err := sessions.List(nil)
	must(t, err)
	known := map[string]bool{}
	for _, session := range before {
		known[session.ID] = true
	}
	start()
	eventually(t, "a new session", func() bool {
		now, _, err := sessions.List(nil)
		return err == nil && slices.ContainsFunc(now, func(session *api.SessionEntry) bool { return !known[session.ID] })
	})
}

func excludeEachOther(t *testing.T, a *agent, library holder, flags ...string) {
	held, err := library.take(nil)
	must(t, err)
	var command *exec.Cmd
	var home string
	isIn := func() bool {
		_, err := os.Stat(filepath.Join(home, "in"))
		return err == nil
	}
	contend(t, a, func() { command, home = startLock(t, a, flags...) })
	select {
	case <-held:
		t.Fatal("the command has taken the lock away")
	default:
	}
	if isIn() {
		t.Fatal("the command runs its child without the lock")
	}
	must(t, library.free())
	eventually(t, "the child", isIn)

	taken := make(chan error, 1)
	contend(t, a, func() {
		go func() {
			_, err := library.take(nil)
			taken <- err
		}()
	})
	select {
	case <-taken:
		t.Fatal("the library has the lock while the child runs")
	default:
	}
	must(t, os.WriteFile(filepath.Join(home, "go"), nil, 0o600))
	must(t, command.Wait())
	must(t, <-taken)
	must(t, library.free())
}

func TestLockCommandAndLockExcludeEachOther(t *testing.T) {
	a := startAgentForSessions(t)
	lock, err := a.client(t).LockKey("job/.lock")
	must(t, err)
	excludeEachOther(t, a, holder{lock.Lock, lock.Unlock})
}

func TestLockCommandAndSemaphoreShareItsSlots(t *testing.T) {
	a := startAgentForSessions(t)
	slot := func() *api.Semaphore {
		semaphore, err := a.client(t).SemaphorePrefix("job", 2)
		must(t, err)
		return semaphore
	}
	_, err := slot().Acquire(nil) // for the whole test: one is left
	must(t, err)
	contested := slot()
	excludeEachOther(t, a, holder{contested.Acquire, contested.Release}, "-n=2")
}
