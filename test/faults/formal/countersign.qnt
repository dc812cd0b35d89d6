// Raft with approvals, at the granularity of src/core/raft: an action is one event of the core, followed
// by taking its output. Source: D. Ongaro, "Consensus: Bridging Theory and Practice" (2014).
// For the scope see docs/internals/fault-testing.md#formal-model. replay.ts replays traces against the core.

module countersign {
  // ---- vocabulary --------------------------------------------------------------------------

  type NodeId = str
  type Person = str
  type Change = str

  type Command =
    | Noop
    | Propose({ change: Change, author: Person })
    | Approve({ change: Change, person: Person })
  type Entry = { term: int, command: Command }
  type Log = List[Entry]

  /// The rules that the mutants break. They are constant within a trace.
  type Rules = {
    // The synced vote survives a restart (3.8).
    keepsVote: bool,
    // Only entries of the leader's own term are committed by counting (3.6.2).
    commitsOwnTermOnly: bool,
    // A person who approves twice counts once.
    countsPeople: bool
  }

  type HardState = { term: int, vote: NodeId, commit: int }

  type Body =
    | PreVote({ lastIndex: int, lastTerm: int })
    | PreVoteReply(bool)
    | Vote({ lastIndex: int, lastTerm: int })
    | VoteReply(bool)
    | Append({ prevIndex: int, prevTerm: int, entries: Log, commit: int })
    | Matched(int)
    | Rejected({ rejectedIndex: int, hintIndex: int, hintTerm: int })
    | Heartbeat(int)
    | HeartbeatReply
  type Message = { from: NodeId, to: NodeId, term: int, body: Body }

  type Role = Follower | PreCandidate | Candidate | Leader

  /// A pending disk write. `last` is the index up to which it makes the log durable.
  type Write = { hard: HardState, log: Log, last: int, replies: Set[Message] }

  /// A leader's view of a peer. It probes unless `replicates` is set. `waits` means that a probe is
  /// in flight, and `nudge` that the next append is sent even if it is empty.
  type Progress = {
    nextIndex: int, matched: int, sentCommit: int, replicates: bool, waits: bool, nudge: bool
  }

  type Node = {
    role: Role, term: int, vote: NodeId, leader: NodeId,
    // True within the minimum election timeout of a leader's message. No vote is granted then (4.2.3).
    heard: bool,
    votes: NodeId -> bool, asked: bool,
    log: Log, commit: int, durable: int, writes: List[Write],
    // The index up to which the log is known to match that of the leader of `verifiedTerm`.
    verifiedTerm: int, verifiedIndex: int,
    peers: NodeId -> Progress
  }

  type Disk = { hard: HardState, log: Log }

  /// The state machine: each change's author and approvers, and the set of active changes.
  type Machine = {
    applied: int,
    authors: Change -> Person,
    approvals: Change -> List[Person],
    active: Set[Change]
  }

  /// The effects of an event, before the output is taken.
  type Step = { node: Node, send: Set[Message], replies: Set[Message] }

  /// An action and its node. The replay applies the same action to the real core.
  type Action =
    | Begin
    | TimeOut(NodeId)
    | Elapse(NodeId)
    | Beat(NodeId)
    | Submit({ node: NodeId, command: Command })
    | Deliver({ message: Message, again: bool })
    | Persist(NodeId)
    | Crash(NodeId)

  pure val ids: Set[NodeId] = Set("a", "b", "c")
  pure val people: Set[Person] = Set("p", "q", "r")
  pure val changes: Set[Change] = Set("x", "y")
  pure val nobody: NodeId = "nobody"
  pure val approvalsNeeded = 2

  pure val asTheCode: Rules = { keepsVote: true, commitsOwnTermOnly: true, countsPeople: true }
  pure val voteLostOnCrash: Rules = { ...asTheCode, keepsVote: false }
  pure val oldTermsCommitted: Rules = { ...asTheCode, commitsOwnTermOnly: false }
  pure val approvalsNotPeopleCounted: Rules = { ...asTheCode, countsPeople: false }

  // ---- state -------------------------------------------------------------------------------

  var nodes: NodeId -> Node
  var disks: NodeId -> Disk
  /// Messages in flight. They arrive in any order, or never.
  var network: Set[Message]
  var machines: NodeId -> Machine
  var rules: Rules
  /// The action that led to this state.
  var latest: Action
  /// Only for the invariants: the leader of each term, and every entry that was ever committed.
  var leaders: Set[{ term: int, node: NodeId }]
  var history: Log

  // ---- logs and majorities -----------------------------------------------------------------

  pure def smaller(i: int, j: int): int = if (i < j) i else j
  pure def greater(i: int, j: int): int = if (i > j) i else j
  pure def isMajority(voters: Set[NodeId]): bool = 2 * voters.size() > ids.size()

