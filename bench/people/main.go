// The clients of ./do bench --only company. It reads a plan from the first line of its input, and then works in steps.
// After each it writes an empty line, and waits for a line that has the time. Its last line is the log.
package main

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime/debug"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

const (
	atOnce   = 128 // people, while they are prepared and checked
	patience = 60  // seconds
)

type plan struct {
	Addresses   []string
	CA          string
	Everyone    string // the channel
	Stored      int    // messages of each person before the run
	PhotoBytes  int
	Texts       []string
	SearchWords []string
	People      []*person
	Events      []struct {
		At     float64 // seconds from the beginning
		Person int
		Action string
	}
}

// company is what the people share. The tuples of its log are described in suite/company_log.py.
type company struct {
	plan
	tls   *tls.Config
	tasks sync.WaitGroup
	lock  sync.Mutex
	log   map[string][]any
}

var (
	addresses    = regexp.MustCompile(`(127\.[\d.:]+(->)?)+`)
	started      = time.Now()
	startSeconds = readMonotonicClock()
)

func readMonotonicClock() float64 {
	const clockMonotonic = 1
	var spec syscall.Timespec
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockMonotonic, uintptr(unsafe.Pointer(&spec)), 0)
	return float64(spec.Nano()) / 1e9
}

// now is Python's time.monotonic().
func now() float64 { return startSeconds + time.Since(started).Seconds() }

func sleep(seconds float64) { time.Sleep(time.Duration(seconds * float64(time.Second))) }

func pick[Item any](items []Item) Item { return items[rand.N(len(items))] }

func (c *company) note(list string, item any) {
	c.lock.Lock()
	defer c.lock.Unlock()
	c.log[list] = append(c.log[list], item)
}

func (c *company) spawn(what string, due float64, work func() error) {
	c.tasks.Go(func() {
		if err := work(); err != nil {
			c.note("failures", fmt.Sprintf("%s: %v", what, err))
		} else {
			c.note("timings", []any{what, due, now()})
		}
	})
}

// noteRetry leaves out the addresses, so that equal causes can be counted.
func (c *company) noteRetry(cause string) {
	c.note("retries", []any{addresses.ReplaceAllString(cause, ""), now()})
}

// retry backs off as raftogram.js does.
func (c *company) retry(attempt func() error) error {
	for deadline, pause := now()+patience, backoffSeconds; ; pause = min(1, 2*pause) {
		err := attempt()
		if err == nil || now() > deadline {
			return err
		}
		c.noteRetry(err.Error())
		sleep(pause * (1 + rand.Float64()) / 2)
	}
}

func (c *company) forEach(what string, action func(*person) error) {
	slots := make(chan struct{}, atOnce)
	for _, each := range c.People {
		slots <- struct{}{}
		c.spawn(what, 0, func() error {
			defer func() { <-slots }()
			return action(each)
		})
	}
}

func (c *company) play(begin float64) {
	for _, event := range c.Events {
		due, action := begin+event.At, actions[event.Action]
		sleep(due - now())
		c.spawn(event.Action, due, func() error {
			c.note("timings", []any{"lag", due, now()})
			return action(c.People[event.Person], due)
		})
	}
}

func main() {
	debug.SetGCPercent(400) // collecting takes CPU time from the nodes
	input := json.NewDecoder(bufio.NewReader(os.Stdin))
	c := &company{log: map[string][]any{}}
	if err := input.Decode(&c.plan); err != nil {
		log.Fatal(err)
	}
	c.tls = &tls.Config{RootCAs: x509.NewCertPool(), CurvePreferences: []tls.CurveID{tls.X25519}}
	c.tls.RootCAs.AppendCertsFromPEM([]byte(c.CA))
	for number, each := range c.People {
		each.init(c, number)
	}
	meet := func() (moment float64) {
		c.tasks.Wait()
		fmt.Println()
		if err := input.Decode(&moment); err != nil {
			log.Fatal(err)
		}
		return moment
	}
	c.forEach("joining", (*person).settleIn)
	meet()
	c.forEach("arriving", (*person).arrive)
	c.play(meet())
	meet()
	c.forEach("end", (*person).catchUp)
	c.tasks.Wait()
	c.lock.Lock()
	if err := json.NewEncoder(os.Stdout).Encode(c.log); err != nil {
		log.Fatal(err)
	}
}
