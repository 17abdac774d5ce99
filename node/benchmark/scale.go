// The load of scale.py: the requests that a large Kubernetes cluster's API server sends to etcd.
// It checks the size of each response, and prints a line of JSON for each phase.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const prefix = "/registry/pods/"

var (
	endpoints = flag.String("endpoints", "127.0.0.1:7201", "comma-separated server addresses")
	objects   = flag.Int("objects", 150000, "number of objects")
	size      = flag.Int("size", 4096, "size of each object in bytes")
	churn     = flag.Int("churn", 0, "after the creation, update all and compact so many times")
	batch     = flag.Int("batch", 1, "puts in each transaction")
	pids      = flag.String("pids", "", "comma-separated server process IDs")
	until     = flag.String("until", "", "stop after this phase")
	skip      = flag.String("skip", "", "comma-separated phases to leave out")

	ctx             = context.Background()
	client, updater *etcd.Client
	value           string
	lastError       atomic.Value
)

func key(i int) string { return fmt.Sprintf("%sns-%03d/pod-%07d", prefix, i%500, i) }

func ok(err error) bool {
	if err != nil {
		lastError.Store(err.Error())
	}
	return err == nil
}

func expect(got, want int) {
	if got != want {
		ok(fmt.Errorf("got %d, expected %d", got, want))
	}
}

// usage has the CPU time and the disk writes of all servers, and the memory of the largest.
func usage() (cpu, written, resident, peak float64) {
	for pid := range strings.SplitSeq(*pids, ",") {
		// The nth number behind the label.
		read := func(file, label string, n int) float64 {
			text, _ := os.ReadFile("/proc/" + pid + "/" + file)
			_, rest, found := strings.Cut(string(text), label)
			if !found {
				return 0
			}
			number, _ := strconv.ParseFloat(strings.Fields(rest)[n], 64)
			return number
		}
		cpu += (read("stat", ")", 11) + read("stat", ")", 12)) / 100
		written += read("io", "write_bytes:", 0) / (1 << 20)
		resident = max(resident, read("status", "VmRSS:", 0)/1024)
		peak = max(peak, read("status", "VmHWM:", 0)/1024)
	}
	return
}

// phase measures `work`, and the updates that another client makes beside it.
func phase(name string, work func()) {
	if slices.Contains(strings.Split(*skip, ","), name) {
		return
	}
	var waits []float64
	var over atomic.Bool
	var beside sync.WaitGroup
	lastError.Store("")
	cpuBefore, writtenBefore, _, _ := usage()
	begun := time.Now()
	beside.Go(func() {
		for len(waits) == 0 || !over.Load() {
			asked := time.Now()
			put(updater, key(rand.Intn(*objects)))
			waits = append(waits, time.Since(asked).Seconds()*1000)
			time.Sleep(10 * time.Millisecond)
		}
	})
	work()
	took := time.Since(begun)
	over.Store(true)
	beside.Wait()
	slices.Sort(waits)
	cpu, written, resident, peak := usage()
	json.NewEncoder(os.Stdout).Encode(map[string]any{
		"phase": name, "error": lastError.Load(), "seconds": took.Seconds(),
		"cpu": cpu - cpuBefore, "written": written - writtenBefore, "resident": resident,
		"peak": peak, "median": waits[len(waits)/2], "longest": waits[len(waits)-1]})
	if name == *until {
		os.Exit(0)
	}
}

