// The clients of features.py. Each case checks its responses, and exits with 1 on a failure.
//
//	load list                           prints the API and the name of each case
//	load fill URL PREFIX COUNT SIZE     writes keys, and prints the revision
//	load seed URL                       writes the keys that the cases read
//	load run URL API NAME               runs one case
//
// A run prints a line when it is prepared, and waits for one. It then makes its calls, prints
// their number, and exits once its input is closed.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	smallKeys, smallSize   = 20_000, 100 // under "s/"
	mediumKeys, mediumSize = 2_000, 4096 // under "m/"
	largeSize              = 700_000     // of "large"
)

var (
	ctx    = context.Background()
	url    string
	client *etcd.Client
	prefix = etcd.WithPrefix()
	noise  = func() string {
		bytes := make([]byte, largeSize)
		rand.New(rand.NewSource(1)).Read(bytes)
		return base64.StdEncoding.EncodeToString(bytes)
	}()
)

// A benchmark prepares, and returns one call.
type benchmark struct {
	name    string
	calls   int
	clients int // share the calls
	prepare func() func(client int)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect[T comparable](got, want T) {
	if got != want {
		log.Fatalf("got %.100v, expected %.100v", fmt.Sprint(got), fmt.Sprint(want))
	}
}

func each[T any](count int, one func(int) T) (all []T) {
	for i := range count {
		all = append(all, one(i))
	}
	return all
}

func together(count int, work func(int)) {
	var group sync.WaitGroup
	for i := range count {
		group.Go(func() { work(i) })
	}
	group.Wait()
}

func key(prefix string, i int) string { return fmt.Sprintf("%s%06d", prefix, i) }
func value(size, i int) string        { return noise[i*7919%100_003:][:size] }
func b64(text string) string          { return base64.StdEncoding.EncodeToString([]byte(text)) }

func dial() *etcd.Client {
	return must(etcd.New(etcd.Config{Endpoints: []string{url}, Logger: zap.NewNop()}))
}

func txn(compares []etcd.Cmp, ops ...etcd.Op) *etcd.TxnResponse {
	response := must(client.Txn(ctx).If(compares...).Then(ops...).Commit())
	expect(response.Succeeded, true)
	expect(len(response.Responses), len(ops))
	return response
}

func fill(prefix string, count, size int, options ...etcd.OpOption) (revision int64) {
	for first := 0; first < count; first += 100 {
		revision = txn(nil, each(min(100, count-first), func(i int) etcd.Op {
			return etcd.OpPut(key(prefix, first+i), value(size, first+i), options...)
		})...).Header.Revision
	}
	return revision
}

func body(response *http.Response, err error) string {
	check(err)
	defer response.Body.Close()
	var text strings.Builder
	must(io.Copy(&text, response.Body))
	if response.StatusCode != http.StatusOK {
		log.Fatalf("%s: %.200s", response.Status, text.String())
	}
	return text.String()
}

func shared(name string, calls, clients int, call func(client int)) benchmark {
	return benchmark{name, calls, clients, func() func(int) { return call }}
}

func repeated(name string, calls int, call func()) benchmark {
	return shared(name, calls, 1, func(int) { call() })
}

func put(name string, calls, clients, size int) benchmark {
	return shared(name, calls, clients, func(i int) {
		must(client.Put(ctx, key("t/", i), value(size, i)))
	})
}

func puts(name string, calls, size int) benchmark {
	ops := each(128, func(i int) etcd.Op { return etcd.OpPut(key("t/", i), value(size, i)) })
	return repeated(name, calls, func() { txn(nil, ops...) })
}

func get(name string, calls, found int, from string, options ...etcd.OpOption) benchmark {
	return repeated(name, calls, func() {
		expect(len(must(client.Get(ctx, from, options...)).Kvs), found)
	})
}

func watch(key string, options ...etcd.OpOption) etcd.WatchChan {
	channel := client.Watch(ctx, key, append(options, etcd.WithCreatedNotify())...)
	expect((<-channel).Created, true)
	return channel
}

func fanOut(name string, calls, watchers, size int) benchmark {
	return benchmark{name, calls, 1, func() func(int) {
		channels := each(watchers, func(int) etcd.WatchChan { return watch("fan") })
		return func(int) {
			must(client.Put(ctx, "fan", value(size, 0)))
			for _, channel := range channels {
				expect(len((<-channel).Events), 1)
			}
		}
	}}
}

func handOver(name string, turn func(*concurrency.Session)) benchmark {
	return benchmark{name, 40, 8, func() func(int) {
		sessions := each(8, func(int) *concurrency.Session {
			return must(concurrency.NewSession(client, concurrency.WithTTL(3600)))
		})
		return func(i int) { turn(sessions[i]) }
	}}
}

func grant() etcd.LeaseID { return must(client.Grant(ctx, 3600)).ID }

func leased(name string, calls, clients, keys int, call func(etcd.LeaseID)) benchmark {
	return benchmark{name, calls, clients, func() func(int) {
		id := grant()
		fill("leased/", keys, 16, etcd.WithLease(id))
		return func(int) { call(id) }
	}}
}

func keepAlive(id etcd.LeaseID) { must(client.KeepAliveOnce(ctx, id)) }

func grpcCases() []benchmark {
	byValue := etcd.WithSort(etcd.SortByValue, etcd.SortAscend)
	return []benchmark{
		// These two come first, since their time grows with the MVCC history.
		repeated("HashKV of 11 MB", 1, func() { must(client.HashKV(ctx, url, 0)) }),
		repeated("Snapshot of 11 MB", 1, func() {
			size := must(io.Copy(io.Discard, must(client.SnapshotWithVersion(ctx)).Snapshot))
			expect(size > mediumKeys*mediumSize, true)
		}),
		put("put of 100 B", 100, 1, 100),
		put("put of 100 B, 50 clients", 1000, 50, 100),
		put("put of 700 kB", 5, 1, largeSize),
		puts("Txn of 128 puts of 100 B", 30, 100),
		puts("Txn of 128 puts of 6 kB", 5, 6000),
		repeated("Txn of 128 gets", 20, func() {
			gets := each(128, func(i int) etcd.Op { return etcd.OpGet(key("s/", i*100)) })
			expect(txn(nil, gets...).Responses[127].GetResponseRange().Count, 1)
		}),
		repeated("Txn of 128 compares of 4 KiB and a put", 10, func() {
			txn(each(128, func(i int) etcd.Cmp {
				return etcd.Compare(etcd.Value(key("m/", i)), "!=", "x")
			}), etcd.OpPut("t", "v"))
		}),
		repeated("Txn of a compare of 20,000 keys and a put", 3, func() {
			exist := etcd.Compare(etcd.Version("s/"), ">", 0).WithPrefix()
			txn([]etcd.Cmp{exist}, etcd.OpPut("t", "v"))
		}),
		repeated("Txn of a put and a range of 2,000 × 4 KiB", 2, func() {
			response := txn(nil, etcd.OpPut("t", "v"), etcd.OpGet("m/", prefix))
			expect(len(response.Responses[1].GetResponseRange().Kvs), mediumKeys)
		}),
		get("get", 200, 1, key("s/", 1)),
		get("get, serializable", 400, 1, key("s/", 1), etcd.WithSerializable()),
		get("get of 700 kB", 10, 1, "large"),
		get("range of 2,000 × 4 KiB", 2, mediumKeys, "m/", prefix),
		get("range of 2,000 × 4 KiB, sorted by value", 2, mediumKeys, "m/", prefix, byValue),
		get("range of 20,000, keys only", 2, smallKeys, "s/", prefix, etcd.WithKeysOnly()),
		get("range of 20,000, sorted by value", 2, smallKeys, "s/", prefix, byValue),
		get("range of 20,000, last key", 3, 1, "s/", etcd.WithLastKey()...),
		get("range of 20,000, last revision", 3, 1, "s/", etcd.WithLastRev()...),
		get("range of 20,000, filtered by revision", 3, 0, "s/", prefix, etcd.WithMinModRev(1<<40)),
		{"delete of 2,000 × 4 KiB with prev_kv", 1, 1, func() func(int) {
			fill("d/", 2000, 4096)
			return func(int) {
				expect(len(must(client.Delete(ctx, "d/", prefix, etcd.WithPrevKV())).PrevKvs), 2000)
			}
		}},
		repeated("lease grant", 100, func() { grant() }),
		repeated("lease grant and revoke", 50, func() { must(client.Revoke(ctx, grant())) }),
		leased("lease keep-alive", 100, 1, 0, keepAlive),
		leased("lease keep-alive, 100 clients", 1000, 100, 0, keepAlive),
		leased("lease keep-alive, 5,000 keys", 50, 1, 5000, keepAlive),
		leased("lease attach, 5,000 keys", 50, 1, 5000, func(id etcd.LeaseID) {
			must(client.Put(ctx, "attached", "v", etcd.WithLease(id)))
		}),
		leased("lease time to live", 100, 1, 0, func(id etcd.LeaseID) {
			expect(must(client.TimeToLive(ctx, id)).GrantedTTL, 3600)
		}),
		leased("lease time to live, 5,000 keys", 5, 1, 5000, func(id etcd.LeaseID) {
			expect(len(must(client.TimeToLive(ctx, id, etcd.WithAttachedKeys())).Keys), 5000)
		}),
		leased("lease revoke, 5,000 keys", 1, 1, 5000, func(id etcd.LeaseID) {
			must(client.Revoke(ctx, id))
		}),
		handOver("lock, 8 clients", func(session *concurrency.Session) {
			mutex := concurrency.NewMutex(session, "lock")
			check(mutex.Lock(ctx))
			check(mutex.Unlock(ctx))
		}),
		handOver("election, 8 clients", func(session *concurrency.Session) {
			election := concurrency.NewElection(session, "election")
			check(election.Campaign(ctx, "v"))
			check(election.Resign(ctx))
		}),
		fanOut("put to one watcher", 100, 1, 100),
		fanOut("put to 1,000 watchers", 5, 1000, 100),
		fanOut("put of 100 kB to 100 watchers", 3, 100, 100_000),
		{"put beside 2,000 prefix watchers", 50, 1, func() func(int) {
			each(2000, func(i int) etcd.WatchChan { return watch(key("other/", i), prefix) })
			return func(int) { must(client.Put(ctx, "t", "v")) }
		}},
		{"watch of 2,000 × 4 KiB from the past", 1, 1, func() func(int) {
			first := must(client.Get(ctx, key("m/", 0))).Kvs[0].ModRevision
			return func(int) {
				channel := client.Watch(ctx, "m/", prefix, etcd.WithRev(first))
				for seen := 0; seen < mediumKeys; {
					events := len((<-channel).Events)
					expect(events > 0, true)
					seen += events
				}
			}
		}},
		repeated("watch create and cancel", 50, func() {
			scope, cancel := context.WithCancel(ctx)
			defer cancel()
			expect((<-client.Watch(scope, "w", etcd.WithCreatedNotify())).Created, true)
		}),
		repeated("connect and get", 20, func() {
			fresh := dial()
			defer fresh.Close()
			must(fresh.Get(ctx, "t", etcd.WithSerializable()))
		}),
		repeated("Status", 50, func() { must(client.Status(ctx, url)) }),
		repeated("MemberList", 50, func() { must(client.MemberList(ctx)) }),
	}
}

func post(name string, calls int, method string, found int, fields ...string) benchmark {
	var members []string
	for pair := range slices.Chunk(fields, 2) {
		members = append(members, `"`+pair[0]+`":"`+b64(pair[1])+`"`)
	}
	request := "{" + strings.Join(members, ",") + "}"
	return repeated(name, calls, func() {
		text := body(http.Post(url+"/v3/kv/"+method, "application/json", strings.NewReader(request)))
		expect(strings.Count(text, `"mod_revision"`), found)
	})
}

func jsonCases() []benchmark {
	return []benchmark{
		post("put of 100 B", 100, "put", 0, "key", "t", "value", value(100, 0)),
		post("put of 700 kB", 3, "put", 0, "key", "t", "value", value(largeSize, 0)),
		post("get", 100, "range", 1, "key", key("s/", 1)),
		post("get of 700 kB", 5, "range", 1, "key", "large"),
		post("range of 2,000 × 4 KiB", 1, "range", mediumKeys, "key", "m/", "range_end", "m0"),
		repeated("/metrics", 10, func() { body(http.Get(url + "/metrics")) }),
		repeated("/health", 50, func() { body(http.Get(url + "/health")) }),
	}
}

func tlsCases() []benchmark {
	// P-256, since the servers' libraries prefer different key exchanges.
	config := &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP256}}
	fresh := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	return []benchmark{repeated("connect", 50, func() { body(fresh.Get(url + "/version")) })}
}

