/** The verdict on a cluster, from one node's status and from those of all. */
import t from 'tap'
import { verdictLines } from '../../../src/cli/present/node-health.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { evaluateCluster } from '../../../src/domain/cluster-health/index.js'
import { statusView } from '../../../src/server/api/status-port/status-view.js'
import { reportStatus } from '../../../src/server/api/reading/index.js'
import { Sightings } from '../../../src/server/api/replicas/index.js'
import { clusterMethods } from '../../../src/wire/index.js'
import type {
  BackupRecord,
  DiskUsage,
  MaintenanceView,
  NodeProtection,
  ProtectionView,
  StatusView,
} from '../../../src/domain/queries/index.js'
import { FakeNode } from '../../support/fake-admin-node.js'
import { fakeMetrics } from '../../support/fake-metrics.js'

const clock = { nowMs: 60_000, tickMs: 10 }
const healthy: StatusView = {
  ...reportStatus(new FakeNode().status(), clock, {}),
  nodeId: 'a',
  leaderId: 'a',
  voters: ['a', 'b', 'c'],
  members: [],
  away: [],
  isolated: [],
  health: [],
  clockProblem: null,
}
const evaluate = (...answers: readonly (Partial<StatusView> | null)[]) =>
  evaluateCluster(answers.map((own) => own && { ...healthy, ...own }))
const shown = (own: Partial<StatusView>): string =>
  verdictLines(evaluate(own), plainStyle).join('\n')
const b = { nodeId: 'b', role: 'follower' } as const

await t.test('each trouble has its state and reason, once', async (t) => {
  const cases: readonly (readonly [string, ...(Partial<StatusView> | null)[]])[] = [
    ['healthy', {}],
    ['healthy', { nodeId: 'old', removed: true, ready: false, term: 9, away: ['a', 'b'] }, {}],
    ['degraded no-contact', { away: ['c'] }],
    ['degraded no-contact', {}, null, null],
    [
      'degraded no-contact',
      { ...b, leaderId: null, ready: false, away: ['a', 'c'] },
      { away: ['b'] },
    ],
    ['degraded not-ready', {}, { ...b, ready: false }],
    ['degraded isolated', { ...b, ready: false, isolated: ['b'] }],
    ['degraded diverged', {}, { ...b, stateDigest: 'other' }],
    ['degraded forged-entries', {}, { ...b, noiseAcknowledged: false }],
    ['degraded disk-stalled', {}, { ...b, diskStalled: true }],
    ['degraded log-time clock', { timeHeldBack: 'why', clockProblem: 'ahead' }],
    ['unavailable no-majority', { away: ['b', 'c'] }],
    ['unavailable no-majority', { ...b, leaderId: null }, null, null],
    ['unavailable no-leader', { ...b, leaderId: null, ready: false }],
    ['unavailable joining', { nodeId: 'new', leaderId: null, away: ['a', 'b', 'c'] }],
    ['unavailable removed', { removed: true }],
  ]
  for (const [expected, ...answers] of cases) {
    const { state, reasons } = evaluate(...answers)
    t.equal([state, ...reasons.map(({ kind }) => kind)].join(' '), expected)
  }
})

await t.test('the summary says how much is left', async (t) => {
  t.equal(shown({ voters: ['a'] }), 'Healthy. a leads, 1 of 1 node.')
  t.match(shown({ away: ['c'] }), 'c; one more failure stops all changes. a leads, 2 of 3 nodes.')
  t.match(
    shown({ voters: ['a', 'b', 'c', 'd', 'e'], away: ['c'] }),
    'with c. a leads, 4 of 5 nodes.',
  )
})

await t.test('/status and a client of gRPC reach the same verdict', async (t) => {
  const status = new FakeNode().status()
  const watching = { signals: fakeMetrics([{ name: 'errors', samples: [], badSince: 1 }]) }
  const { response } = clusterMethods.status
  const sent = response.decode(response.encode(reportStatus(status, clock, watching)))
  const { verdict } = statusView(status, clock, watching)
  t.strictSame(evaluateCluster([sent]), verdict)
  t.equal(verdict.summary, 'errors is above its threshold. node-1 leads, 2 of 3 nodes.')
})

