/** A person who is asked to sign a restore sees its content, which cannot control their terminal. */
import fc from 'fast-check'
import t from 'tap'
import {
  stateOldCluster,
  type GenesisNode,
  type RecoverBody,
} from '../../../src/core/approval/index.js'
import { restoreLines, unsigned } from '../../../src/tasks/backups/restore-file.js'
import { standingAtRestore } from '../../../src/tasks/backups/standing-at-restore.js'
import { FleetScene } from '../../support/fleet-scene.js'
import { nodeCode } from '../../../src/domain/review/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { planned } from '../../support/state-machine/restores.js'
import { day, minute, nodeOf } from '../../support/state-machine/harness.js'
import '../../support/property-seed.js'

await t.test('no text of the document leaves its line', (t) => {
  const evil = 'x\u001b[2J\u202e\nshort code'
  const hex = '0'.repeat(64)
  const body: RecoverBody = {
    v: 1,
    clusterId: hex,
    epoch: 1,
    origin: `${evil}/${hex}`,
    size: 1,
    root: hex,
    post: hex,
    revision: 1,
    logTime: 0,
    index: 1_000_000_000,
    term: 2,
    featureLevel: 8,
    at: 0,
    nodes: [nodeOf('node-4')],
    reason: evil,
  }
  const lines = restoreLines(body, unsigned(body), { nowMs: 0 })
  t.notMatch(lines.join(''), /[\p{Cc}\p{Cf}]/u)
  t.end()
})

await t.test('the brief text leaves out only keys and hashes, and says so', (t) => {
  const body = planned(new ReceiptHarness({}, 8))
  const [whole = [], brief = []] = [false, true].map((isBrief) =>
    restoreLines(body, unsigned(body), { nowMs: body.at, isBrief }),
  )
  for (const line of whole.filter((one) => !brief.includes(one)))
    t.match(
      line,
      /^ +(incarnation|node key|log key|cosigner|cluster id|old log|its root|state root|begins at) /,
    )
  t.match(
    brief.filter((one) => !whole.includes(one)),
    [/not shown .*--verbose/],
  )
  t.end()
})

await t.test('the preparer does not choose how much is lost', (t) => {
  const honest = planned(new ReceiptHarness({}, 8))
  const nowMs = honest.logTime + 30 * day
  const undated = { ...honest, at: honest.logTime }
  const edited = { ...honest, at: nowMs, logTime: nowMs }
  for (const body of [undated, edited]) {
    const lines = restoreLines(body, unsigned(body), { nowMs, replayedMs: honest.logTime })
    t.match(
      lines.join('\n'),
      /LOST +all that took effect in the 30d .*\n.*\n +UNDONE +all revocations/,
    )
  }
  t.end()
})

await t.test('signers are told that what was hidden since becomes readable', (t) => {
  const body = planned(new ReceiptHarness({}, 8))
  t.match(
    restoreLines(body, unsigned(body), { nowMs: body.at }).join('\n'),
    /LOST .*\n {16}.*redactions, read restrictions and making the cluster private: .*readable/,
  )
  t.end()
})

await t.test('signers see the standing approvals and temporary values that it affects', (t) => {
  const body = { ...planned(new ReceiptHarness({}, 8)), featureLevel: 16 }
  const scene = new FleetScene()
  const shown = (isKnown = true): string => {
    const standing = standingAtRestore(scene.harness.machine.reads, scene.harness.now)
    const known = { nowMs: body.at, ...(isKnown && { standing }) }
    return restoreLines(body, unsigned(body), known).join('\n')
  }
  t.notMatch(shown(), /SUSPENDED|PERMANENT/)
  t.match(shown(false), /SUSPENDED +all standing approvals.*PERMANENT +all temporary values/s)
  scene.set({ flag: true })
  scene.allow({ choices: [[{ path: scene.at('flag'), values: [false, true] }]] })
  scene.use({ flag: false }, { lasts: '1h' })
  t.match(shown(), /SUSPENDED .*\n {18}\S+\n +PERMANENT .*\n {18}\/prod\/flag\n/)
  t.end()
})