  /// Returns -1 beyond the end of the log.
  pure def termAt(log: Log, index: int): int =
    if (index == 0) 0 else if (index <= length(log)) log[index - 1].term else -1
  pure def lastTerm(log: Log): int = termAt(log, length(log))
  pure def upTo(log: Log, index: int): Log = log.slice(0, smaller(index, length(log)))

  pure def isUpToDate(own: Log, last: { lastIndex: int, lastTerm: int }): bool =
    if (last.lastTerm == lastTerm(own)) last.lastIndex >= length(own)
    else last.lastTerm > lastTerm(own)

  /// The last index at or below `index` whose term is at most `term`, or 0.
  pure def lastWithTermAtMost(log: Log, index: int, term: int): int =
    1.to(smaller(index, length(log))).fold(0, (best, i) =>
      if (log[i - 1].term <= term) greater(best, i) else best)

  pure def agree(one: Log, other: Log, index: int): bool = upTo(one, index) == upTo(other, index)

  // ---- the state machine -------------------------------------------------------------------

  pure val emptyMachine: Machine =
    { applied: 0, authors: Map(), approvals: Map(), active: Set() }

  def apply(machine: Machine, command: Command): Machine = {
    val counted = { ...machine, applied: machine.applied + 1 }
    match command {
      | Noop => counted
      | Propose(p) =>
          if (machine.authors.keys().contains(p.change)) counted
          else { ...counted, authors: machine.authors.put(p.change, p.author),
                          approvals: machine.approvals.put(p.change, List()) }
      | Approve(a) =>
          if (not(machine.authors.keys().contains(a.change))) counted
          else {
            val given = machine.approvals.get(a.change)
            val again = rules.countsPeople and given.select(person => person == a.person) != List()
            if (machine.authors.get(a.change) == a.person or again) counted
            else {
              val approvers = given.append(a.person)
              { ...counted, approvals: machine.approvals.put(a.change, approvers),
                         active: if (length(approvers) >= approvalsNeeded)
                                   machine.active.union(Set(a.change))
                                 else machine.active }
            }
          }
    }
  }

  /// Applies the entries that are committed and durable on this node, in order and once each.
  def caughtUp(machine: Machine, node: Node): Machine = {
    val end = smaller(node.commit, node.durable)
    if (end <= machine.applied) machine
    else node.log.slice(machine.applied, end).foldl(machine, (m, entry) => apply(m, entry.command))
  }

  // ---- roles (roles.ts) --------------------------------------------------------------------

  pure def following(node: Node, term: int, leader: NodeId): Node =
    { ...node, role: Follower, term: term, leader: leader, heard: leader != nobody,
      vote: if (term > node.term) nobody else node.vote,
      votes: Map(), asked: false, peers: Map() }

  pure def candidate(id: NodeId, node: Node): Node =
    { ...node, role: Candidate, term: node.term + 1, vote: id, leader: nobody, heard: false,
      votes: Map(), asked: false }

  /// A new leader appends a no-op, and probes each peer from the entry before it.
  pure def leading(id: NodeId, node: Node): Node = {
    val unknown = { nextIndex: length(node.log) + 1, matched: 0, sentCommit: 0,
                  replicates: false, waits: false, nudge: false }
    { ...node, role: Leader, leader: id, heard: false, votes: Map(), asked: false,
      log: node.log.append({ term: node.term, command: Noop }),
      peers: ids.exclude(Set(id)).mapBy(peer => unknown) }
  }

  pure def granted(votes: NodeId -> bool): Set[NodeId] =
    votes.keys().filter(voter => votes.get(voter))
  pure def refused(votes: NodeId -> bool): Set[NodeId] =
    votes.keys().filter(voter => not(votes.get(voter)))

  /// A leader always withholds its vote. A follower does while it has recent contact with a leader.
  pure def withholds(node: Node): bool = node.role == Leader or node.heard

  // ---- effects of an event -----------------------------------------------------------------

  pure def quiet(node: Node): Step = { node: node, send: Set(), replies: Set() }

  pure def replying(id: NodeId, node: Node, peer: NodeId, term: int, body: Body): Step =
    { node: node, send: Set(), replies: Set({ from: id, to: peer, term: term, body: body }) }

  pure def request(id: NodeId, node: Node, term: int, body: Body): Set[Message] =
    ids.exclude(Set(id)).map(peer => { from: id, to: peer, term: term, body: body })

  pure def countPreVotes(id: NodeId, node: Node): Node =
    if (isMajority(granted(node.votes))) candidate(id, node)
    else if (isMajority(refused(node.votes))) following(node, node.term, nobody)
    else node

  pure def countVotes(id: NodeId, node: Node): Node =
    if (isMajority(granted(node.votes))) leading(id, node)
    else if (isMajority(refused(node.votes))) following(node, node.term, nobody)
    else node