await t.test('a node without a majority does not say that nothing is wrong', async (t) => {
  const node = new FakeNode()
  node.connected = false
  node.raft = { ...node.raft, leader: null }
  const fine = { score: 0, symptoms: [], since: 0, why: 'nothing is wrong' }
  const health = ['node-1', 'node-2'].map((id) => ({ ...fine, node: id }))
  t.match(statusView({ ...node.status(), health }, clock).health, [
    { why: 'no leader is known' },
    { why: 'node-1 has no contact with it' },
  ])
})

await t.test('an unhealthy node is explained, and cannot write on the terminal', async (t) => {
  const slow = { nodeId: 'c', score: 1, symptoms: ['slow-disk'], since: 20_000, why: '612 ms' }
  t.match(shown({ health: [slow] }), /c is unhealthy.*\n {2}For 40s \(slow-disk\): 612 ms\.$/)
  t.match(shown({ health: [{ ...slow, nodeId: 'a' }] }), 'will hand over')
  t.notMatch(shown({ health: [{ ...slow, nodeId: '\u001b[2J', why: '\u001b[2J' }] }), '\u001b')
})

await t.test('it advises replacing a minority on older disks, never a majority', async (t) => {
  const said = (...ids: string[]): string =>
    shown({ setBack: ids.map((nodeId) => ({ nodeId, hadIndex: 9, noticed: 1 })) })
  t.match(said('b', 'learner'), 'countersign node replace b')
  t.match(said('c', 'b'), /set back to older disks: b, c.*\n.*Only a may still have them/)
  t.notMatch(said('b', 'c'), 'node replace')
  t.match(said('a', 'b', 'c'), 'Only a backup')
})

const hour = 3600_000
const backupAt = (hours: number, own: Partial<BackupRecord> = {}): BackupRecord => {
  const at = hours * hour
  return {
    person: 'job',
    copiedAt: at,
    verifiedAt: at,
    reportedAt: at,
    maxAgeMs: 3 * hour,
    failure: '',
    ...own,
  }
}
const having = (own: Partial<MaintenanceView>): Partial<StatusView> => ({
  maintenance: { now: 10 * hour, backups: [backupAt(9)], warnings: [], isExample: false, ...own },
})
const diskAt = (percent: number): DiskUsage => ({
  usedBytes: percent * 1e9,
  freeBytes: (100 - percent) * 1e9,
  usedInodes: 0,
  freeInodes: 0,
})

await t.test('what needs an operator soon is never called healthy', async (t) => {
  const byHand = backupAt(1, { verifiedAt: 0, reportedAt: 0, maxAgeMs: 0 })
  const cases: readonly (readonly [string, Partial<MaintenanceView>])[] = [
    ['healthy', { backups: [backupAt(7)], disk: diskAt(89) }],
    ['healthy', { backups: [], disk: diskAt(99), isExample: true }],
    ['healthy no-backup', { backups: [] }],
    ['healthy no-backup', { backups: [byHand] }],
    ['healthy backup-failed', { backups: [backupAt(9, { failure: 'DISK_FULL' })] }],
    [
      'degraded backup-overdue',
      { backups: [backupAt(9, { failure: 'DISK_FULL', verifiedAt: 0 })] },
    ],
    ['degraded backup-overdue', { backups: [backupAt(6), backupAt(9, { person: 'other' })] }],
    ['healthy disk-full', { disk: diskAt(90) }],
    ['degraded disk-full', { disk: diskAt(95) }],
    ['degraded disk-full', { disk: { ...diskAt(1), usedInodes: 97, freeInodes: 3 } }],
    ['degraded witness-alarm', { warnings: [{ kind: 'witness-alarm', subject: 'w' }] }],
    ['healthy webhook', { warnings: [{ kind: 'webhook', subject: 'chat' }] }],
    ['healthy newer', { warnings: [{ kind: 'newer', subject: '' }] }],
  ]
  for (const [expected, own] of cases) {
    const { state, summary, reasons, notes = [] } = evaluate(having(own))
    t.equal([state, ...[...reasons, ...notes].map(({ kind }) => kind)].join(' '), expected)
    t.equal(summary.startsWith('Healthy'), expected === 'healthy')
  }
  t.match(shown(having({ backups: [] })), /^The nodes work, but no scheduled backup.*\n {2}Run /)
})

