// A gRPC client that is cheap enough to offer ten times what a cluster on the same machine serves:
// a call needs no goroutine, timer or copy of its value.
//
// On the wire it follows grpc-go. It obeys the server's stream limit and flow control windows,
// interleaves the frames of large requests, sends the remaining time as grpc-timeout, and cancels
// a call with RST_STREAM at its deadline.
package main

import (
	"bufio"
	"bytes"
	"net"
	"strconv"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

const (
	statusOK          = "0"
	statusDeadline    = "4"
	statusUnavailable = "14"

	frameSize     = 16384
	defaultWindow = 65535
	receiveWindow = 1 << 30
)

// The callbacks of a call run under its connection's lock.
type call struct {
	method    string
	unsent    [2][]byte // The request: a head of its own, and a tail that calls may share.
	deadline  time.Time // Zero for a stream, which stays open for further requests.
	onMessage func([]byte)
	onEnd     func(status, message string)

	id      uint32
	credit  int // The stream's window, less the initial window.
	blocked bool
	ended   bool
}

func (c *call) remaining() int { return len(c.unsent[0]) + len(c.unsent[1]) }

type connection struct {
	sync.Mutex
	socket        net.Conn
	wake          sync.Cond
	output, block bytes.Buffer
	framer        *http2.Framer
	encoder       *hpack.Encoder
	closed        bool

	nextID                            uint32
	window, initialWindow, streamsMax int
	open                              map[uint32]*call
	unopened, writable, byDeadline    []*call
}

// dial returns nil if the server is down.
func dial(address string) *connection {
	socket, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return nil
	}
	c := &connection{socket: socket, nextID: 1, window: defaultWindow, initialWindow: defaultWindow,
		open: map[uint32]*call{}}
	c.wake.L = c
	c.encoder = hpack.NewEncoder(&c.block)
	c.framer = http2.NewFramer(&c.output, nil)
	c.output.WriteString(http2.ClientPreface)
	c.framer.WriteSettings()
	c.framer.WriteWindowUpdate(0, receiveWindow)
	go c.write()
	return c
}

func pop(queue *[]*call) *call {
	first := (*queue)[0]
	*queue = (*queue)[1:]
	return first
}

// start needs its calls in the order of their deadlines.
func (c *connection) start(request *call) {
	c.Lock()
	defer c.Unlock()
	if c.closed {
		c.end(request, statusUnavailable, "connection lost")
		return
	}
	c.unopened = append(c.unopened, request)
	if !request.deadline.IsZero() {
		c.byDeadline = append(c.byDeadline, request)
	}
}

// send adds a request to a stream, unless the previous one is still unsent.
func (c *connection) send(stream *call, request []byte) {
	c.Lock()
	defer c.Unlock()
	if stream.remaining() == 0 {
		stream.unsent[0] = request
		c.writable = append(c.writable, stream)
	}
}

// poll cancels the overdue calls, and writes the new ones.
func (c *connection) poll(now time.Time) {
	c.Lock()
	defer c.Unlock()
	for len(c.byDeadline) > 0 && (c.byDeadline[0].ended || now.After(c.byDeadline[0].deadline)) {
		request := pop(&c.byDeadline)
		if c.open[request.id] != nil {
			c.framer.WriteRSTStream(request.id, http2.ErrCodeCancel)
		}
		c.end(request, statusDeadline, "")
	}
	for len(c.unopened) > 0 && c.unopened[0].ended {
		pop(&c.unopened)
	}
	c.wakeWriter()
}

func (c *connection) wakeWriter() {
	if c.output.Len() > 0 || c.canOpen() || c.canWrite() {
		c.wake.Signal()
	}
}

func (c *connection) canOpen() bool  { return len(c.unopened) > 0 && len(c.open) < c.streamsMax }
func (c *connection) canWrite() bool { return len(c.writable) > 0 && c.window > 0 }

func (c *connection) end(request *call, status, message string) {
	if !request.ended {
		request.ended = true
		delete(c.open, request.id)
		request.onEnd(status, message)
	}
}

func (c *connection) write() {
	c.Lock()
	defer c.Unlock()
	var batch bytes.Buffer
	for !c.closed {
		for c.output.Len() < 8*frameSize && (c.canOpen() || c.canWrite()) {
			if c.canOpen() {
				c.writeHeaders(pop(&c.unopened))
			}
			if c.canWrite() {
				c.writeData(pop(&c.writable))
			}
		}
		if c.output.Len() == 0 {
			c.wake.Wait()
			continue
		}
		batch, c.output = c.output, batch
		c.Unlock()
		c.socket.Write(batch.Bytes()) // An error also ends serve.
		batch.Reset()
		c.Lock()
	}
}