func connect() *etcd.Client {
	c, err := etcd.New(etcd.Config{Endpoints: strings.Split(*endpoints, ","), Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	return c
}

// newValue differs from all others, or a state transfer would send only one of them.
func newValue() string {
	return (strconv.FormatUint(rand.Uint64(), 36) + value)[:len(value)]
}

func compact() {
	_, err := client.Compact(ctx, revision(), etcd.WithCompactPhysical())
	ok(err)
}

func put(c *etcd.Client, keys ...string) {
	limited, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	var puts []etcd.Op
	for _, key := range keys {
		puts = append(puts, etcd.OpPut(key, newValue()))
	}
	_, err := c.Txn(limited).If(etcd.Compare(etcd.ModRevision(keys[0]), ">", -1)).
		Then(puts...).Commit()
	ok(err)
}

func putAll(count int, key func(int) string) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range 64 {
		all.Go(func() {
			for {
				var keys []string
				end := int(next.Add(int64(*batch)))
				for i := end - *batch; i < min(end, count); i++ {
					keys = append(keys, key(i))
				}
				if keys == nil {
					return
				}
				put(client, keys...)
			}
		})
	}
	all.Wait()
}

func revision() int64 {
	if answer, err := client.Get(ctx, "none"); ok(err) {
		return answer.Header.Revision
	}
	return 0
}

func list(limit, at int64) {
	end := etcd.WithRange(etcd.GetPrefixRangeEnd(prefix))
	for from, count := prefix, 0; ; {
		page, err := client.Get(ctx, from, end, etcd.WithLimit(limit), etcd.WithRev(at))
		if !ok(err) {
			return
		}
		expect(count+int(page.Count), *objects)
		if count += len(page.Kvs); !page.More {
			expect(count, *objects)
			return
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
}

func stream() {
	chunks, err := client.GetStream(ctx, prefix, etcd.WithPrefix())
	if !ok(err) {
		return
	}
	count := 0
	for chunk := range chunks {
		if !ok(chunk.Err()) {
			return
		}
		count += len(chunk.Kvs)
	}
	expect(count, *objects)
}

func awaitEvents(watch etcd.WatchChan, want int) {
	count := 0
	for answer := range watch {
		if count += len(answer.Events); !ok(answer.Err()) || count >= want {
			return
		}
	}
	expect(count, want)
}

// watching ends the watches of `work` when it returns, or after ten minutes.
func watching(work func(watch func(string, ...etcd.OpOption) etcd.WatchChan)) {
	limited, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	watcher := etcd.NewWatcher(client)
	defer watcher.Close()
	work(func(key string, options ...etcd.OpOption) etcd.WatchChan {
		return watcher.Watch(limited, key, append(options, etcd.WithPrefix())...)
	})
}

func main() {
	flag.Parse()
	client, updater = connect(), connect()
	bytes := make([]byte, *size)
	rand.New(rand.NewSource(1)).Read(bytes)
	value = string(bytes)

	phase("create", func() { putAll(*objects, key) })
	phase("churn", func() {
		for range *churn {
			putAll(*objects, key)
			compact()
		}
	})
	phase("pages", func() { list(500, revision()) })
	phase("unpaged", func() { list(0, 0) })
	phase("stream", stream)
	phase("count", func() {
		for range 100 {
			answer, err := client.Get(ctx, prefix, etcd.WithPrefix(), etcd.WithCountOnly())
			if ok(err) {
				expect(int(answer.Count), *objects)
			}
		}
	})
	old := revision()
	phase("update", func() { putAll(*objects, key) })
	phase("past list", func() { list(10000, old) })
	watching(func(watch func(string, ...etcd.OpOption) etcd.WatchChan) {
		phase("past watch", func() {
			awaitEvents(watch(prefix, etcd.WithRev(old+1), etcd.WithPrevKV()), *objects)
		})
	})
	watching(func(watch func(string, ...etcd.OpOption) etcd.WatchChan) {
		since := revision() + 1
		putAll(min(*objects, 20000), key)
		phase("resume", func() {
			var watches []etcd.WatchChan
			for i := range min(*objects, 5000) {
				watches = append(watches, watch(key(i), etcd.WithRev(since)))
			}
			for _, each := range watches {
				awaitEvents(each, 1)
			}
		})
	})
	watching(func(watch func(string, ...etcd.OpOption) etcd.WatchChan) {
		for i := range 20000 {
			watch(fmt.Sprintf("/registry/configmaps/%d/", i))
		}
		putAll(5000, func(i int) string { return fmt.Sprintf("/registry/jobs/%d/%d", i%10, i) })
		phase("delete", func() {
			for i := range 10 {
				jobs := fmt.Sprintf("/registry/jobs/%d/", i)
				if answer, err := client.Delete(ctx, jobs, etcd.WithPrefix()); ok(err) {
					expect(int(answer.Deleted), 500)
				}
			}
		})
	})
	phase("compact", compact)
	phase("rest", func() { time.Sleep(5 * time.Second) })
}
