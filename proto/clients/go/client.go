// Package countersign proposes, approves, reads and verifies changes of a Countersign cluster.
package countersign

//go:generate ../generate.sh go

import (
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/metadata"

	pb "example.com/countersign/countersignv1"
)

const readTokenLife = 5 * time.Minute

var errClosed = refuse("CANCELLED", "The client is closed.")

// Config says how to reach a cluster.
type Config struct {
	// Addresses are the client addresses of the nodes, as host:port.
	Addresses []string
	// CA is the content of ca.pem.
	CA        []byte
	ClusterID string
	// Timeout is how long each request is retried. The default is 30 seconds.
	Timeout time.Duration
	// ReadAs signs read tokens, for paths with restricted read access.
	ReadAs *Signer
	// Reader is the name of this process in staged rollouts. Without one, new values arrive with the last stage.
	Reader string
	// Labels describe the Reader, for stages that select by label.
	Labels map[string]string
	// OnResume is told why a watch goes on with another node.
	OnResume func(error)
	// Log is told when a watch cannot follow the cluster, and when it can again. The default is the standard logger.
	Log *log.Logger

	folder *folder
}

// LoadConfig reads cluster.json and ca.pem of a folder such as .countersign. The client rereads the
// addresses and the CA there, unless you set your own.
func LoadConfig(directory string) (Config, error) {
	f, err := readFolder(directory)
	if err != nil {
		return Config{}, err
	}
	return Config{Addresses: f.addresses(), CA: f.ca, ClusterID: f.ClusterID, folder: f}, nil
}

// Client finds the leader and retries requests. Goroutines can share one.
type Client struct {
	config  Config
	clock   *clock
	members *members
	reader  *pb.Reader
	leader  atomic.Value
	closed  context.Context
	close   context.CancelFunc
	// unset has the prefixes that were found empty, and have had no value since.
	unset sync.Map
	// ended has, by prefix, what a watch had logged when it failed, as after a restore. The next one logs the recovery.
	ended sync.Map

	mutex       sync.Mutex
	connections map[string]*connection
}

// New connects to a node only when it is needed.
func New(config Config) (*Client, error) {
	if len(config.Addresses) == 0 || !x509.NewCertPool().AppendCertsFromPEM(config.CA) || !hex32(config.ClusterID) {
		return nil, refuse("INPUT_INVALID", "The configuration needs Addresses, a CA in PEM, and a ClusterID of 64 hex digits.")
	}
	if config.Timeout == 0 {
		config.Timeout = 30 * time.Second
	}
	if config.Log == nil {
		config.Log = log.Default()
	}
	c := &Client{clock: newClock(), config: config, connections: map[string]*connection{}}
	c.members = newMembers(config, learner{clusterID: config.ClusterID, ask: c.ask})
	if config.Reader != "" {
		c.reader = &pb.Reader{Unit: config.Reader}
		for _, name := range sortedNames(config.Labels) {
			c.reader.Labels = append(c.reader.Labels, &pb.Label{Name: name, Value: config.Labels[name]})
		}
	} else if len(config.Labels) > 0 {
		return nil, refuse("INPUT_INVALID", "Labels needs Reader.")
	}
	c.leader.Store(config.Addresses[0])
	c.closed, c.close = context.WithCancel(context.Background())
	return c, nil
}

// Close also ends all watches.
func (c *Client) Close() {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.close()
	for _, conn := range c.connections {
		conn.Close()
	}
}

// Entry is the content of a path. It is Deleted only in a Batch.
type Entry struct {
	Write
	// ModRevision is the log index of the write.
	ModRevision uint64
	// ChangeID is empty for what genesis wrote.
	ChangeID string
}

// Get returns the current value, as the leader says. It fails with UNKNOWN_PATH.
func (c *Client) Get(ctx context.Context, path string) (Entry, error) {
	var response pb.GetEntryResponse
	if err := c.call(ctx, "Config/Get", &pb.GetEntryRequest{Path: path, Reader: c.reader}, &response); err != nil {
		return Entry{}, err
	}
	c.noteGiven(path)
	return entryOf(response.Entry, response.Entry.GetChangeId())
}

// List returns the values under a prefix. Watch after the revision to miss nothing.
func (c *Client) List(ctx context.Context, prefix string) (entries []Entry, revision uint64, err error) {
	request := &pb.ListEntriesRequest{Prefix: prefix, Reader: c.reader}
	for {
		var page pb.ListEntriesResponse
		if err := c.call(ctx, "Config/List", request, &page); err != nil {
			return nil, 0, err
		}
		if request.After == "" {
			revision = page.Revision
		}
		for _, each := range page.Entries {
			entry, err := entryOf(each, each.ChangeId)
			if err != nil {
				return nil, 0, err
			}
			c.noteGiven(entry.Path)
			entries = append(entries, entry)
		}
		if request.After = page.Next; page.Next == "" {
			if len(entries) == 0 {
				c.unset.Store(prefix, true)
			}
			return entries, revision, nil
		}
	}
}

// Receipt returns the receipt of an active change. It is not verified yet: pass it to VerifyReceipt.
func (c *Client) Receipt(ctx context.Context, changeID string) ([]byte, error) {
	return c.receipt(ctx, &pb.GetReceiptRequest{ChangeId: changeID})
}

// ReceiptWithLineage also asks for the proof of its keys from genesis. A cluster that was founded at
// feature level 11 or later always sends it.
func (c *Client) ReceiptWithLineage(ctx context.Context, changeID string) ([]byte, error) {
	return c.receipt(ctx, &pb.GetReceiptRequest{ChangeId: changeID, Lineage: true})
}

func (c *Client) receipt(ctx context.Context, request *pb.GetReceiptRequest) ([]byte, error) {
	var response pb.GetReceiptResponse
	err := c.call(ctx, "Audit/GetReceipt", request, &response)
	return response.Receipt, err
}

type writtenPath interface {
	GetPath() string
	GetModRevision() uint64
	GetContent() *pb.EntryContent
}

func entryOf(written writtenPath, changeID string) (Entry, error) {
	write := Write{Path: written.GetPath()}
	switch content := written.GetContent().GetContent().(type) {
	case *pb.EntryContent_ValueJson:
		write.Value = content.ValueJson
	case *pb.EntryContent_Detached:
		write.Value = content.Detached.GetValueJson()
	case *pb.EntryContent_Sealed:
		write.Sealed = &Sealed{content.Sealed.GetCiphertext(), content.Sealed.GetKeyReference()}
	case *pb.EntryContent_Deleted:
		write.Deleted = true
	default:
		return Entry{}, refuse("VERSION_UNKNOWN", "This version cannot read the value of %s. Update the client.", write.Path)
	}
	return Entry{write, written.GetModRevision(), changeID}, nil
}

func (c *Client) withReadToken(ctx context.Context) (context.Context, error) {
	if c.config.ReadAs == nil {
		return ctx, nil
	}
	envelope, err := c.config.ReadAs.sign("read", object{
		"clusterId": c.config.ClusterID, "audience": "countersign", "notAfter": c.clock.nowMs() + readTokenLife.Milliseconds(),
	})
	if err != nil {
		return nil, err
	}
	// encoding/json writes bytes in base64, as DSSE has them.
	token, err := json.Marshal(object{
		"payload": envelope.Body, "payloadType": envelope.PayloadType,
		"signatures": []object{{"keyid": envelope.KeyId, "sig": envelope.Signature}},
	})
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+base64.RawURLEncoding.EncodeToString(token)), err
}