await t.test(
  'the newest report of a backup counts, and a node without a record says nothing',
  async (t) => {
    t.has(
      evaluate(having({ backups: [backupAt(1)] }), { ...b, ...having({}) }, { ...b, nodeId: 'c' }),
      {
        state: 'healthy',
        lastBackup: { by: 'job', ageMs: hour, isVerified: true },
      },
    )
    t.equal(evaluate({}).lastBackup, undefined)
  },
)

await t.test('an edge degrades the cluster only with a key, and under its own name', async (t) => {
  const readersBy = (edge: { readonly person?: string }) => {
    const sightings = new Sightings(() => 0)
    sightings.passedOn({ ...edge, host: '127.0.0.9' }, [
      { kind: 'disk-full', disk: diskAt(97), person: 'alice', isFault: true },
    ])
    return { readers: sightings.current() }
  }
  t.match(evaluate(readersBy({})), { state: 'healthy', notes: [{ text: 'An anonymous edge' }] })
  const named = readersBy({ person: 'east' })
  t.match(shown(named), 'DEGRADED: The edge east has a disk that is 97 % full.')
  t.match(shown({ ...named, ...having({ isExample: true }) }), /^Healthy/)
})

/** The status of a, which has heard from the others. Each node is sound but for its entry in `nodes`. */
function protectedBy(
  nodes: Readonly<Record<string, Partial<NodeProtection>>>,
  own: Partial<ProtectionView> = {},
): Partial<StatusView> {
  const sound = { detector: 'acts', hasAnalyser: true, settings: [] } as const
  const ids = ['a', 'b', 'c']
  return having({
    protection: {
      nodes: ids.map((nodeId) => ({ nodeId, ...sound, ...nodes[nodeId] })),
      rollbackNeeds: [{ count: 2, nodes: ids }],
      isAutomationOff: false,
      ...own,
    },
  })
}

await t.test('a cluster that lacks some protection is never called healthy', async (t) => {
  const chat = { settings: [{ key: 'webhooks', item: 'chat.example' }] }
  const tunnel = { settings: [{ key: 'tunnel', item: '' }] }
  const watches = { detector: 'watches' } as const
  const needing = (count: number, ...nodes: string[]) => ({ rollbackNeeds: [{ count, nodes }] })
  const cases: readonly (readonly [string, Partial<StatusView>, number | null | undefined])[] = [
    ['healthy', protectedBy({}), 1],
    ['healthy', protectedBy({}, needing(3, 'a', 'b', 'c')), 0],
    ['healthy', protectedBy({}, { rollbackNeeds: [] }), null],
    ['healthy', protectedBy({}, { nodes: [] }), undefined],
    ['degraded no-contact', { ...protectedBy({ c: { detector: 'no-key' } }), away: ['c'] }, 0],
    ['degraded no-detector', protectedBy({ c: { detector: 'unregistered' } }), 0],
    ['degraded no-detector', protectedBy({ c: watches }), 0],
    ['degraded no-detector', protectedBy({}, needing(2, 'a', 'b')), 0],
    [
      'degraded no-contact no-detector no-rollback',
      { ...protectedBy({ b: watches }), away: ['c'] },
      null,
    ],
    [
      'healthy no-detector no-detector no-detector no-rollback',
      protectedBy({ a: watches, b: watches, c: watches }),
      null,
    ],
    ['healthy no-rollback', protectedBy({}, { isAutomationOff: true }), null],
    ['healthy no-analyser', protectedBy({ c: { hasAnalyser: false } }), 1],
    ['degraded lacks-settings lacks-settings', protectedBy({ c: chat }), 1],
    ['healthy', protectedBy({ c: tunnel }), 1],
    ['healthy lacks-settings', protectedBy({ a: tunnel, c: tunnel }), 1],
  ]
  for (const [expected, status, rollback] of cases) {
    const { state, summary, reasons, notes = [], canLose } = evaluate(status)
    t.equal([state, ...[...reasons, ...notes].map(({ kind }) => kind)].join(' '), expected)
    t.equal(summary.startsWith('Healthy'), expected === 'healthy')
    t.equal(canLose?.rollback, rollback, expected)
    t.equal(canLose?.changes, status.away === undefined ? 1 : 0)
  }
  const heard = protectedBy({ a: chat, c: chat })
  t.match(shown(heard), 'The node b lacks settings that others have: webhooks (chat.example).')
  const fixed = { ...b, ...protectedBy({ b: chat }) }
  t.equal(evaluate(heard, fixed).state, 'healthy', 'the word of the node itself counts')
})
