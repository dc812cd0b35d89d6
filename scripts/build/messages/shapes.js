/**
 * The exceptions: where a message has another shape in TypeScript than in its .proto file. A new field needs no row.
 * Functions are those of src/wire/api/conversions.ts, and types those of src/wire/api/types.ts.
 */

/** Messages that are converted by hand, from and to the classes of protobufjs. */
export const byHand = {
  Envelope: { type: 'Envelope', read: 'envelopeFromWire', write: 'envelopeToWire' },
  Refusal: { type: 'Refusal', read: 'refusalFromWire', write: 'refusalToWire' },
  RaftMessage: { type: 'RaftMessage', read: 'messageFromWire', write: 'messageToWire' },
  RaftEntry: { type: 'RaftEntry', read: 'entryFromWire', write: 'entryToWire' },
  SnapshotInfo: {
    type: 'SnapshotDescription',
    read: 'descriptionFromWire',
    write: 'descriptionToWire',
  },
}

const progress = ['state', 'stage', 'stages', 'share']

/** Some fields of a message. The others are neither sent nor read. */
export const parts = {
  CheckSummary: { of: 'Check', only: ['name', 'state'] },
  TrialSummary: { of: 'Trial', only: ['service', 'state', 'isInterim'] },
  ReviewSummary: { of: 'Review', only: ['state', 'until', 'isOverwritten', 'retiresSecret'] },
  RolloutSummary: { of: 'Rollout', only: progress },
  RolloutStatus: { of: 'Rollout', only: [...progress, 'until'] },
  TallySelection: { of: 'UnitSelection', without: ['index', 'at'] },
  PreviewDiff: { of: 'PreviewResponse', only: ['diff'] },
  PreviewWithoutDiff: { of: 'PreviewResponse', without: ['diff'] },
}

const spread = { isSpread: true }
const orNull = { orNull: true }
const json = (as, type, read) => ({ as, type, read, write: 'jsonBytes' })
const live = { type: 'LiveContent', read: 'liveContent' }
const logIndex = { type: 'LogIndex', read: 'asLogIndex' }
const counts = (message) => ({
  type: `Counts<${message}['state']>`,
  read: 'countsByState',
  write: 'stateCounts',
})
const minimum = {
  floorNeed: { group: 'floor', as: 'need' },
  floorHave: { group: 'floor', as: 'have' },
  floorBy: { group: 'floor', as: 'by' },
}
const bothGroups = { withChange: { as: 'with' }, withoutChange: { as: 'without' } }

/**
 * | key | the field |
 * |---|---|
 * | `as` | has this name, or as a case of a `oneof` this `kind` |
 * | `group` | is in a nested object of this name. That is absent while its field with `isKey` is empty |
 * | `isSpread` | gives its members to the enclosing message, apart from those that this has itself |
 * | `under` | is a case of a `oneof`, and is under this name beside `kind`. Default: a message is spread |
 * | `part` | holds only this part of its message |
 * | `orNull` | is null when it is empty |
 * | `isKept` | has bytes that are copied, since a view keeps the whole message in memory. Between nodes, all are |
 * | `read`, `write`, `type` | passes through these functions after decoding and before encoding, and has this type |
 */
