import { asJson, decodeCanonical, encodeCanonical } from '../../core/signing/index.js'
import type { HealingView, StatusView } from '../../domain/queries/index.js'
import { countersign, malformed } from '../protobuf.js'
import { waitingReview } from './change-view.js'
import {
  answer,
  as,
  custom,
  explicit,
  flag,
  joined,
  list,
  message,
  named,
  number,
  optional,
  orNull,
  request,
  text,
  texts,
  uint64,
  unary,
  word,
  type Converts,
  type Codec,
} from './message.js'
import { ongoingIncident } from './incidents.js'
import { maintenance, reportBackup, reportCourier } from './maintenance.js'
import { readerFinding } from './readers.js'
import { runningRollout } from './rollout.js'
import { isChangeState } from './values.js'

const v1 = countersign.v1

const peer = message(() => v1.PeerStatus, {
  nodeId: text,
  state: named('peer.state', word('probe', 'replicate', 'snapshot')),
  matchIndex: uint64,
  nextIndex: uint64,
  lag: uint64,
  silentMs: uint64,
  connected: flag,
  votes: flag,
  catchUpRounds: uint64,
  waitsFor: named('peer.waits_for', orNull(word('silent', 'round', 'slow', 'others', 'majority'))),
  lastRoundMs: uint64,
  roundMsMax: uint64,
})

const member = message(() => v1.Member, {
  nodeId: text,
  role: named('member.role', word('voter', 'outgoing', 'learner')),
  address: text,
})

const setBackMember = message(() => v1.SetBackMember, {
  nodeId: text,
  hadIndex: named('set_back.had_index', uint64),
  noticed: named('set_back.noticed', uint64),
})

const health = message(() => v1.NodeHealth, {
  nodeId: text,
  score: number,
  symptoms: texts,
  since: named('health.since', uint64),
  why: text,
})

const clock = message(() => v1.NodeClock, {
  nodeId: text,
  aheadMs: number,
  errorMs: number,
  isWrong: flag,
})

const auditLog = message(() => v1.AuditLogStatus, {
  size: named('audit_log.size', uint64),
  certifiedSize: named('audit_log.certified_size', uint64),
  certifiedAgeMs: named('audit_log.certified_age_ms', uint64),
  differing: texts,
})

const certificate = message(() => v1.CertificateStatus, {
  kind: named('certificate.kind', word('ca', 'node')),
  name: text,
  endsAtMs: named('certificate.ends_at_ms', uint64),
  fingerprint: text,
  issuer: orNull(text),
  problem: orNull(text),
})

/** States that this build does not know are skipped. The counts are only for display. */
const changesByState = custom<
  StatusView['changesByState'],
  countersign.v1.StateCount.$Properties[]
>(
  (counts) => Object.entries(counts).map(([state, count]) => ({ state, count })),
  (wire) => {
    const counts: Partial<Record<string, number>> = {}
    for (const { state, count } of wire ?? []) {
      if (isChangeState(state ?? '')) counts[state ?? ''] = uint64.fromWire(count, 'count')
    }
    return counts
  },
)

const status = answer(() => v1.StatusResponse, {
  nodeId: text,
  incarnation: text,
  clusterId: text,
  clusterName: text,
  version: text,
  commit: optional(text),
  ready: flag,
  role: word('follower', 'preCandidate', 'candidate', 'leader'),
  term: uint64,
  leaderId: orNull(text),
  leaderClientAddress: orNull(text),
  clientAddress: text,
  lastIndex: uint64,
  durableIndex: uint64,
  commitIndex: uint64,
  appliedIndex: uint64,
  stateDigest: text,
  logTime: uint64,
  wallTime: named('wall_time', explicit(uint64)),
  featureLevel: number,
  voters: texts,
  peers: list(peer),
  changesByState,
  endedChanges: optional(uint64),
  watchers: uint64,
  refusals: uint64,
  noise: uint64,
  lastNoiseIndex: uint64,
  noiseAcknowledged: flag,
  snapshotIndex: uint64,
  firstIndex: uint64,
  members: list(member),
  configurationIndex: uint64,
  configurationCommitted: flag,
  removed: flag,
  away: texts,
  diskStalled: flag,
  badSignals: list(message(() => v1.BadSignal, { name: text, state: text, since: uint64 })),
  isolated: texts,
  setBack: list(setBackMember),
  copies: list(message(() => v1.CopiedNode, { nodeId: text, address: text })),
  timeHeldBack: orNull(text),
  misplaced: list(
    message(() => v1.MisplacedNode, { nodeId: text, address: text, from: orNull(text) }),
  ),
  unratified: list(waitingReview),
  rollouts: list(runningRollout),
  health: list(health),
  clocks: list(clock),
  clockProblem: orNull(text),
  readers: optional(list(readerFinding)),
  ongoingIncidents: optional(list(ongoingIncident)),
  maintenance: optional(maintenance),
  auditLog: orNull(auditLog),
  certificates: list(certificate),
}) satisfies Codec<StatusView>

