// go-redis repeats a pipeline whose first reply is TRYAGAIN. No write may then be applied twice.
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"

	"github.com/redis/go-redis/v9"
)

func main() {
	ctx := context.Background()
	client := redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + os.Args[1]})
	defer client.Close()
	if err := client.Ping(ctx).Err(); err != nil {
		panic(err)
	}
	fmt.Println("connect")

	input := bufio.NewReader(os.Stdin)
	for round := 0; round < 5; round++ {
		key := fmt.Sprint("go:retried:", round)
		fmt.Println("stall") // The node has no quorum when the line comes, and gets it back soon.
		input.ReadString('\n')
		pipe := client.Pipeline()
		first := pipe.Incr(ctx, key)
		pipe.Exists(ctx, key)
		second := pipe.Incr(ctx, key)
		pipe.Exec(ctx)
		hasGap := first.Err() != nil && second.Err() == nil
		if hasGap || first.Val() > 1 || second.Val() > 2 {
			fmt.Fprintf(os.Stderr, "%v; %v\n", first, second)
			os.Exit(1)
		}
	}
	fmt.Println("retry")
}