func (c *connection) writeHeaders(request *call) {
	if request.ended {
		return
	}
	request.id = c.nextID
	c.nextID += 2
	c.open[request.id] = request
	c.block.Reset()
	for _, field := range [...][2]string{{":method", "POST"}, {":scheme", "http"},
		{":path", request.method}, {":authority", "overload"},
		{"content-type", "application/grpc"}, {"te", "trailers"}} {
		c.encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]})
	}
	if !request.deadline.IsZero() {
		left := strconv.FormatInt(max(0, time.Until(request.deadline).Milliseconds())+1, 10)
		c.encoder.WriteField(hpack.HeaderField{Name: "grpc-timeout", Value: left + "m"})
	}
	c.framer.WriteHeaders(http2.HeadersFrameParam{
		StreamID: request.id, BlockFragment: c.block.Bytes(), EndHeaders: true})
	c.writable = append(c.writable, request)
}

func (c *connection) writeData(request *call) {
	size := min(request.remaining(), frameSize, c.window, c.initialWindow+request.credit)
	if request.ended || size <= 0 {
		request.blocked = true
		return
	}
	c.block.Reset()
	for i, part := range request.unsent {
		taken := min(len(part), size-c.block.Len())
		c.block.Write(part[:taken])
		request.unsent[i] = part[taken:]
	}
	c.window -= size
	request.credit -= size
	last := request.remaining() == 0
	c.framer.WriteData(request.id, last && !request.deadline.IsZero(), c.block.Bytes())
	if !last {
		c.writable = append(c.writable, request)
	}
}

func (c *connection) unblock(request *call) {
	if request.blocked {
		request.blocked = false
		c.writable = append(c.writable, request)
	}
}

// serve reads responses until the connection is lost, and then fails its calls.
func (c *connection) serve() {
	reader := http2.NewFramer(nil, bufio.NewReaderSize(c.socket, 1<<16))
	reader.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	for {
		frame, err := reader.ReadFrame()
		if err != nil || frame.Header().Type == http2.FrameGoAway {
			break
		}
		c.Lock()
		if frame.Header().StreamID == 0 {
			c.onConnectionFrame(frame)
		} else if request := c.open[frame.Header().StreamID]; request != nil {
			c.onStreamFrame(request, frame)
		}
		c.wakeWriter()
		c.Unlock()
	}
	c.socket.Close()
	c.Lock()
	defer c.Unlock()
	c.closed = true
	c.wake.Signal()
	for _, request := range c.byDeadline {
		c.end(request, statusUnavailable, "connection lost")
	}
}

func (c *connection) onConnectionFrame(frame http2.Frame) {
	switch frame := frame.(type) {
	case *http2.WindowUpdateFrame:
		c.window += int(frame.Increment)
	case *http2.PingFrame:
		c.framer.WritePing(true, frame.Data)
	case *http2.SettingsFrame:
		if frame.IsAck() {
			return
		}
		if value, ok := frame.Value(http2.SettingMaxConcurrentStreams); ok {
			c.streamsMax = int(value)
		} else if c.streamsMax == 0 {
			c.streamsMax = 1 << 30
		}
		if value, ok := frame.Value(http2.SettingInitialWindowSize); ok {
			c.initialWindow = int(value)
			for _, request := range c.open {
				c.unblock(request)
			}
		}
		c.framer.WriteSettingsAck()
	}
}

func (c *connection) onStreamFrame(request *call, frame http2.Frame) {
	switch frame := frame.(type) {
	case *http2.WindowUpdateFrame:
		request.credit += int(frame.Increment)
		c.unblock(request)
	case *http2.RSTStreamFrame:
		c.end(request, statusUnavailable, "RST_STREAM "+frame.ErrCode.String())
	case *http2.DataFrame:
		if request.onMessage != nil && len(frame.Data()) > 5 { // Each response fits in a frame.
			request.onMessage(frame.Data()[5:])
		}
	case *http2.MetaHeadersFrame:
		if !frame.StreamEnded() {
			return
		}
		var status, message string
		for _, field := range frame.Fields {
			switch field.Name {
			case "grpc-status":
				status = field.Value
			case "grpc-message":
				message = field.Value
			}
		}
		if request.remaining() > 0 || request.deadline.IsZero() {
			c.framer.WriteRSTStream(request.id, http2.ErrCodeNo)
		}
		c.end(request, status, message)
	}
}