func authCases() []benchmark {
	return []benchmark{
		repeated("Authenticate", 3, func() { must(client.Authenticate(ctx, "root", "password")) }),
	}
}

func (b benchmark) run() {
	call := b.prepare()
	input := bufio.NewReader(os.Stdin)
	fmt.Println("ready")
	must(input.ReadString('\n'))
	together(b.clients, func(i int) {
		for range b.calls / b.clients {
			call(i)
		}
	})
	fmt.Println(b.calls / b.clients * b.clients)
	must(io.Copy(io.Discard, input))
}

func main() {
	log.SetFlags(0)
	time.AfterFunc(time.Minute, func() { log.Fatal("timed out after 60 s") })
	apis := map[string]func() []benchmark{
		"gRPC": grpcCases, "JSON": jsonCases, "RESP": respCases, "TLS": tlsCases, "Auth": authCases,
	}
	if os.Args[1] == "list" {
		for api, cases := range apis {
			for _, b := range cases() {
				fmt.Printf("%s\t%s\n", api, b.name)
			}
		}
		return
	}
	url = os.Args[2]
	if strings.HasPrefix(url, "http:") {
		client = dial()
		client.Get(ctx, "t") // Only connects, so it may be refused.
	}
	switch words := os.Args[3:]; os.Args[1] {
	case "fill":
		fmt.Println(fill(words[0], must(strconv.Atoi(words[1])), must(strconv.Atoi(words[2]))))
	case "seed":
		if client == nil {
			seedResp()
			return
		}
		fill("s/", smallKeys, smallSize)
		fill("m/", mediumKeys, mediumSize)
		must(client.Put(ctx, "large", value(largeSize, 0)))
	case "run":
		cases := apis[words[0]]()
		cases[slices.IndexFunc(cases, func(b benchmark) bool { return b.name == words[1] })].run()
	}
}