// ---- healing ----------------------------------------------------------------------------------

type AutopilotInForce = NonNullable<HealingView['autopilot']>
type Episode = HealingView['episodes'][number]

const doneBy = word('detectors', 'people')
const action = word('isolate', 'replace')

const autopilot = message(() => v1.AutopilotInForce, {
  documentJson: as(
    'document',
    custom<AutopilotInForce['document'], Uint8Array>(
      (document) => encodeCanonical(asJson(document)),
      (wire) => {
        const decoded = decodeCanonical(wire ?? new Uint8Array())
        if (decoded.kind !== 'ok') throw malformed('The autopilot is not canonical JSON')
        // The document was validated before it came into force.
        return decoded.value as unknown as AutopilotInForce['document']
      },
    ),
  ),
  changeId: text,
  contentDigest: text,
  since: named('autopilot.since', uint64),
}) satisfies Converts<AutopilotInForce>

const isolated = message(() => v1.IsolatedNode, {
  node: text,
  symptoms: texts,
  reason: text,
  by: named('isolated.by', doneBy),
  at: named('isolated.at', uint64),
  index: named('isolated.index', uint64),
  replaceableAt: optional(uint64),
}) satisfies Converts<HealingView['isolated'][number]>

const released = message(() => v1.HealingEpisode, {
  releasedIndex: as('index', named('episode.released_index', uint64)),
  releasedAt: as('at', named('episode.released_at', uint64)),
})

const episode = message(() => v1.HealingEpisode, {
  node: text,
  action: named('episode.action', action),
  symptoms: texts,
  by: named('episode.by', doneBy),
  index: named('episode.index', uint64),
  at: named('episode.at', uint64),
  silentAt: optional(uint64),
  released: joined(
    custom<Episode['released'], countersign.v1.HealingEpisode.$Properties>(
      (value) => (value ? released.toWire(value) : null),
      (wire, name) => {
        const value = released.fromWire(wire, name)
        return value.index === 0 ? undefined : value
      },
    ),
  ),
  standby: optional(text),
  outcome: named('episode.outcome', optional(word('worked', 'failed'))),
}) satisfies Converts<Episode>

const experience = message(() => v1.HealingExperience, {
  action: named('experience.action', action),
  symptom: text,
  worked: number,
  failed: number,
  failedIndex: optional(uint64),
  held: named('experience.held', optional(word('failed', 'unproved'))),
}) satisfies Converts<HealingView['experience'][number]>

const healing = message(() => v1.GetHealingResponse, {
  autopilot: optional(autopilot),
  automationOn: as('isAutomationOn', flag),
  logTime: uint64,
  voters: texts,
  standbys: texts,
  isolated: list(isolated),
  episodes: list(episode),
  experience: list(experience),
})

export const clusterMethods = {
  status: unary(
    'Cluster/Status',
    request(() => v1.StatusRequest, { silentLeader: optional(text) }),
    status,
  ),
  reportBackup,
  reportCourier,
  getHealing: unary(
    'Cluster/GetHealing',
    request(() => v1.GetHealingRequest, { local: flag }),
    answer(() => v1.GetHealingResponse, {
      healing: joined(
        custom<HealingView, countersign.v1.GetHealingResponse.$Properties>(
          ({ autopilot, ...rest }) => healing.toWire({ ...rest, ...(autopilot && { autopilot }) }),
          (wire, name) => ({ autopilot: undefined, ...healing.fromWire(wire, name) }),
        ),
      ),
      revision: uint64,
    }),
  ),
}
