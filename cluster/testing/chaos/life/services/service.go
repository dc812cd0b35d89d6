// A service that prints its one setting, and sets up no logging: service FOLDER PREFIX
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"example.com/countersign"
)

func main() {
	ctx, folder, prefix := context.Background(), os.Args[1], os.Args[2]
	config, err := countersign.LoadConfig(folder)
	check(err)
	client, err := countersign.New(config)
	check(err)
	for {
		entries, revision, err := client.List(ctx, prefix)
		check(err)
		show(entries)
		err = client.Watch(ctx, prefix, revision, func(batch countersign.Batch) error {
			show(batch.Entries)
			return nil
		})
		if countersign.CodeOf(err) != "COMPACTED" {
			log.Fatal(err)
		}
	}
}

func show(entries []countersign.Entry) {
	for _, entry := range entries {
		fmt.Printf("value=%s\n", entry.Value)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