  /// A candidate requests votes, and counts its own, only once its term and vote are durable.
  pure def asking(id: NodeId, node: Node, disk: Disk): Step =
    if (node.role == Candidate and not(node.asked)
        and disk.hard.term == node.term and disk.hard.vote == id)
      { node: countVotes(id, { ...node, asked: true, votes: Map(id -> true) }),
        send: request(id, node, node.term,
          Vote({ lastIndex: length(node.log), lastTerm: lastTerm(node.log) })),
        replies: Set() }
    else quiet(node)

  def advanceCommit(node: Node): Node =
    if (node.role != Leader) node
    else {
      val values = Set(node.durable).union(node.peers.keys().map(p => node.peers.get(p).matched))
      val held = values.fold(0, (best, value) => {
        val others = node.peers.keys().filter(p => node.peers.get(p).matched >= value).size()
        val own = if (node.durable >= value) 1 else 0
        if (2 * (others + own) > ids.size()) greater(best, value) else best
      })
      if (held > node.commit
          and (termAt(node.log, held) == node.term or not(rules.commitsOwnTermOnly)))
        { ...node, commit: held }
      else node
    }

  // ---- receiving (election.ts, replica.ts, replication.ts) ---------------------------------

  pure def onPreVote(id: NodeId, node: Node, m: Message,
                     last: { lastIndex: int, lastTerm: int }): Step = {
    val yes = not(withholds(node)) and isUpToDate(node.log, last) and m.term > node.term
    replying(id, node, m.from, if (yes) m.term else node.term, PreVoteReply(yes))
  }

  pure def onPreVoteReply(id: NodeId, node: Node, m: Message, yes: bool): Step =
    if (node.role != PreCandidate or (yes and m.term != node.term + 1)) quiet(node)
    else quiet(countPreVotes(id, { ...node, votes: node.votes.put(m.from, yes) }))

  pure def onVote(id: NodeId, node: Node, m: Message,
                  last: { lastIndex: int, lastTerm: int }): Step = {
    val free = node.vote == m.from or (node.vote == nobody and node.leader == nobody)
    val yes = m.term == node.term and free and isUpToDate(node.log, last)
    replying(id, if (yes) { ...node, vote: m.from } else node, m.from, node.term, VoteReply(yes))
  }

  /// A reply that arrives before votes were requested belongs to an earlier campaign.
  pure def onVoteReply(id: NodeId, node: Node, m: Message, yes: bool): Step =
    if (node.role != Candidate or not(node.asked)) quiet(node)
    else quiet(countVotes(id, { ...node, votes: node.votes.put(m.from, yes) }))

  pure def heardLeader(node: Node, leader: NodeId): Node =
    if (node.leader == leader) { ...node, heard: true } else following(node, node.term, leader)

  /// Truncates only where the terms at an index differ. Truncation also lowers the durable index.
  pure def takeEntries(node: Node, prevIndex: int, entries: Log): Node = {
    val differing = 0.to(length(entries) - 1)
      .filter(i => termAt(node.log, prevIndex + i + 1) != entries[i].term)
    if (differing == Set()) node
    else {
      val first = differing.fold(length(entries), smaller)
      val kept = prevIndex + first
      val log = upTo(node.log, kept).concat(entries.slice(first, length(entries)))
      if (kept >= length(node.log)) { ...node, log: log }
      else { ...node, log: log, durable: smaller(node.durable, kept),
             verifiedIndex: smaller(node.verifiedIndex, kept),
             writes: node.writes.foldl(List(), (writes, write) =>
               writes.append({ ...write, last: smaller(write.last, kept) })) }
    }
  }

  pure def onAppend(id: NodeId, before: Node, m: Message,
      sent: { prevIndex: int, prevTerm: int, entries: Log, commit: int }): Step = {
    val node = heardLeader(before, m.from)
    if (termAt(node.log, sent.prevIndex) != sent.prevTerm) {
      val hint = lastWithTermAtMost(node.log, sent.prevIndex, sent.prevTerm)
      replying(id, node, m.from, node.term, Rejected({
        rejectedIndex: sent.prevIndex, hintIndex: hint, hintTerm: termAt(node.log, hint) }))
    } else {
      val taken = takeEntries(node, sent.prevIndex, sent.entries)
      val last = sent.prevIndex + length(sent.entries)
      val verified =
        if (taken.verifiedTerm == taken.term) greater(taken.verifiedIndex, last) else last
      replying(id, { ...taken, verifiedTerm: taken.term, verifiedIndex: verified,
                     commit: greater(taken.commit, smaller(sent.commit, last)) },
        m.from, node.term, Matched(last))
    }
  }

