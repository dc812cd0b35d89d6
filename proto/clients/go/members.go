package countersign

import (
	"bytes"
	"crypto/x509"
	"reflect"
	"sync"
	"time"
)

const (
	askEvery             = 5 * time.Second
	askEveryWhileFailing = time.Second
	learnBackoffMax      = time.Minute
)

// members keeps the addresses and the CA current while the client is used. An idle client does nothing.
type members struct {
	learner
	// What the caller has changed after LoadConfig does not follow the folder.
	followsNodes, followsCA bool
	// Only the one goroutine that asks uses these two.
	next        func() string
	differences map[string]difference

	mutex  sync.Mutex
	folder *folder
	// known is replaced, and never edited.
	known    nodeIDs
	ca       []byte
	askedAt  time.Time
	isUnsure bool
	// The first of these is being asked. An empty address stands for the next in turn.
	toAsk []string
}

// difference has the members that a node named last, and when they are worth a closer look again.
type difference struct {
	said  nodeIDs
	pause time.Duration
	due   time.Time
}

func newMembers(config Config, l learner) *members {
	m := &members{learner: l, differences: map[string]difference{}, known: nodeIDs{}, ca: config.CA, askedAt: time.Now()}
	m.next = m.inTurn()
	for _, address := range config.Addresses {
		m.known[address] = ""
	}
	if m.folder = config.folder; m.folder != nil {
		m.followsCA = bytes.Equal(config.CA, m.folder.ca)
		m.followsNodes = reflect.DeepEqual(config.Addresses, m.folder.addresses())
	}
	if m.followsNodes {
		m.known = m.folder.nodeIDs()
	}
	return m
}

func (m *members) nodes() nodeIDs {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.known
}

func (m *members) has(address string) bool {
	_, ok := m.nodes()[address]
	return ok
}

func (m *members) roots() *x509.CertPool {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(m.ca)
	return roots
}

// inTurn gives the addresses one after another, for ever. Clients start at different ones.
func (m *members) inTurn() func() string {
	turn := time.Now().Nanosecond() / 1000
	return func() string {
		turn++
		addresses := sortedNames(m.nodes())
		return addresses[turn%len(addresses)]
	}
}

// refresh takes the outcome of a call or a watch at an address, and asks for the members if that is due. It waits for no node.
func (m *members) refresh(address string, failure error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	// A removed node still proves its successors, but may be stopped in a moment. And the question
	// after a failure may have gone to a node that is gone, so the first one that answers is asked too.
	isUrgent := saysRemoved(failure) || failure == nil && m.isUnsure
	m.isUnsure = failure != nil
	every := askEvery
	if failure != nil {
		every = askEveryWhileFailing
	}
	if !isUrgent && time.Since(m.askedAt) < every {
		return
	}
	m.askedAt = time.Now()
	m.reread()
	if _, isKnown := m.known[address]; !isKnown || failure != nil && !isUrgent {
		address = ""
	}
	if len(m.toAsk) == 0 {
		m.toAsk = []string{address}
		go m.askAll()
	} else if isUrgent && !contains(m.toAsk[1:], address) {
		m.toAsk = append(m.toAsk, address)
	}
}

// doubt has the next node that answers asked at once.
func (m *members) doubt() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.isUnsure = true
}

func saysRemoved(failure error) bool {
	refusal, ok := failure.(*Error)
	return ok && refusal.Code == "NODE_ISOLATED" && refusal.Details["removed"] == true
}

func (m *members) askAll() {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for ; len(m.toAsk) > 0; m.toAsk = m.toAsk[1:] {
		if m.folder != nil {
			m.restores = m.folder.Restores
		}
		address, known := m.toAsk[0], m.known
		m.mutex.Unlock()
		learned := m.compare(address, known)
		m.mutex.Lock()
		// The folder may have named other nodes meanwhile.
		if reflect.DeepEqual(m.known, known) {
			m.known = learned
		}
	}
}

func (m *members) reread() {
	before := m.folder
	if before == nil {
		return
	}
	m.folder = before.reread()
	if m.followsCA {
		m.ca = m.folder.ca
	}
	if !m.followsNodes || reflect.DeepEqual(m.folder.Nodes, before.Nodes) {
		return
	}
	// A restore ends all earlier nodes, also the learned ones.
	isRestored := !reflect.DeepEqual(m.folder.Restores, before.Restores)
	known := m.folder.nodeIDs()
	for address, id := range m.known {
		if !isRestored && known[address] == "" && !contains(before.addresses(), address) {
			known[address] = id
		}
	}
	m.known = known
}

func (m *members) compare(address string, known nodeIDs) nodeIDs {
	if !m.has(address) {
		address = m.next()
	}
	said, last := idsOf(m.membersAt(address, "")), m.differences[address]
	if !reflect.DeepEqual(said, last.said) {
		last = difference{pause: time.Second / 2}
	}
	if len(said) == 0 || reflect.DeepEqual(said, known) || time.Now().Before(last.due) {
		return known
	}
	learned, pause := m.learn(known), 2*last.pause
	if pause > learnBackoffMax {
		pause = learnBackoffMax
	}
	m.differences[address] = difference{said, pause, time.Now().Add(pause)}
	return learned
}
