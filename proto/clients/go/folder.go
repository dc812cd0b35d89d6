package countersign

import (
	"crypto/x509"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
)

// folder has the public files of a cluster folder.
type folder struct {
	ClusterID string
	Nodes     []listedNode
	Restores  []string
	directory string
	ca        []byte
}

type listedNode struct{ ID, Client string }

func readFolder(directory string) (*folder, error) {
	f := &folder{}
	data, err := os.ReadFile(filepath.Join(directory, "cluster.json"))
	if err == nil {
		err = json.Unmarshal(data, f)
	}
	if err == nil {
		f.ca, err = os.ReadFile(filepath.Join(directory, "ca.pem"))
	}
	if err == nil {
		f.directory, err = filepath.Abs(directory)
	}
	if err != nil {
		return nil, refuse("INPUT_INVALID", "%s needs the cluster.json and ca.pem of a cluster: %v.", directory, err)
	}
	return f, nil
}

// reread ignores files that are half written, or that would lead to another cluster or to a drill.
func (f *folder) reread() *folder {
	isNewDrill := func(name string) bool { return strings.HasPrefix(name, "drill:") && !contains(f.Restores, name) }
	now, err := readFolder(f.directory)
	if err != nil || len(now.Nodes) == 0 || !x509.NewCertPool().AppendCertsFromPEM(now.ca) {
		return f
	}
	if now.ClusterID != f.ClusterID || some(now.Restores, isNewDrill) {
		return f
	}
	return now
}

func (f *folder) addresses() []string {
	return mapped(f.Nodes, func(node listedNode) string { return node.Client })
}

func (f *folder) nodeIDs() nodeIDs {
	ids := nodeIDs{}
	for _, node := range f.Nodes {
		ids[node.Client] = node.ID
	}
	return ids
}