  pure def onHeartbeat(id: NodeId, before: Node, m: Message, commit: int): Step = {
    val node = heardLeader(before, m.from)
    val known = if (node.verifiedTerm == node.term) node.verifiedIndex else node.commit
    replying(id, { ...node, commit: greater(node.commit, smaller(commit, known)) },
      m.from, node.term, HeartbeatReply)
  }

  def onMatched(node: Node, from: NodeId, index: int): Step =
    if (node.role != Leader or index > length(node.log)) quiet(node)
    else {
      val p = node.peers.get(from)
      val matched = greater(p.matched, index)
      val nextIndex = if (p.replicates) greater(p.nextIndex, matched + 1) else matched + 1
      quiet(advanceCommit({ ...node, peers: node.peers.set(from,
        { ...p, matched: matched, nextIndex: nextIndex, replicates: true, waits: false,
          nudge: p.replicates and p.nudge }) }))
    }

  pure def onRejected(node: Node, from: NodeId,
      r: { rejectedIndex: int, hintIndex: int, hintTerm: int }): Step =
    if (node.role != Leader) quiet(node)
    else {
      val p = node.peers.get(from)
      val fit = lastWithTermAtMost(node.log, r.hintIndex, r.hintTerm)
      val isOld = r.rejectedIndex <= p.matched or (not(p.replicates) and r.rejectedIndex != p.nextIndex - 1)
      if (isOld) quiet(node)
      else {
        val nextIndex = if (p.replicates) p.matched + 1
                   else greater(smaller(r.rejectedIndex, fit + 1), p.matched + 1)
        quiet({ ...node, peers: node.peers.set(from,
          { ...p, nextIndex: nextIndex, sentCommit: 0, replicates: false, waits: false, nudge: false }) })
      }
    }

  pure def onHeartbeatReply(node: Node, from: NodeId): Step =
    if (node.role != Leader) quiet(node)
    else {
      val p = node.peers.get(from)
      quiet({ ...node, peers: node.peers.set(from,
        if (p.replicates) { ...p, nudge: p.nudge or p.matched < p.nextIndex - 1 }
        else { ...p, waits: false }) })
    }

  /// A request from an older term is answered with the current term. A stale reply is ignored.
  pure def onStale(id: NodeId, node: Node, m: Message): Step =
    match m.body {
      | Vote(_) => replying(id, node, m.from, node.term, VoteReply(false))
      | Append(sent) => replying(id, node, m.from, node.term,
          Rejected({ rejectedIndex: sent.prevIndex, hintIndex: 0, hintTerm: 0 }))
      | Heartbeat(_) => replying(id, node, m.from, node.term, HeartbeatReply)
      | _ => quiet(node)
    }

  pure def movesTerm(node: Node, body: Body): bool =
    match body {
      | PreVote(_) => false
      | PreVoteReply(yes) => not(yes)
      | Vote(_) => not(withholds(node))
      | _ => true
    }

  pure def isPreVote(body: Body): bool =
    match body {
      | PreVote(_) => true
      | _ => false
    }

  def received(id: NodeId, before: Node, m: Message): Step = {
    val node = if (m.term > before.term and movesTerm(before, m.body))
                 following(before, m.term, nobody)
               else before
    if (m.term < node.term and not(isPreVote(m.body))) onStale(id, node, m)
    else match m.body {
      | PreVote(last) => onPreVote(id, node, m, last)
      | PreVoteReply(yes) => onPreVoteReply(id, node, m, yes)
      | Vote(last) => onVote(id, node, m, last)
      | VoteReply(yes) => onVoteReply(id, node, m, yes)
      | Append(sent) => onAppend(id, node, m, sent)
      | Matched(index) => onMatched(node, m.from, index)
      | Rejected(r) => onRejected(node, m.from, r)
      | Heartbeat(commit) => onHeartbeat(id, node, m, commit)
      | HeartbeatReply => onHeartbeatReply(node, m.from)
    }
  }

  // ---- the drain: appends of a leader, and one write (replication.ts, output.ts) -----------

  pure def appendFrom(id: NodeId, node: Node, peer: NodeId, nextIndex: int): Message =
    { from: id, to: peer, term: node.term, body: Append({
        prevIndex: nextIndex - 1, prevTerm: termAt(node.log, nextIndex - 1),
        // One entry per message, so that a follower can hold an old entry without the no-op after it.
        entries: node.log.slice(nextIndex - 1, smaller(nextIndex, length(node.log))), commit: node.commit }) }