await t.test('signers see the rollouts that it rolls back', (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '5m' }, rollback } }, 11)
  harness.tick(minute)
  harness.activated({ '/prod/finished': 1 })
  const stages = [10, 100].map((share) => ({ share, bake: '5m' }))
  const id = harness.activated({ '/prod/db': 'new' }, { stages })
  const body = planned(harness)
  const standing = standingAtRestore(harness.machine.reads, harness.now)
  t.match(
    restoreLines(body, unsigned(body), { nowMs: body.at, standing }).join('\n'),
    new RegExp(`ROLLED BACK .*\\n {18}${id.slice(0, 8)} /prod/db\\n  kept`),
  )
  harness.restore()
  t.equal(harness.machine.reads.change(id)?.state, 'ROLLED_BACK')
  t.end()
})

await t.test('each new node has the code that its operator saw', (t) => {
  const body = planned(new ReceiptHarness({}, 8))
  const lines = restoreLines(body, unsigned(body), { nowMs: body.at })
  const codes = lines.flatMap((line) => /^ {18}fingerprint +(\S+)$/.exec(line)?.[1] ?? [])
  t.same(codes, body.nodes.map(nodeCode))
  t.end()
})

const hex = (digits: number) => fc.stringMatching(new RegExp(`^[0-9a-f]{${digits}}$`))
const word = fc.stringMatching(/^[a-z]{1,8}$/)
const count = fc.integer({ min: 1, max: 2_000_000_000 })
const time = fc.integer({ min: 1_767_000_000_000, max: 1_767_000_002_000 })

/** The types ask for a row here when a field is added. */
type Fields<Of> = { readonly [Name in keyof Of]-?: fc.Arbitrary<Of[Name]> }

const nodeFields: Fields<GenesisNode> = {
  id: word,
  owner: word,
  address: word,
  role: fc.constantFrom('voter', 'learner'),
  incarnation: hex(32),
  nodeKey: hex(60),
  logKey: hex(60),
  cosignerKey: hex(60),
}

const fields: Fields<Omit<RecoverBody, 'v'>> = {
  clusterId: hex(64),
  root: hex(64),
  post: hex(64),
  origin: word.map((id) => `shop/${id}`),
  epoch: count,
  size: count,
  revision: count,
  index: count,
  term: count,
  featureLevel: count,
  logTime: time,
  at: time,
  nodes: fc.array(fc.record(nodeFields), { minLength: 1, maxLength: 3 }),
  reason: fc
    .constantFrom('gone', 'silent', 'lives', null)
    .chain((old) => word.map((text) => (old === null ? text : stateOldCluster(text, old)))),
}

/** Without the digests, which change with anything and tell a reader nothing. */
function shown(body: Omit<RecoverBody, 'v'>): string {
  const whole = { ...body, v: 1 } as const
  return restoreLines(whole, unsigned(whole), { nowMs: 1_767_000_002_000 })
    .filter((line) => !/^ {2}(name|fingerprint) /.test(line))
    .join('\n')
}

await t.test('a change of any one field changes what the signer reads', (t) => {
  const differs = (one: object, other: object) => JSON.stringify(one) !== JSON.stringify(other)
  const property = fc.property(fc.record(fields), fc.record(fields), (body, other) => {
    const [first, ...rest] = body.nodes as [GenesisNode]
    const edits = [
      ...Object.entries(other).map(([name, value]) => ({ [name]: value })),
      ...Object.entries(other.nodes[0] ?? {}).map(([name, value]: [string, unknown]) => ({
        nodes: [{ ...first, [name]: value }, ...rest],
      })),
    ]
    return edits
      .map((edit) => ({ ...body, ...edit }))
      .every((edited) => differs(body, edited) === (shown(body) !== shown(edited)))
  })
  t.doesNotThrow(() => {
    fc.assert(property, { numRuns: 50 })
  })
  t.end()
})
