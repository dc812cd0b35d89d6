// One change from proposal to receipt, on the example cluster: go run ./example FOLDER
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.com/countersign"
)

const path = "/prod/payments/timeout_ms"

func main() {
	if len(os.Args) != 2 {
		log.Fatal("Name the folder of the cluster, such as .countersign.")
	}
	ctx, folder := context.Background(), os.Args[1]
	client := must(countersign.New(must(countersign.LoadConfig(folder))))
	defer client.Close()
	// The example cluster keeps all keys in one folder. In real life each person has only their own.
	signer := func(person string) *countersign.Signer {
		return must(countersign.LoadSigner(person, filepath.Join(folder, "people", person+".key.pem")))
	}

	_, before, err := client.List(ctx, "/prod/")
	check(err)

	change := must(client.Propose(ctx, signer("alice"), countersign.Proposal{
		Title: "Raise the payment timeout", Reason: "The bank answers slowly", Set: map[string]any{path: 2500},
	}))
	fmt.Println("alice proposed:", change.State)

	// The nodes rate each proposal in a moment. Wait for that, so that the approvers see the risk.
	for i := 0; i < 50 && must(client.Review(ctx, change.ChangeID)).Risk == ""; i++ {
		time.Sleep(100 * time.Millisecond)
	}

	for _, approver := range []string{"bob", "carol"} {
		review := must(client.Review(ctx, change.ChangeID))
		// Show the review to a person, or check it. The approval covers exactly what is in it.
		if w := review.Writes; len(w) != 1 || w[0].Path != path || string(w[0].Value) != "2500" {
			log.Fatal("This is not the change that was agreed on.")
		}
		fmt.Println(approver, "approved:", must(client.Approve(ctx, signer(approver), review, "")).State)
	}

	fmt.Printf("get: %s\n", must(client.Get(ctx, path)).Value)

	// A service would return nil, and stay in the watch. It goes on when a node fails.
	enough := errors.New("one change is enough")
	err = client.Watch(ctx, "/prod/", before, func(batch countersign.Batch) error {
		for _, entry := range batch.Entries {
			fmt.Printf("watch: %s = %s\n", entry.Path, entry.Value)
		}
		return enough
	})
	if err != enough {
		log.Fatal(err)
	}

	// Verifying needs no cluster, only a genesis.json that you trust.
	receipt := must(client.Receipt(ctx, change.ChangeID))
	clusterID := countersign.ClusterIDOf(must(os.ReadFile(filepath.Join(folder, "genesis.json"))))
	verified := must(countersign.VerifyReceipt(receipt, clusterID))
	fmt.Printf("verified: %q by %s, approved by %s\n", verified.Title, verified.Author, strings.Join(verified.Approvers, ", "))
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