  /// Returns the appends for one peer, and its progress after them.
  pure def appendsTo(id: NodeId, node: Node, peer: NodeId): (Set[Message], Progress) = {
    val p = node.peers.get(peer)
    val last = length(node.log)
    val newsOfCommit = p.sentCommit < node.commit and p.sentCommit < p.nextIndex - 1
    if (not(p.replicates)) {
      if (p.waits) (Set(), p)
      else (Set(appendFrom(id, node, peer, p.nextIndex)), { ...p, waits: true,
              sentCommit: greater(p.sentCommit, smaller(node.commit, smaller(p.nextIndex, last))) })
    } else if (p.nextIndex <= last) {
      (p.nextIndex.to(last).map(nextIndex => appendFrom(id, node, peer, nextIndex)), { ...p, nudge: false,
        nextIndex: last + 1, sentCommit: greater(p.sentCommit, smaller(node.commit, last)) })
    } else if (p.nudge or newsOfCommit) {
      (Set(appendFrom(id, node, peer, p.nextIndex)), { ...p, nudge: false,
        sentCommit: greater(p.sentCommit, smaller(node.commit, p.nextIndex - 1)) })
    } else (Set(), p)
  }

  pure def withAppends(id: NodeId, step: Step): Step =
    if (step.node.role != Leader) step
    else step.node.peers.keys().fold(step, (sum, peer) => {
      val sent = appendsTo(id, step.node, peer)
      { ...sum, send: sum.send.union(sent._1),
        node: { ...sum.node, peers: sum.node.peers.set(peer, sent._2) } }
    })

  /// Puts all effects of an event into one write, which the replies wait for. A change of only the
  /// commit index causes no write.
  pure def withWrite(disk: Disk, step: Step): Step = {
    val node = step.node
    val owed = length(node.writes)
    val hard = if (owed == 0) disk.hard else node.writes[owed - 1].hard
    val log = if (owed == 0) disk.log else node.writes[owed - 1].log
    val moved = node.term != hard.term or node.vote != hard.vote
    val grown = node.log != log
    if (not(moved) and not(grown) and step.replies == Set()) step
    else {
      val written = if (moved or grown) { term: node.term, vote: node.vote, commit: node.commit }
                    else hard
      { ...step, node: { ...node, writes: node.writes.append({
          hard: written, log: node.log, last: length(node.log), replies: step.replies }) } }
    }
  }

  // ---- the beginning, and the end of each action --------------------------------------------

  pure val fresh: Node =
    { role: Follower, term: 0, vote: nobody, leader: nobody, heard: false,
      votes: Map(), asked: false,
      log: List(), commit: 0, durable: 0, writes: List(),
      verifiedTerm: 0, verifiedIndex: 0, peers: Map() }

  /// Only the contents of the disk survive a restart.
  def restarted(disk: Disk): Node =
    { ...fresh, term: disk.hard.term, vote: if (rules.keepsVote) disk.hard.vote else nobody,
      log: disk.log, commit: disk.hard.commit, durable: length(disk.log) }

  action initBy(given: Rules): bool = {
    val blank = { hard: { term: 0, vote: nobody, commit: 0 }, log: List() }
    all {
      rules' = given,
      nodes' = ids.mapBy(id => fresh),
      disks' = ids.mapBy(id => blank),
      network' = Set(),
      latest' = Begin,
      machines' = ids.mapBy(id => emptyMachine),
      leaders' = Set(),
      history' = List(),
    }
  }

  action init = initBy(asTheCode)

  /// Ends every action: takes the output, adds the sent messages to the network and applies entries.
  action settle(done: Action, id: NodeId, disk: Disk, rest: Set[Message], step: Step): bool = {
    val drained = withWrite(disk, withAppends(id, step))
    val node = drained.node
    all {
      rules' = rules,
      latest' = done,
      nodes' = nodes.set(id, node),
      disks' = disks.set(id, disk),
      network' = rest.union(drained.send),
      machines' = machines.set(id, caughtUp(machines.get(id), node)),
      leaders' = if (node.role == Leader) leaders.union(Set({ term: node.term, node: id }))
                 else leaders,
      history' = if (node.commit <= length(history)) history
                 else history.concat(node.log.slice(length(history), node.commit)),
    }
  }

  // ---- actions -----------------------------------------------------------------------------

  /// The election timeout expires, and the node starts a pre-vote (9.6).
  action timeout(id: NodeId): bool = {
    val node = nodes.get(id)
    all {
      node.role != Leader,
      settle(TimeOut(id), id, disks.get(id), network, {
        node: { ...node, role: PreCandidate, leader: nobody, heard: false,
                votes: Map(id -> true), asked: false },
        send: request(id, node, node.term + 1,
          PreVote({ lastIndex: length(node.log), lastTerm: lastTerm(node.log) })),
        replies: Set() }),
    }
  }

  /// The minimum election timeout passes without leader contact, so the node grants votes again.
  action elapse(id: NodeId): bool = all {
    nodes.get(id).heard,
    settle(Elapse(id), id, disks.get(id), network, quiet({ ...nodes.get(id), heard: false })),
  }

