/** What a replica says about itself, from its report to what a node knows. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import {
  artifactOf,
  decodePlainReport,
  limits,
  type ReportDetails,
  type ReplicaReport,
} from '../../../src/core/approval/index.js'
import type { JsonObject } from '../../../src/core/signing/index.js'
import { detailsOf, ReplicaRegistry } from '../../../src/domain/rollouts/index.js'
import { configMethods } from '../../../src/wire/index.js'

const plain = { unit: 'shop-1', reads: ['/prod/shop/'], revision: 1 }
const changeId = 'ab'.repeat(16)
const every: Required<ReportDetails> = {
  artifact: 'shop:1.4',
  readMode: {
    kind: 'files',
    service: 'shop',
    hasIdentity: true,
    allowed: ['PATH'],
    inputs: [{ from: '/a/', shared: ['/b/'], as: 'yaml', isOptional: true, omitsFlags: true }],
    live: ['/a/flags/'],
  },
  isWaiting: true,
  heldBack: [2],
  skipped: [3],
  ahead: [4, 5],
  early: [6],
  turn: { state: 'waiting', revision: 7, alone: [8], isStopped: true },
  comparison: { kind: 'earlier', changeId, health: 'failing' },
  isRestartDue: true,
  isOnlySignalled: true,
  isOnlyWritten: true,
  hasNoHealthCheck: true,
  driftedAt: 9,
  unready: 'timed out',
  requests: { total: 12, errors: 1, durations: [10, 0, 2] },
}

const labelled = (...labels: readonly (readonly [string, string])[]): ReplicaReport => ({
  ...plain,
  labels: labels.map(([name, value]) => ({ name: `countersign/${name}`, value })),
})

function faultOf(fields: JsonObject): unknown {
  const decoded = decodePlainReport({ everyMs: 2000, units: [{ ...plain, ...fields }] })
  return decoded.kind === 'ok' ? undefined : decoded.refusal.details?.['field']
}

function relayed(report: ReplicaReport): ReplicaReport {
  const relay = new ReplicaRegistry({ startedAt: 0 })
  relay.take({ person: 'shop', everyMs: 1000, units: [report] }, 0)
  const [passed] = [...relay.keys()].flatMap((key) => relay.reportOf(key, 0) ?? [])
  return passed ?? plain
}

await t.test('every detail reaches a node by gRPC and through a relay', async (t) => {
  const { request } = configMethods.report
  const sent = { everyMs: 2000, units: [{ ...plain, ...every }] }
  t.strictSame(request.decode(request.encode(sent)), sent)
  t.equal(decodePlainReport(sent).kind, 'ok')
  const node = new ReplicaRegistry({ startedAt: 0 })
  node.take({ person: 'edge', everyMs: 1000, units: [relayed({ ...plain, ...every })] }, 0)
  t.hasStrict(atOnce(node.units()), [every])
})

await t.test('a relay passes on at once that a detail has changed', async (t) => {
  let changes = 0
  const relay = new ReplicaRegistry({ startedAt: 0, changed: () => (changes += 1) })
  const counts = [{}, {}, { heldBack: [2] }, { heldBack: [2] }].map((details, at) => {
    relay.take({ person: 'shop', everyMs: 1000, units: [{ ...plain, ...details }] }, at)
    return changes
  })
  t.strictSame(counts, [1, 1, 2, 2])
})

await t.test('a wrong detail is refused by its name', async (t) => {
  const many = Array.from({ length: limits.reportRevisionsMax + 1 }, (_, at) => at)
  for (const [fields, field] of [
    [{ heldBack: many.slice(1) }, undefined],
    [{ heldBack: many }, 'units[0].heldBack'],
    [{ ahead: ['4'] }, 'units[0].ahead[0]'],
    [{ isWaiting: 'yes' }, 'units[0].isWaiting'],
    [{ artifact: 'x'.repeat(limits.reportArtifactBytesMax + 1) }, 'units[0].artifact'],
    [{ comparison: { kind: 'offer', changeId } }, 'units[0].comparison.kind'],
    [{ comparison: { kind: 'earlier', changeId } }, 'units[0].comparison.kind'],
  ] as const)
    t.equal(faultOf(fields), field)
})

await t.test('any artifact is sent as printable ASCII, with its end', async (t) => {
  const digest = `sha256:${'a'.repeat(64)}`
  for (const [given, artifact] of [
    [' 1.4\n', '1.4'],
    ['a\u001b[2J\u202e\u{1f600}\ud800b', 'a?[2J???b'],
    [`${'x'.repeat(5000)}@${digest}`, `${'x'.repeat(184)}@${digest}`],
  ] as const)
    t.strictSame([artifactOf(given), faultOf({ artifact })], [artifact, undefined])
})

await t.test('the labels that the manual shows stand for fields, and no others do', async (t) => {
  const report = labelled(
    ['artifact', 'shop'],
    ['artifact', ':1.4'],
    ['reads', 'library identity'],
    ['waiting', 'yes'],
    ['ahead', '4 5'],
    ['early', '6'],
    ['turn', 'waiting 7 8'],
    ['comparison', `earlier ${changeId} failing`],
    ['written', 'yes'],
    ['drifted', '9'],
    ['processes', '2'],
    ['held-back', '2'],
    ['unready', 'timed out'],
  )
  const { artifact, isWaiting, ahead, early, comparison, isOnlyWritten, driftedAt } = every
  t.strictSame(detailsOf(report), {
    artifact,
    isWaiting,
    ahead,
    early,
    comparison,
    isOnlyWritten,
    driftedAt,
    readMode: { kind: 'library', hasIdentity: true },
    turn: { state: 'waiting', revision: 7, alone: [8] },
    processes: 2,
  })
  t.equal(detailsOf({ ...report, artifact: 'shop:1.5' }).artifact, 'shop:1.5')
  t.strictSame(relayed(report), { ...report, person: 'shop' }, 'a relay adds no field to them')
})
