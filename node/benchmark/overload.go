// The clients of overload.py: greedy ones, a modest one, and the holders of leases.
//
// Each line of standard input, "RATE CLIENTS", sets the greedy load: puts per second in an open
// loop, and clients in a closed loop. Four times a second it prints a line of JSON with the events
// of that tick, as [tick in which the request began, name, count]. It exits with its input.
package main

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	tick     = 250 * time.Millisecond
	step     = 5 * time.Millisecond
	timeout  = 5 * time.Second
	prompt   = time.Second
	leaseTTL = 10 * time.Second
)

var (
	endpoints   = flag.String("endpoints", "", "comma-separated server addresses")
	size        = flag.Int("size", 256, "size of each greedy value in bytes")
	connections = flag.Int("connections", 12, "connections of the greedy clients")
	leases      = flag.Int("leases", 0, "number of leases to keep alive")

	begun    = time.Now()
	channels []*channel
	counting sync.Mutex
	events   = map[event]int{}
)

type event struct {
	tick int
	name string
}

func count(began time.Time, name string) {
	counting.Lock()
	defer counting.Unlock()
	events[event{int(began.Sub(begun) / tick), name}]++
}

func report() {
	for next := begun.Add(tick); ; next = next.Add(tick) {
		time.Sleep(time.Until(next))
		rows := [][]any{}
		counting.Lock()
		for each, number := range events {
			rows = append(rows, []any{each.tick, each.name, number})
		}
		clear(events)
		counting.Unlock()
		json.NewEncoder(os.Stdout).Encode(rows)
	}
}

// A channel reconnects to one server. It holds nil while that server is down.
type channel = atomic.Pointer[connection]

// connect spreads new channels over the servers.
func connect(number int) []*channel {
	addresses := strings.Split(*endpoints, ",")
	for i := range number {
		added := new(channel)
		channels = append(channels, added)
		go func() {
			for ; ; time.Sleep(tick) {
				if c := dial(addresses[i%len(addresses)]); c != nil {
					added.Store(c)
					c.serve()
					added.Store(nil)
				}
			}
		}()
	}
	return channels[len(channels)-number:]
}

// field appends a protobuf tag, and a number or length.
func field(message []byte, tag byte, number int) []byte {
	return binary.AppendUvarint(append(message, tag), uint64(number))
}

func framed(head, tail []byte) [2][]byte {
	prefix := binary.BigEndian.AppendUint32(make([]byte, 1, 5+len(head)), uint32(len(head)+len(tail)))
	return [2][]byte{append(prefix, head...), tail}
}

// A writer sends puts round-robin to the servers that are up.
type writer struct {
	name     string // The prefix of its keys and events.
	channels []*channel
	value    []byte
	turn     int
	owed     float64
	pending  atomic.Int64
}

func newWriter(name string, connections, size int) *writer {
	value := make([]byte, size)
	rand.Read(value)
	return &writer{name: name, channels: connect(connections), value: value}
}

// offer makes up for a stall of at most two ticks, so a slow generator reports a lower load.
func (w *writer) offer(rate float64, elapsed time.Duration) {
	for w.owed += rate * min(elapsed, 2*tick).Seconds(); w.owed >= 1; w.owed-- {
		w.put()
	}
}

func (w *writer) put() {
	began := time.Now()
	count(began, w.name+"offered")
	w.pending.Add(1)
	for range w.channels {
		w.turn++
		if c := w.channels[w.turn%len(w.channels)].Load(); c != nil {
			key := "/overload/" + w.name + strconv.Itoa(w.turn%min(1000, 1+16<<20/len(w.value)))
			head := field(append(field(nil, 1<<3|2, len(key)), key...), 2<<3|2, len(w.value))
			head = binary.BigEndian.AppendUint64(head, uint64(w.turn)) // No two values are equal.
			c.start(&call{method: "/etcdserverpb.KV/Put", unsent: framed(head, w.value[8:]),
				deadline: began.Add(timeout),
				onEnd:    func(status, message string) { w.record(began, status, message) }})
			return
		}
	}
	w.record(began, statusUnavailable, "no connection")
}

