// The RESP cases of features.py.
package main

import (
	"slices"

	"github.com/redis/go-redis/v9"
)

const (
	sumLengths = "local n = 0 for i = 1, #KEYS do n = n + #redis.call('get', KEYS[i]) end return n"
	chase      = "local k = KEYS[1] for i = 1, 50 do k = redis.call('get', k) end return k"
	rateLimit  = "local n = redis.call('incr', KEYS[1]) return redis.call('expire', KEYS[1], 3600)"
)

// dialResp makes one connection, which repeats no command.
func dialResp() *redis.Client {
	options := must(redis.ParseURL(url))
	options.MaxRetries, options.PoolSize, options.ReadTimeout = -1, 1, -1
	connection := redis.NewClient(options)
	check(connection.Ping(ctx).Err())
	return connection
}

func pairs(prefix string, first, count int) (words []any) {
	for i := first; i < first+count; i++ {
		words = append(words, key(prefix, i), value(smallSize, i))
	}
	return words
}

func seedResp() {
	connection := dialResp()
	for first := 0; first < smallKeys; first += 1000 {
		check(connection.MSet(ctx, pairs("s/", first, 1000)...).Err())
	}
	for i := range 50 {
		check(connection.Set(ctx, key("p/", i), key("p/", i+1), 0).Err())
	}
	for _, name := range []string{"large", "growing"} {
		check(connection.Set(ctx, name, value(largeSize, 0), 0).Err())
	}
}

func connected(name string, calls, clients int, call func(*redis.Client)) benchmark {
	return benchmark{name, calls, clients, func() func(int) {
		connections := each(clients, func(int) *redis.Client { return dialResp() })
		return func(i int) { call(connections[i]) }
	}}
}

// command expects a reply of at least this size: its value, or the length of a string or array.
func command(name string, calls, clients, size int, words ...any) benchmark {
	return connected(name, calls, clients, func(connection *redis.Client) {
		got := 0
		switch reply := must(connection.Do(ctx, words...).Result()).(type) {
		case int64:
			got = int(reply)
		case string:
			got = len(reply)
		case []any:
			got = len(slices.DeleteFunc(reply, func(element any) bool { return element == nil }))
		}
		expect(min(got, size), size)
	})
}

func respCases() []benchmark {
	keys := each(1000, func(i int) any { return key("s/", i) })
	with := func(rest []any, first ...any) []any { return append(first, rest...) }
	sets := func(pipeline redis.Pipeliner) error {
		for pair := range slices.Chunk(pairs("t/", 0, 100), 2) {
			pipeline.Do(ctx, with(pair, "SET")...)
		}
		return nil
	}
	return []benchmark{
		command("GET", 200, 1, smallSize, "GET", keys[1]),
		command("GET, 20 clients", 4000, 20, smallSize, "GET", keys[1]),
		command("GET of 700 kB", 20, 1, largeSize, "GET", "large"),
		command("GETRANGE of 10 B in 700 kB", 50, 1, 10, "GETRANGE", "large", 0, 9),
		command("MGET of 1,000", 20, 1, 1000, with(keys, "MGET")...),
		command("SCAN COUNT 1000", 20, 1, 2, "SCAN", 0, "COUNT", 1000),
		command("KEYS of 20,000", 5, 1, smallKeys/100, "KEYS", "s/*99"),
		command("SET", 100, 1, 2, "SET", "t", value(smallSize, 0)),
		command("SET with EX, 20 clients", 1000, 20, 2, "SET", "e", "v", "EX", 3600),
		command("SET of 700 kB", 5, 1, 2, "SET", "t", value(largeSize, 0)),
		command("MSET of 1,000", 10, 1, 2, with(pairs("t/", 0, 1000), "MSET")...),
		command("INCR, 20 clients", 1000, 20, 1, "INCR", "n"),
		command("EXPIRE of 700 kB, 20 clients", 100, 20, 1, "EXPIRE", "growing", 3600),
		command("APPEND to 700 kB, 20 clients", 100, 20, largeSize, "APPEND", "growing", "v"),
		connected("pipeline of 100 SETs", 20, 1, func(connection *redis.Client) {
			must(connection.Pipelined(ctx, sets))
		}),
		connected("MULTI of 100 SETs", 20, 1, func(connection *redis.Client) {
			must(connection.TxPipelined(ctx, sets))
		}),
		{"SET to one subscriber", 100, 1, func() func(int) {
			connection := dialResp()
			subscription := dialResp().Subscribe(ctx, "__keyspace@0__:fan")
			must(subscription.Receive(ctx))
			return func(int) {
				check(connection.Set(ctx, "fan", "v", 0).Err())
				expect(must(subscription.ReceiveMessage(ctx)).Payload, "set")
			}
		}},
		command("EVAL without keys", 200, 1, 1, "EVAL", "return 1", 0),
		command("EVAL of a rate limiter, 20 clients", 400, 20, 1, "EVAL", rateLimit, 1, "limit"),
		command("EVAL of 100 GETs", 20, 1, 100*smallSize, with(keys[:100], "EVAL", sumLengths, 100)...),
		command("EVAL of 50 dependent GETs", 20, 1, 8, "EVAL", chase, 1, key("p/", 0)),
	}
}