  action heartbeat(id: NodeId): bool = {
    val node = nodes.get(id)
    all {
      node.role == Leader,
      settle(Beat(id), id, disks.get(id), network, { node: node, replies: Set(),
        send: node.peers.keys().map(peer => { from: id, to: peer, term: node.term,
          body: Heartbeat(smaller(node.peers.get(peer).matched, node.commit)) }) }),
    }
  }

  action submit(id: NodeId, command: Command): bool = {
    val node = nodes.get(id)
    all {
      node.role == Leader,
      settle(Submit({ node: id, command: command }), id, disks.get(id), network,
        quiet({ ...node, log: node.log.append({ term: node.term, command: command }) })),
    }
  }

  action propose(id: NodeId, change: Change, author: Person): bool =
    submit(id, Propose({ change: change, author: author }))

  action approve(id: NodeId, change: Change, person: Person): bool =
    submit(id, Approve({ change: change, person: person }))

  action deliver(message: Message): bool = all {
    network.contains(message),
    settle(Deliver({ message: message, again: false }), message.to, disks.get(message.to),
      network.exclude(Set(message)),
      received(message.to, nodes.get(message.to), message)),
  }

  /// Delivers a message and keeps it in the network.
  action duplicate(message: Message): bool = all {
    network.contains(message),
    settle(Deliver({ message: message, again: true }), message.to, disks.get(message.to), network,
      received(message.to, nodes.get(message.to), message)),
  }

  /// Syncs the oldest write and releases its replies.
  action persist(id: NodeId): bool = {
    val node = nodes.get(id)
    all {
      node.writes != List(),
      {
        val write = head(node.writes)
        val disk = { hard: write.hard, log: write.log }
        val synced = { ...node, writes: tail(node.writes),
                       durable: greater(node.durable, write.last) }
        val asked = asking(id, synced, disk)
        settle(Persist(id), id, disk, network.union(write.replies),
          { ...asked, node: advanceCommit(asked.node) })
      }
    }
  }

  /// The process crashes and restarts, losing all unsynced writes.
  action crash(id: NodeId): bool = all {
    rules' = rules,
    latest' = Crash(id),
    nodes' = nodes.set(id, restarted(disks.get(id))),
    machines' = machines.set(id, caughtUp(emptyMachine, restarted(disks.get(id)))),
    disks' = disks,
    network' = network,
    leaders' = leaders,
    history' = history,
  }

  // ---- random steps: what makes progress is listed more often --------------------------------

  action anyDelivery = {
    nondet message = oneOf(network)
    deliver(message)
  }
  action anyPersist = {
    nondet id = oneOf(ids.filter(n => nodes.get(n).writes != List()))
    persist(id)
  }
  action anyDuplicate = {
    nondet message = oneOf(network)
    duplicate(message)
  }
  action anyTimeout = {
    nondet id = oneOf(ids)
    timeout(id)
  }
  action anyElapse = {
    nondet id = oneOf(ids)
    elapse(id)
  }
  action anyHeartbeat = {
    nondet id = oneOf(ids)
    heartbeat(id)
  }
  action anyProposal = {
    nondet id = oneOf(ids)
    nondet change = oneOf(changes)
    nondet person = oneOf(people)
    propose(id, change, person)
  }
  action anyApproval = {
    nondet id = oneOf(ids)
    nondet change = oneOf(changes)
    nondet person = oneOf(people)
    approve(id, change, person)
  }
  action anyCrash = {
    nondet id = oneOf(ids)
    crash(id)
  }

  action progress = any { anyDelivery, anyPersist }
  action load = any { anyProposal, anyApproval, anyHeartbeat }
  action doubt = any { anyTimeout, anyElapse }
  action trouble = any { doubt, doubt, anyDuplicate, anyCrash }
  action step = any { progress, progress, progress, progress, progress, progress, load, trouble }

  // ---- invariants (3.6.3) ------------------------------------------------------------------

  val electionSafety = leaders.forall(one => leaders.forall(other =>
    one.term == other.term implies one.node == other.node))

  val logMatching = ids.forall(i => ids.forall(j => {
    val one = nodes.get(i).log
    val other = nodes.get(j).log
    1.to(smaller(length(one), length(other))).forall(index =>
      one[index - 1].term == other[index - 1].term implies agree(one, other, index))
  }))

  /// A leader has every entry that any node in the same or an earlier term knows to be committed.
  val leaderCompleteness = ids.forall(i => ids.forall(j => {
    val leader = nodes.get(i)
    val node = nodes.get(j)
    (leader.role == Leader and leader.term >= node.term) implies and {
      length(leader.log) >= node.commit,
      agree(leader.log, node.log, node.commit),
    }
  }))

  val stateMachineSafety = ids.forall(i => {
    val node = nodes.get(i)
    and { node.commit <= length(node.log), agree(node.log, history, node.commit),
          machines.get(i).applied <= smaller(node.commit, node.durable) }
  })