func (w *writer) record(began time.Time, status, message string) {
	w.pending.Add(-1)
	switch took := time.Since(began); {
	case status == statusOK && took <= timeout:
		count(began, w.name+"ok")
		if took <= prompt {
			count(began, w.name+"prompt")
		}
	// Either side may notice the deadline first. But a late refusal still says that nothing happened.
	case took > timeout, took > timeout-tick && !strings.Contains(message, "too many requests"):
		count(began, w.name+"timeouts")
	default:
		count(began, w.name+"refused")
		count(began, "error "+status+": "+message[:min(60, len(message))])
	}
}

// hasTTL tells whether a LeaseKeepAliveResponse says that the lease exists.
func hasTTL(response []byte) bool {
	for len(response) > 1 {
		number, length := binary.Uvarint(response[1:])
		if response[0] == 3<<3 {
			return int64(number) > 0
		}
		if response[0]&7 == 2 {
			length += int(number)
		}
		response = response[1+length:]
	}
	return false
}

func grant(own *channel) (id int) {
	for ; ; time.Sleep(tick) {
		if c := own.Load(); c != nil {
			id = int(time.Now().UnixNano())
			ended := make(chan string, 1)
			c.start(&call{method: "/etcdserverpb.Lease/LeaseGrant", deadline: time.Now().Add(timeout),
				unsent: framed(field(field(nil, 1<<3, int(leaseTTL.Seconds())), 2<<3, id), nil),
				onEnd:  func(status, _ string) { ended <- status }})
			if <-ended == statusOK {
				return id
			}
		}
	}
}

// holdLease follows etcd's Go client. It renews after a third of the TTL, and then twice a second
// until it has a response. The lease is lost if the server says so, or is silent for the TTL.
func holdLease(own *channel) {
	request := framed(field(nil, 1<<3, grant(own)), nil)
	count(time.Now(), "leases granted")
	var renewed atomic.Int64
	var expired, broken atomic.Bool
	renewed.Store(int64(time.Since(begun)))
	age := func() time.Duration { return time.Since(begun) - time.Duration(renewed.Load()) }
	var stream *call
	var current *connection
	for ; !expired.Load() && age() < leaseTTL; time.Sleep(2 * tick) {
		c := own.Load()
		if c == nil || age() < leaseTTL/3 {
			continue
		}
		if !broken.Swap(false) && c == current {
			c.send(stream, request[0])
			continue
		}
		current, stream = c, &call{method: "/etcdserverpb.Lease/LeaseKeepAlive", unsent: request,
			onEnd: func(_, _ string) { broken.Store(true) },
			onMessage: func(response []byte) {
				expired.Store(!hasTTL(response))
				renewed.Store(int64(time.Since(begun)))
			}}
		c.start(stream)
	}
	count(time.Now(), "leases lost")
}

type load struct {
	rate    float64
	clients int64
}

func main() {
	flag.Parse()
	greedy := newWriter("", *connections, *size)
	modest := newWriter("modest ", strings.Count(*endpoints, ",")+1, 256)
	for _, own := range connect(*leases) {
		go holdLease(own)
	}
	go report()
	var wanted atomic.Value
	wanted.Store(load{})
	go func() {
		for next := (load{}); ; wanted.Store(next) {
			if _, err := fmt.Scanln(&next.rate, &next.clients); err != nil {
				os.Exit(0)
			}
		}
	}()
	last := time.Now()
	for range time.Tick(step) {
		now, current := time.Now(), wanted.Load().(load)
		modest.offer(4, now.Sub(last))
		greedy.offer(current.rate, now.Sub(last))
		for range current.clients - greedy.pending.Load() {
			greedy.put()
		}
		for _, each := range channels {
			if c := each.Load(); c != nil {
				c.poll(now)
			}
		}
		last = now
	}
}
