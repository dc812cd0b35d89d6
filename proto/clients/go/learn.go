package countersign

import (
	"encoding/json"
	"regexp"

	"google.golang.org/protobuf/proto"

	pb "example.com/countersign/countersignv1"
)

// Bounds the work that one node's answer can cause.
const claimsMax = 16

var addressPattern = regexp.MustCompile(`^([A-Za-z0-9._-]{1,253}|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}$`)

// nodeIDs has node ids by address. The id of a given address is empty until a node announces it.
type nodeIDs = map[string]string

type learner struct {
	clusterID string
	// ask calls one node once. The certificate must name the id, or the address if the id is empty.
	ask func(address, id, method string, request, response proto.Message) error
	// The names of the restores in the cluster folder.
	restores []string
}

type membersAnswer struct {
	// id is shown by the certificate.
	id      string
	members []*pb.MemberAddress
}

func (a *membersAnswer) names(id string) bool {
	return some(a.members, func(each *pb.MemberAddress) bool { return each.Id == id })
}

// A node that knows of its own removal does not name itself.
func (a *membersAnswer) isOfMember() bool { return a.names(a.id) }

// learn asks the known nodes which have joined, moved or left. One node's word changes nothing:
//
//   - A node is added if its approval is proven, and it answers with the CA's certificate for its id.
//   - An address is replaced in the same way, but only if the old one is silent.
//   - A node is dropped if it is silent, and half of the nodes, at least two, say that it is no member.
func (l learner) learn(known nodeIDs) nodeIDs {
	nodes, answers := nodeIDs{}, map[string]*membersAnswer{}
	take := func(address string, answer *membersAnswer) {
		if answer != nil {
			nodes[address], answers[answer.id] = answer.id, answer
		}
	}
	for address, id := range known {
		take(address, l.hear(address, id))
	}
	for _, claimant := range sortedNames(nodes) {
		claims := filtered(answers[nodes[claimant]].members, func(each *pb.MemberAddress) bool {
			return answers[each.Id] == nil && nodes[each.Client] == "" && known[each.Client] != each.Id
		})
		for i := 0; i < len(claims) && i < claimsMax; i++ {
			take(claims[i].Client, l.meet(claimant, claims[i].Id, claims[i].Client))
		}
	}
	silent := filtered(sortedNames(known), func(address string) bool {
		return nodes[address] == "" && answers[known[address]] == nil
	})
	all := len(nodes) + len(silent)
	for _, address := range silent {
		id := known[address]
		denying := len(filtered(sortedNames(answers), func(each string) bool {
			return answers[each].isOfMember() && !answers[each].names(id)
		}))
		if id == "" || denying < 2 || 2*denying < all {
			nodes[address] = id
		}
	}
	return nodes
}

// membersAt returns what one node says, or nil if it does not answer.
func (l learner) membersAt(address, id string) []*pb.MemberAddress {
	var files pb.GetFilesResponse
	if l.ask(address, id, "Invitations/GetFiles", &pb.GetFilesRequest{OnlyAddresses: true}, &files) != nil {
		return nil
	}
	return files.Members
}

func idsOf(members []*pb.MemberAddress) nodeIDs {
	ids := nodeIDs{}
	for _, each := range members {
		ids[each.Client] = each.Id
	}
	return ids
}

func (l learner) hear(address, id string) *membersAnswer {
	if id == "" {
		// No node announces the address of a proxy or an edge, so that stays the only way to the cluster.
		if id = idsOf(l.membersAt(address, ""))[address]; id == "" {
			return nil
		}
	}
	if members := l.membersAt(address, id); len(members) > 0 {
		return &membersAnswer{id, members}
	}
	return nil
}

// meet has the node that makes a claim also prove it, so that no other one can hold the proof back.
func (l learner) meet(claimant, id, address string) *membersAnswer {
	if !addressPattern.MatchString(address) {
		return nil
	}
	incarnation := l.approved(claimant, id).text("incarnation")
	if incarnation == "" {
		return nil
	}
	answer := l.hear(address, id)
	if answer == nil || !answer.isOfMember() {
		return nil
	}
	// The node of a drill has a certificate of the same CA, and may have the same id.
	var status pb.StatusResponse
	if l.ask(address, "", "Cluster/Status", &pb.StatusRequest{}, &status) != nil || status.Incarnation != incarnation {
		return nil
	}
	return answer
}

// approved returns the document of a node, if a receipt or genesis proves it.
func (l learner) approved(claimant, id string) (document object) {
	path := "/sys/nodes/" + id
	var found pb.GetEntryResponse
	if l.ask(claimant, "", "Config/Get", &pb.GetEntryRequest{Path: path, Local: true}, &found) != nil {
		return nil
	}
	if found.Entry.GetChangeId() == "" {
		return l.founder(claimant, id)
	}
	var proof pb.GetReceiptResponse
	if l.ask(claimant, "", "Audit/GetReceipt", &pb.GetReceiptRequest{ChangeId: found.Entry.ChangeId, Local: true}, &proof) != nil {
		return nil
	}
	change, err := verifyAcrossRestores(proof.Receipt, l.clusterID, l.restores)
	if err != nil || change.Rollback != nil || change.UndoneBy != nil {
		return nil
	}
	setsAutopilot := some(change.Writes, func(write Write) bool { return write.Path == "/sys/cluster/autopilot" })
	if setsAutopilot && found.Entry.ModRevision > change.Index {
		// The autopilot has promoted it, on behalf of this change.
		return change.nodes.object(id)
	}
	for _, write := range change.Writes {
		if write.Path == path && json.Unmarshal(write.Value, &document) == nil {
			return document
		}
	}
	return nil
}

func (l learner) founder(claimant, id string) object {
	var files pb.GetFilesResponse
	if l.ask(claimant, "", "Invitations/GetFiles", &pb.GetFilesRequest{}, &files) != nil {
		return nil
	}
	var genesis object
	if data := []byte(files.Genesis); ClusterIDOf(data) != l.clusterID || json.Unmarshal(data, &genesis) != nil {
		return nil
	}
	for _, node := range genesis.objects("nodes") {
		if node.text("id") == id {
			return node
		}
	}
	return nil
}