  /// Every committed entry is on the disks of a majority, whichever nodes are up.
  val committedIsDurable = isMajority(ids.filter(id =>
    length(disks.get(id).log) >= length(history)
      and agree(disks.get(id).log, history, length(history))))

  /// Independently of the state machine: two people other than the author approved after the proposal.
  pure def isApproved(log: Log, change: Change): bool = {
    val proposals = log.indices().filter(i => match log[i].command {
      | Propose(p) => p.change == change
      | _ => false
    })
    val first = proposals.fold(length(log), smaller)
    val author = if (proposals == Set()) nobody else match log[first].command {
      | Propose(p) => p.author
      | _ => nobody
    }
    people.filter(person => person != author and log.indices().exists(i =>
      i > first and log[i].command == Approve({ change: change, person: person })))
      .size() >= approvalsNeeded
  }

  val noneActsAlone = ids.forall(id => machines.get(id).active.forall(change =>
    isApproved(upTo(history, machines.get(id).applied), change)))

  val safety = and {
    electionSafety, logMatching, leaderCompleteness, stateMachineSafety, committedIsDurable,
    noneActsAlone,
  }

  // ---- schedules ---------------------------------------------------------------------------

  pure def kindOf(body: Body): str =
    match body {
      | PreVote(_) => "preVote"
      | PreVoteReply(_) => "preVoteReply"
      | Vote(_) => "vote"
      | VoteReply(_) => "voteReply"
      | Append(_) => "append"
      | Matched(_) => "matched"
      | Rejected(_) => "rejected"
      | Heartbeat(_) => "heartbeat"
      | HeartbeatReply => "heartbeatReply"
    }

  /// Delivers a message of this kind from the sender's current term.
  action pass(kind: str, sender: NodeId, receiver: NodeId): bool = {
    nondet message = oneOf(network.filter(m => and {
      m.from == sender, m.to == receiver, kindOf(m.body) == kind,
      kind == "preVote" or kind == "preVoteReply" or m.term == nodes.get(sender).term,
    }))
    deliver(message)
  }

  /// Delivers the append that carries the entry after `prevIndex`.
  action passEntry(sender: NodeId, receiver: NodeId, prevIndex: int): bool = {
    nondet message = oneOf(network.filter(m => and {
      m.from == sender, m.to == receiver, m.term == nodes.get(sender).term,
      match m.body {
        | Append(sent) => sent.prevIndex == prevIndex and sent.entries != List()
        | _ => false
      },
    }))
    deliver(message)
  }

  /// Runs from the timeout until the candidate has stored its own vote and requested the others.
  run campaign(id: NodeId, supporter: NodeId): bool =
    timeout(id)
      .then(pass("preVote", id, supporter))
      .then(persist(supporter))
      .then(pass("preVoteReply", supporter, id))
      .then(persist(id))

  run elect(id: NodeId, supporter: NodeId): bool =
    campaign(id, supporter)
      .then(pass("vote", id, supporter))
      .then(persist(supporter))
      .then(pass("voteReply", supporter, id))
      .then(persist(id))

  /// A pre-vote for a term that the other node has already seen is refused with its current term.
  run learnTerm(id: NodeId, other: NodeId): bool =
    timeout(id)
      .then(pass("preVote", id, other))
      .then(persist(other))
      .then(pass("preVoteReply", other, id))
      .then(persist(id))

  /// Figure 7 of the Raft paper (3.5), with three nodes. When `c` becomes leader, one follower lacks
  /// entries and the other has extra ones. `c` probes both and makes their logs match its own.
  run figure7(by: Rules): bool =
    initBy(by)
      .then(elect("b", "a"))
      .then(propose("b", "x", "p")).then(propose("b", "y", "q"))
      .then(2.reps(i => persist("b")))
      .then(passEntry("b", "c", 0)).then(persist("c"))
      .then(elect("c", "a"))
      .then(passEntry("c", "a", 1)).then(persist("a")).then(pass("rejected", "a", "c"))
      .then(passEntry("c", "a", 0)).then(persist("a")).then(pass("matched", "a", "c"))
      .then(passEntry("c", "a", 1)).then(persist("a")).then(pass("matched", "a", "c"))
      .then(passEntry("c", "b", 1)).then(persist("b")).then(pass("matched", "b", "c"))
      .then(pass("append", "c", "a")).then(pass("append", "c", "b"))

  /// Dissertation, figure 3.7 (figure 8 of the paper), with three nodes, up to (c). `a` has an
  /// unreplicated entry of term 1, and `b` one of term 2. As leader of term 3, `a` then replicates
  /// its old entry to `c`, so that a majority holds it.
  run figure8(by: Rules): bool =
    initBy(by)
      .then(elect("a", "c"))
      .then(learnTerm("b", "c")).then(elect("b", "c"))
      .then(crash("a")).then(learnTerm("a", "c")).then(elect("a", "c"))
      .then(passEntry("a", "c", 1)).then(persist("c")).then(pass("rejected", "c", "a"))
      .then(passEntry("a", "c", 0)).then(persist("c")).then(pass("matched", "c", "a"))