export const fields = {
  SignedMessage: { detached: { isKept: true } },

  // config.proto
  EntryContent: { valueJson: json('value', 'Json', 'json') },
  DetachedValue: { valueJson: json('value', 'Json', 'json') },
  Entry: { content: live },
  TurnRequest: { inPlace: { as: 'isInPlace' } },
  Adoption: { states: counts('StragglerCount'), complete: { as: 'isComplete' } },
  ServiceRequests: bothGroups,
  RequestInterval: bothGroups,

  // changes.proto
  SubmitRequest: { message: spread },
  SubmitResponse: { repeatedMessage: { as: 'repeated' } },
  StreamSubmitResponse: { accepted: { under: 'accepted' }, refused: { under: 'refusal' } },
  WaitingRollout: { summary: spread },
  WaitingChange: { summary: spread },
  TemporaryChange: { summary: spread },
  StandingApproval: { documentJson: json('document', 'StandingDocument', 'standingDocument') },
  ChangeSummary: {
    review: { part: 'ReviewSummary' },
    rollout: { part: 'RolloutSummary' },
    checks: { part: 'CheckSummary' },
    trials: { part: 'TrialSummary' },
  },
  Change: { summary: spread, rulesJson: json('rules', 'Rules', 'rules') },
  Revision: { message: spread },
  RiskReport: { message: spread },
  Decision: { message: spread },
  Action: { message: spread },
  SignedComment: { message: spread },
  CheckResult: { message: spread },
  Activation: { mode: { type: 'ActivationMode' } },
  Rollout: { plan: { type: 'RolloutPlan', read: 'rolloutPlan' } },
  Tally: { selection: { part: 'TallySelection' } },
  Review: minimum,
  Waiver: minimum,
  Explanation: {
    ...minimum,
    nextAt: { group: 'next', as: 'at' },
    nextWhat: { group: 'next', as: 'what', isKey: true },
  },
  WayBack: { code: { type: 'ErrorCode', read: 'errorCode' } },
  PreviewResponse: {
    refused: {
      as: 'result',
      orNull: true,
      type: 'PreviewResult',
      read: 'previewResult',
      write: 'previewRefusal',
    },
    rulesJson: json('rules', 'Rules', 'rules'),
    transitions: { as: 'events', type: 'PreviewEvents', read: 'events', write: 'transitions' },
    riskJson: { as: 'risk', type: 'Json | null', read: 'risk', write: 'riskBytes' },
  },
  DiffItem: { before: live, after: live },

  // cluster.proto
  StatusResponse: {
    leaderId: orNull,
    leaderClientAddress: orNull,
    changesByState: { type: 'ChangeCounts', read: 'changesByState', write: 'changeCounts' },
    timeHeldBack: orNull,
    clockProblem: orNull,
    auditLog: orNull,
  },
  PeerStatus: { waitsFor: orNull },
  MisplacedNode: { from: orNull },
  CertificateStatus: { issuer: orNull, problem: orNull },
  RunningRollout: { rollout: { ...spread, part: 'RolloutStatus' } },
  GetHealingResponse: { automationOn: { as: 'isAutomationOn' } },
  AutopilotInForce: { documentJson: json('document', 'AutopilotDocument', 'autopilotDocument') },
  HealingEpisode: {
    releasedIndex: { group: 'released', as: 'index', isKey: true },
    releasedAt: { group: 'released', as: 'at' },
  },

  // incidents.proto
  Incident: { summary: spread },
  Detection: { message: spread },

  // secrets.proto
  SecretExposure: { sealedBy: orNull, sealedAt: orNull },
  FindCopiesResponse: { next: orNull },

  // services.proto
  ServiceCell: { states: counts('UnitStateCount') },
  RunningArtifact: { artifact: spread },
  RunningConfiguration: { configuration: spread },
  UpdateProgress: { update: spread },
  ServiceRollout: { rollout: { ...spread, part: 'RolloutSummary' } },

  // signals.proto
  UnitsComparison: {
    having: { group: 'units', as: 'with' },
    lacking: { group: 'units', as: 'without' },
  },
  SourceStatus: { problem: orNull },
  SignalSample: { atMs: { as: 'at' } },
  PostSamplesRequest: { envelope: spread },

  // raft.proto
  Frame: {
    hello: { under: 'hello' },
    vitals: { under: 'report' },
    stand: { as: 'diskReport', under: 'report' },
  },
  Stand: {
    startedMs: { group: 'start', as: 'atMs', isKey: true },
    writesAtStart: { group: 'start', as: 'writes' },
  },
  Vitals: {
    diskMs: { group: 'vitals', ...orNull },
    pausedMs: { group: 'vitals' },
    links: { group: 'vitals' },
    wallMs: orNull,
  },
  LinkVitals: { roundTripMs: orNull, usualMs: orNull },
  FetchRequest: { entries: { read: 'entryRange' }, leaves: { read: 'leafRange' } },
  EntryRange: { from: logIndex, to: logIndex },
  Holding: { index: logIndex, term: { ...orNull, type: 'Term | null', read: 'asTerm' } },
  FetchAnswer: {
    hello: { under: 'hello' },
    snapshot: { under: 'snapshot' },
    entry: { under: 'entry' },
    holding: { type: 'HoldingAnswer', read: 'holdingAnswer', write: 'holdingNumber' },
    leaf: { under: 'leaf' },
    tree: { under: 'tree' },
    leafHashes: { under: 'hashes', read: 'tile' },
  },
  AuditLeaf: { leaf: { as: 'bytes' } },
  HashPath: { hashes: { as: 'path', read: 'hashPath' } },
  TreeEvidence: { last: { ...orNull, type: 'ProvedLeaf', read: 'lastLeaf' }, certified: orNull },
  ProvedLeaf: { leaf: { as: 'bytes' }, inclusion: { read: 'hashPath' } },
  CertifiedTree: {
    checkpoint: { as: 'note' },
    last: { ...orNull, type: 'ProvedLeaf', read: 'lastLeaf' },
    consistency: { read: 'hashPath' },
  },
  TransferRequest: { to: orNull },
  TransferAnswer: {
    leader: orNull,
    term: { type: 'Term', read: 'asTerm' },
    leaderAddress: { as: 'address', ...orNull },
  },
  RestoreShown: { restore: json('restore', 'Json', 'json') },
}