  /// (d): no more messages from `a` arrive, and `b` overwrites the entry.
  run figure8Overwritten(by: Rules): bool =
    figure8(by)
      .then(crash("b")).then(elapse("c")).then(learnTerm("b", "c")).then(elect("b", "c"))
      .then(passEntry("b", "c", 1)).then(persist("c")).then(pass("rejected", "c", "b"))
      .then(passEntry("b", "c", 0)).then(persist("c")).then(pass("matched", "c", "b"))
      .then(passEntry("b", "c", 1)).then(persist("c")).then(pass("matched", "c", "b"))

  /// (e): replicating an entry of its own term commits the old one too, and `b` cannot win.
  run figure8Saved(by: Rules): bool =
    figure8(by)
      .then(passEntry("a", "c", 1)).then(persist("c")).then(pass("matched", "c", "a"))
      .then(crash("b")).then(elapse("c")).then(learnTerm("b", "c"))
      .then(timeout("b")).then(pass("preVote", "b", "c")).then(persist("c"))

  /// Two candidates of one term request the vote of `b`, which crashes between its two replies.
  run votesAroundCrash(by: Rules): bool =
    initBy(by)
      .then(timeout("c")).then(pass("preVote", "c", "b")).then(persist("b"))
      .then(pass("preVoteReply", "b", "c")).then(persist("c"))
      .then(campaign("a", "b"))
      .then(pass("vote", "a", "b")).then(persist("b")).then(pass("voteReply", "b", "a"))
      .then(crash("b"))
      .then(pass("vote", "c", "b")).then(persist("b")).then(pass("voteReply", "b", "c"))

  /// `p` proposes a change and approves it, and `q` approves it twice. All of this is committed.
  run approvedByOne(by: Rules): bool =
    initBy(by)
      .then(elect("a", "b"))
      .then(passEntry("a", "b", 0)).then(persist("b")).then(pass("matched", "b", "a"))
      .then(propose("a", "x", "p")).then(approve("a", "x", "p"))
      .then(2.reps(i => approve("a", "x", "q")))
      .then(4.reps(i => persist("a")))
      .then(passEntry("a", "b", 1)).then(passEntry("a", "b", 2))
      .then(passEntry("a", "b", 3)).then(passEntry("a", "b", 4))
      .then(4.reps(i => persist("b"))).then(4.reps(i => pass("matched", "b", "a")))

  // ---- by the rules of the code ---------------------------------------------------------------

  run figure7Test = figure7(asTheCode).expect(and {
    safety,
    length(history) == 2,
    ids.forall(id => nodes.get(id).log == history and nodes.get(id).commit == 2),
  })

  run figure8NothingCommittedTest = figure8(asTheCode).expect(and {
    safety,
    nodes.get("a").role == Leader,
    agree(nodes.get("a").log, disks.get("c").log, 1),
    history == List(),
  })

  run figure8OverwrittenTest = figure8Overwritten(asTheCode).expect(and {
    safety,
    nodes.get("b").commit == 2,
    disks.get("c").log == nodes.get("b").log,
    nodes.get("a").log[0] != history[0],
  })

  run figure8SavedTest = figure8Saved(asTheCode).expect(and {
    safety,
    history == nodes.get("a").log,
    length(history) == 2,
    network.contains({ from: "c", to: "b", term: 3, body: PreVoteReply(false) }),
  })

  run votesAroundCrashTest = votesAroundCrash(asTheCode).expect(and {
    safety,
    nodes.get("a").role == Leader,
    nodes.get("c").role == Candidate,
  })

  run approvedByOneTest = approvedByOne(asTheCode).expect(and {
    safety,
    machines.get("a").applied == 5,
    machines.get("a").active == Set(),
  })

  run approvedByTwoTest = approvedByOne(asTheCode)
    .then(approve("a", "x", "r")).then(persist("a"))
    .then(passEntry("a", "b", 5)).then(persist("b")).then(pass("matched", "b", "a"))
    .expect(safety and machines.get("a").active == Set("x"))

  // ---- by broken rules: the invariants can fail ----------------------------------------------

  run voteLostOnCrashTest = votesAroundCrash(voteLostOnCrash).expect(not(electionSafety))

  run oldTermsCommittedTest = figure8Overwritten(oldTermsCommitted).expect(and {
    not(leaderCompleteness),
    not(stateMachineSafety),
    not(committedIsDurable),
  })

  run approvalsNotPeopleCountedTest =
    approvedByOne(approvalsNotPeopleCounted).expect(not(noneActsAlone))
}
