/**
 * Receipts for the verifiers in Python and Go, each with the verdict of this build's verifier. They are generated in
 * each run, so a change of the rules shows in the clients' tests.
 */
import fc from 'fast-check'
import { type Rule, type Stage, type Tier } from '../../../src/core/approval/index.js'
import { renderReceipt, type Receipt } from '../../../src/core/audit/receipt/index.js'
import { emptyLineage } from '../../../src/core/audit/receipt/lineage.js'
import {
  canonicalText,
  encodeDetached,
  type Json,
  type JsonObject,
} from '../../../src/core/signing/index.js'
import { mutations } from '../../core/audit/receipt/mutations.js'
import { discuss } from '../../support/state-machine/comments.js'
import { quorum, ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import '../../support/property-seed.js'
import { approve, deviceBound, keyedHarness } from '../../support/state-machine/authenticators.js'
import { approved, check, withChecks } from '../../support/state-machine/checks.js'
import {
  activeEmergency,
  breakGlass,
  emergency,
  withEmergencies,
} from '../../support/state-machine/emergencies.js'
import {
  day,
  exampleAgent,
  group,
  json,
  minute,
  nodeAt,
  person,
  policy,
  signerOf,
} from '../../support/state-machine/harness.js'
import { isThorough } from '../../support/thorough.js'
import { bodyOf, forged, type Forgery } from './forged-receipt.js'
import {
  forgedLineages,
  honestLineages,
  joining,
  settle,
} from '../../core/audit/receipt/lineage-cases.js'
import { healedReceipts } from '../../support/state-machine/writers.js'
import { certifiedLie } from '../../core/audit/receipt/lying-nodes.js'
import { forgedReached, grantedBy, honestReached } from '../../core/audit/receipt/reached-cases.js'
import { forgedUses, honestEnds, honestUses } from '../../core/audit/receipt/standing-cases.js'
import type { ReceiptCase } from './receipt-verdict.js'
import { withOneMoreStep } from './step-cases.js'
import { flagStepCases } from './flag-step-cases.js'
import { caseOf, caseOfForgery } from './make-case.js'
import { useCases } from './use-cases.js'
import { wrongForms } from './wrong-forms.js'
import { shortenIfLong } from '../../../src/core/signing/verify.js'
import { manySettings } from '../../support/state-machine/many-settings.js'
import { joiningShop } from '../../support/state-machine/scoped-services.js'
import { berlin } from '../../support/berlin.js'
import { Scene } from '../../support/state-machine/authority-stories.js'
import {
  begin,
  gateHarness,
  govern,
  members,
  restrict,
} from '../../support/state-machine/gate-stories.js'

/** A case that is built lazily, because most are skipped outside `npm test -- --all`. */
type Draft = () => ReceiptCase

export const linesOf = (cases: readonly ReceiptCase[]): string =>
  cases.map((each) => `${JSON.stringify(each)}\n`).join('')

/** Returns the few cases that are kept in test/fixtures/receipts.ndjson. */
export async function publishedCases(): Promise<readonly ReceiptCase[]> {
  const { plain, risky, rolledBack, moved } = await honestReceipts()
  const { generations } = await honestLineages()
  const good = Object.entries({ plain, risky, rolledBack, moved, generations })
  const keyed = (await withAuthenticators()).slice(0, 1)
  return [...good.map(([name, each]) => caseOf(name, each)), ...keyed, ...tampered(plain)].map(
    (each) => ({
      ...each,
      receipt: canonicalText(JSON.parse(each.receipt) as Json),
    }),
  )
}

/** Returns thousands of cases if `isWhole`, as with TEST_ALL=1. Otherwise all honest ones and every eighth generated one. */
export async function receiptCases(isWhole = isThorough): Promise<readonly ReceiptCase[]> {
  const honest = await honestReceipts()
  const { plain, risky, rolledBack, planned, moved } = honest
  const lineages = { ...(await honestLineages()), ...(await honestReached()) }
  const routine = await routineCases()
  const drafts = [
    ...Object.values(lineages).flatMap((each) => [...alteredLineage(each)]),
    ...[plain, risky, rolledBack, moved, honest.healed].flatMap((each) => [...altered(each)]),
    ...madeUpMessages(risky),
    ...madeUpState(risky),
    ...madeUpState(honest.afterLeave),
    ...[rolledBack, planned].flatMap((each) => [...madeUpRollbacks(each)]),
    ...madeUpQuorums(risky),
    ...(await withOneMoreStep()).map(
      ([name, make]): Draft =>
        () =>
          caseOf(name, make()),
    ),
    ...routine.drafts,
  ]
  return [
    ...Object.entries(honest).map(([name, each]) => caseOf(name, each)),
    ...tampered(plain),
    ...withoutRollback(rolledBack, honest.undone),
    ...madeUpStandings(risky),
    ...Object.entries(lineages).map(([name, each]) => caseOf(`lineage: ${name}`, each)),
    caseOf('one rule grants for all paths, at an older level', await grantedBy('/prod/a', 14)),
    ...[...(await forgedLineages()), ...(await forgedReached()), ...(await forgedUses())].map(
      caseOfForgery,
    ),
    ...(await withAuthenticators()),
    ...(await withScopedService()),
    ...(await large()),
    caseOf('salted records and leaves', await salted()),
    ...(await widenedAndLapsed()),
    ...(await ratifiedOnce()),
    ...routine.cases,
    ...(await flagStepCases()),
    ...(await beyondTheClients()),
    ...drafts.filter((_, at) => isWhole || at % 8 === 0).map((make) => make()),
  ]
}

/** Returns the cases about standing approvals and temporary changes. */
async function routineCases(): Promise<{ cases: ReceiptCase[]; drafts: Draft[] }> {
  const uses = await honestUses()
  const ends = await honestEnds()
  const cases = [
    ...Object.entries(uses).map(([name, each]) => caseOf(`use: ${name}`, each)),
    ...Object.entries(ends).map(([name, each]) => caseOf(`end: ${name}`, each)),
  ]
  const drafts = [
    ...[uses.ended, uses.restoredForm, ends.policyExtended].flatMap((each) => [
      ...alteredLineage(each),
    ]),
    ...madeUpRollbacks(ends.extended),
    ...madeUpUses(uses.ended),
  ]
  for (const { name, isValid, make } of await useCases()) {
    if (isValid === undefined) drafts.push(() => caseOf(name, make()))
    else cases.push(caseOf(name, make(), isValid ? {} : { code: 'PROOF_INVALID' }))
  }
  return { cases, drafts }
}

const byOperators = (count: number) => [{ count, group: 'operators' }]
const withRollback = {
  bake: { for: '15m' },
  rollback: { plan: 'inverse', by: byOperators(1) },
} as const satisfies Partial<Rule>

function begun(...options: ConstructorParameters<typeof ReceiptHarness>): ReceiptHarness {
  const harness = new ReceiptHarness(...options)
  harness.tick(minute)
  return harness
}

async function honestReceipts() {
  const harness = begun()
  const plain = await harness.receipt(
    harness.activated({ '/prod/limit': 25 }, { title: 'Größer 😀' }),
  )
  const { bytes, digest, size } = encodeDetached({ text: 'x'.repeat(100) }, '11'.repeat(16))
  const ops = [
    { action: 'delete', path: '/prod/limit' },
    { action: 'put', path: '/prod/long', detached: { digest, size } },
    { action: 'put', path: '/prod/null', value: null },
    { action: 'put', path: '/prod/secret', sealed: { ciphertext: 'AAAA', keyReference: 'vault' } },
  ] as const
  const allOps = await harness.receipt(harness.activated(undefined, { ops, detached: [bytes] }))
  return {
    plain,
    allOps,
    risky: await risky('high'),
    lowRisk: await risky('low'),
    rolledBack: await rolledBack(false),
    planned: await rolledBack(true),
    undone: await undone(),
    afterLeave: await afterLeave(),
    moved: await moved(),
    ...(await emergencies()),
    movedAtOnce: await movedAtOnce(),
    ...(await healedReceipts()),
    underRequiredStages: await underRequiredStages(),
    discussed: await discussed(),
    ofAgent: await ofAgent(),
    withZeroId: await withZeroId(),
    checked: await checked(),
  }
}

/** Two rules ask for two ratifiers each. Under `distinct: global` that takes four people, from level 15 on. */
async function ratifiedOnce(): Promise<readonly ReceiptCase[]> {
  const first = breakGlass.rules[0] as Rule
  const document = policy(first, { ...first, id: 'second', distinct: 'global' })
  const groups = [
    group('oncall', ['alice', 'bob', 'carol']),
    group('leads', ['alice', 'bob', 'carol', 'dave', 'erin']),
  ]
  const ratifiedAt = (level: number, people: readonly string[]): Promise<Receipt> => {
    const harness = begun(
      { ...withEmergencies, groups, policies: [{ name: 'glass', document }] },
      level,
    )
    const { changeId } = harness.carry(emergency({ '/prod/a': 1 }), quorum)
    for (const by of people) harness.decide('ratify', by, changeId)
    harness.certify()
    return harness.receipt(changeId)
  }
  const two = ['carol', 'dave']
  const byFour = await ratifiedAt(15, [...two, 'bob', 'erin'])
  const { lineage = emptyLineage, state, revision } = byFour
  const key = `change/${bodyOf(revision)['changeId'] as string}`
  const review = { ratified: { by: two.map((id) => ({ person: id })) } }
  const ratifications = lineage.ratifications.filter((one) =>
    two.includes(bodyOf(one)['person'] as string),
  )
  const byTwo = {
    ...certifiedLie(byFour, {
      records: { [key]: { ...(state.records[key] as JsonObject), review } },
    }),
    lineage: { ...lineage, ratifications },
  }
  return [
    caseOf('distinct: global, ratified by four', byFour),
    caseOf('distinct: global, ratified by two', byTwo, { code: 'PROOF_UNDECIDED' }),
    caseOf('distinct: global, ratified by two at an older level', await ratifiedAt(14, two)),
  ]
}

/** The change that registers the service also adds an approver, so that a later lineage cannot leave it out. */
async function withScopedService(): Promise<readonly ReceiptCase[]> {
  const harness = begun({}, 15)
  const set = { ...joiningShop(harness).set, ...joining(harness, 'frank', ['operators']) }
  const joined = harness.activated(set, { kind: 'identity' })
  harness.acknowledge('frank')
  settle(harness)
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/shop/a': 1 } }, ['bob', 'frank'])
  harness.certify()
  const later = await harness.receipt(changeId)
  if (later.lineage === undefined) throw new Error('The receipt has no lineage.')
  return [
    caseOf('a service with a scope joins', await harness.receipt(joined)),
    caseOf('lineage: a service with a scope', later),
  ]
}

/** A pass activates the change, and a result for another change is the last leaf of the log. */
async function checked(): Promise<Receipt> {
  const harness = begun(withChecks(), 12)
  const changeId = approved(harness)
  const other = approved(harness, { '/prod/other': 1 })
  check(harness, changeId, 'pass', { reads: ['/prod/nginx'] })
  check(harness, other, 'fail')
  harness.certify()
  return harness.receipt(changeId)
}

async function underRequiredStages(): Promise<Receipt> {
  const prod: Partial<Rule> = {
    stages: requiredStages,
    promote: { from: '/staging/', to: '/prod/copied/', stood: '1h' },
    bake: { for: '5m', reports: { from: ['operators'] }, overlap: 'allow' },
    rollback: { plan: 'inverse', by: byOperators(1) },
  }
  const harness = begun({ prod }, 13)
  return harness.receipt(harness.activated({ '/prod/limit': 1 }, { stages: requiredStages }))
}

/** Its lineage has the policy that asks for a ticket, and its last leaf is a comment. */
async function discussed(): Promise<Receipt> {
  const harness = begun({}, 14)
  const changeId = discuss(harness)
  harness.certify()
  return harness.receipt(changeId)
}

async function ofAgent(): Promise<Receipt> {
  const harness = begun({}, 11)
  const provenance = { model: 'm', promptDigest: 'p', tool: 't' }
  const fields = { by: 'agent', sponsor: 'alice', provenance, requestedBy: ['github:zoe'] }
  return harness.receipt(harness.activated({ '/prod/limit': 1 }, fields))
}

/** Before feature level 11 a change could use the id that is reserved for a restore. */
async function withZeroId(): Promise<Receipt> {
  const harness = begun({}, 10)
  return harness.receipt(harness.activated({ '/prod/limit': 1 }, { changeId: '0'.repeat(32) }))
}

async function risky(tier: Tier): Promise<Receipt> {
  const humans = ['alice', 'bob', 'carol', 'dave']
  const people = [exampleAgent, person('analyser', { kind: 'service' })]
  const harness = begun(
    {
      humans,
      people: [...people, ...humans.map((name) => person(name))],
      prod: { risk: { high: { need: byOperators(3) } } },
      genesis: { floor: { config: 2, sys: 3, lowRisk: ['/prod/**/flag-*'] } },
      governance: { need: byOperators(3) },
    },
    4,
  )
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/limit': 1 } })
  harness.report('analyser', changeId, tier)
  for (const by of tier === 'high' ? [...quorum, 'dave'] : quorum) harness.approve(by, changeId)
  harness.certify()
  return harness.receipt(changeId)
}

async function rolledBack(isPlanned: boolean): Promise<Receipt> {
  const harness = begun({ prod: withRollback }, 5)
  harness.activated({ '/prod/a': 1, '/prod/b': [true] })
  harness.tick(minute)
  harness.tick(20 * minute)
  const ops = [
    { action: 'put', path: '/prod/a', value: 1 },
    { action: 'delete', path: '/prod/c' },
  ] as const
  const fields = isPlanned ? ({ rollback: { plan: 'ops', ops } } as const) : {}
  const changeId = harness.activated({ '/prod/a': 2, '/prod/b': null, '/prod/c': 3 }, fields)
  harness.askRollback('alice', changeId)
  harness.certify()
  return harness.receipt(changeId)
}

/** A Tick activates the change, so its leaf has a salt. The restriction puts the state's root into a leaf of its own. */
async function salted(): Promise<Receipt> {
  const harness = begun({ prod: withRollback }, 16)
  const readers = { paths: ['/prod/**'], people: [], groups: ['operators'] }
  harness.activated({ '/sys/readers/prod': readers }, { kind: 'policy' })
  harness.activated({ '/prod/a': 1 })
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 2 } })
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  harness.tick(minute)
  harness.tick(20 * minute)
  harness.askRollback('alice', changeId)
  harness.certify()
  return harness.receipt(changeId)
}

/** A rule for readers binds a change of a group, and a lapse ends a rollout and leaves a later write alone. */
async function widenedAndLapsed(): Promise<readonly ReceiptCase[]> {
  const harness = gateHarness(16)
  const scene = new Scene(harness, 'shop')
  restrict(scene)
  const widened = govern(scene, members(scene, 'alice', 'bob'))
  begin(scene)
  const lapsed = scene.emergency({ a: 2, b: 2, c: 2 })
  scene.set({ c: 3 })
  const aborted = scene.set(
    { b: 3 },
    {
      stages: [
        { share: 10, bake: '1h' },
        { share: 100, bake: '1h' },
      ],
    },
  )
  for (const ms of [6 * minute, minute]) harness.tick(ms)
  harness.certify()
  const cases: ReceiptCase[] = []
  for (const [name, changeId] of Object.entries({ widened, lapsed, aborted })) {
    cases.push(caseOf(`${name} at level 16`, await harness.receipt(changeId)))
  }
  return cases
}

/** The proposal is signed by its hash, as an ssh-agent does. The rollback's paths are only in its record. */
async function large(): Promise<readonly ReceiptCase[]> {
  const harness = begun({ prod: withRollback }, 15)
  harness.activated(manySettings(300, 1))
  harness.tick(minute)
  harness.tick(20 * minute)
  const alice = signerOf('alice')
  const signer = { ...alice, sign: (message: Uint8Array) => alice.sign(shortenIfLong(message)) }
  const changeId = harness.activated(manySettings(500, 2), { signer })
  harness.askRollback('alice', changeId)
  harness.certify()
  const receipt = await harness.receipt(changeId)
  const others = Object.entries(receipt.state.records).filter(
    ([key]) => !key.startsWith('activation/'),
  )
  const state = { ...receipt.state, records: Object.fromEntries(others) }
  return [
    caseOf('a large rollback', receipt),
    caseOf(
      'a large rollback without its paths',
      { ...receipt, state },
      { code: 'PROOF_UNDECIDED' },
    ),
  ]
}

/** Returns the receipt of a change that another change has rolled back. */
async function undone(): Promise<Receipt> {
  const harness = begun({}, 5)
  return harness.receipt(harness.undone({ '/prod/a': 1 }))
}

/** Removes the proof of the rollback from receipts whose record still says ROLLED_BACK. */
function withoutRollback(rolledBack: Receipt, undone: Receipt): readonly ReceiptCase[] {
  const kept = Object.entries(undone.state.records).filter(
    ([key]) => !key.startsWith('activation/'),
  )
  const state = { ...undone.state, records: Object.fromEntries(kept) }
  const undecided = { code: 'PROOF_UNDECIDED' }
  return [
    caseOf('without its rollback', { ...rolledBack, takenBack: null }, undecided),
    caseOf('without the change that undid it', { ...undone, state }, undecided),
  ]
}

/** An approver is later suspended, and their key revoked. */
async function afterLeave(): Promise<Receipt> {
  const harness = begun({ humans: ['alice', 'bob', 'carol', 'dave', 'erin'] })
  const changeId = harness.activated({ '/prod/limit': 1 })
  const ended = (path: string, status: string) => ({
    [path]: { ...(harness.value(path) as JsonObject), status },
  })
  harness.activated({
    ...ended('/sys/people/bob', 'suspended'),
    ...ended(`/sys/keys/${signerOf('bob').keyId}`, 'revoked'),
  })
  return harness.receipt(changeId)
}

async function moved(): Promise<Receipt> {
  const harness = begun()
  const cosigners = ['node-2', 'node-3', 'node-4']
  harness.carry({ by: 'alice', set: { '/sys/nodes/node-4': json(nodeAt('node-4', 7104)) } }, quorum)
  harness.certify({ log: 'node-4', cosigners })
  harness.carry({ by: 'alice', set: { '/sys/nodes/node-1': null } }, quorum)
  harness.certify({ log: 'node-2', cosigners })
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum)
  harness.certify({ log: 'node-4', cosigners: ['node-3', 'node-4'] })
  return harness.receipt(changeId)
}

/** Two changes of the nodes in one entry. */
async function movedAtOnce(): Promise<Receipt> {
  const harness = begun()
  const schedule = { notBefore: harness.now + 60 * minute }
  for (const n of [4, 5]) {
    const set = { [`/sys/nodes/node-${n}`]: json(nodeAt(`node-${n}`, 7100 + n)) }
    const { changeId } = harness.propose({ by: 'alice', set, schedule })
    for (const by of quorum) harness.approve(by, changeId)
  }
  harness.tick(60 * minute)
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum)
  harness.certify({ cosigners: ['node-1', 'node-2', 'node-4'] })
  return harness.receipt(changeId)
}

async function emergencies() {
  const harness = begun(withEmergencies, 6)
  const kept = activeEmergency(harness, { '/prod/a': 1 })
  const undone = activeEmergency(harness, { '/prod/b': 1 })
  for (const by of ['carol', 'dave']) harness.decide('ratify', by, kept)
  harness.tick(minute)
  harness.tick(day)
  harness.certify()
  return { ratified: await harness.receipt(kept), unratified: await harness.receipt(undone) }
}

async function withAuthenticators(): Promise<readonly ReceiptCase[]> {
  const { harness, alice, bob, carol, synced } = keyedHarness()
  const cases: ReceiptCase[] = []
  const rule = { id: 'vault', paths: ['/**'], need: byOperators(2), ...deviceBound }
  for (const [name, third] of Object.entries({ bound: carol, synced, plain: signerOf('carol') })) {
    const { changeId } = harness.propose({
      by: 'alice',
      set: { [`/prod/${name}`]: 1 },
      signer: alice,
    })
    approve(harness, 'bob', changeId, bob)
    approve(harness, 'carol', changeId, third)
    harness.certify()
    const receipt = await harness.receipt(changeId)
    const forgery = { rules: [{ policy: 'vault', rule }], signers: [alice, bob, third] }
    const approvals = receipt.approvals.map((each) => ({ ...each, signature: bob.sign(each.body) }))
    cases.push(
      caseOf(`authenticators, and a ${name} key`, receipt),
      caseOf(`a ${name} key where device-bound ones are needed`, forged(receipt, forgery)),
      caseOf('a touch for something else', { ...receipt, approvals }),
    )
  }
  return cases
}

function tampered(receipt: Receipt): readonly ReceiptCase[] {
  const { revision, proof } = receipt
  const body = Buffer.from(Buffer.from(revision.body).toString().replace(':25', ':26'))
  const note = { ...proof.note, signatures: proof.note.signatures.slice(0, -1) }
  const invalid = { code: 'PROOF_INVALID' }
  const undecided = { code: 'PROOF_UNDECIDED' }
  return [
    caseOf('another value', { ...receipt, revision: { ...revision, body } }, invalid),
    caseOf('another cluster', receipt, { ...invalid, clusterId: 'ab'.repeat(32) }),
    caseOf('one cosignature', { ...receipt, proof: { ...proof, note } }, undecided),
    caseOf('one approval, certified', forged(receipt, { approvers: ['bob'] }), invalid),
  ]
}

async function beyondTheClients(): Promise<readonly ReceiptCase[]> {
  const harness = begun({}, 8)
  const before = harness.activated({ '/prod/limit': 1 })
  const ofBefore = await harness.receipt(before)
  const asFile = (bytes: Uint8Array) => ({ receipt: Buffer.from(bytes).toString(), code })
  const code = 'PROOF_UNDECIDED'
  const promise = asFile(await harness.receiptBytes(before, 'promised'))
  harness.restore()
  const stood = asFile(await harness.receiptBytes(before))
  const restored = await harness.receipt(harness.activated({ '/prod/limit': 2 }))
  const drill = begun({}, 11)
  drill.restore('lives')
  const drilled = await drill.receipt(drill.activated({ '/prod/limit': 2 }))
  const { epoch: _epoch, ...disguised } = JSON.parse(renderReceipt(drilled)) as JsonObject
  const { clusterId } = drill
  return [
    caseOf('a drill', drilled, { clusterId, code }),
    caseOf('a drill without its restore', drilled, {
      clusterId,
      receipt: canonicalText(disguised),
      code: 'PROOF_INVALID',
    }),
    caseOf('a promise', ofBefore, promise),
    caseOf('a value from before a restore', ofBefore, stood),
    caseOf('a restored cluster', restored, { code }),
  ]
}

/** Yields the alterations that need no key. */
function* altered(receipt: Receipt): Generator<Draft> {
  const text = renderReceipt(receipt)
  const whole = JSON.parse(text) as JsonObject
  const lines = (whole['proof'] as string).split('\n')
  const { members } = receipt
  const others: (readonly [string, Json])[] = [
    ...[...mutations(whole)].map(({ name, changed }) => [name, changed] as const),
    ...lines.flatMap((line, at) =>
      [[], [line, line], [`${line} `], [line.replace(/.(?=.{9}$)/, '0')]].map(
        (instead) =>
          [
            `line ${at}`,
            { ...whole, proof: lines.toSpliced(at, 1, ...instead).join('\n') },
          ] as const,
      ),
    ),
  ]
  // The parts that all receipts share are altered only in the first receipt.
  const isCommon = (name: string): boolean => /^\/(genesis|state\/records|rules)\//.test(name)
  const hasMore = receipt.risk !== null || receipt.takenBack !== null || members.length > 0
  for (const [name, changed] of others) {
    if (hasMore && isCommon(name)) continue
    yield () => caseOf(`altered ${name}`, receipt, { receipt: canonicalText(changed) })
  }
  yield () => caseOf('members twice', { ...receipt, members: [...members, ...members] })
  yield () => caseOf('members reversed', { ...receipt, members: members.toReversed() })
  for (const file of [
    text.replace('{', '{"format": "x",'),
    text.slice(0, -10),
    `${text}{}`,
    '[]',
  ]) {
    yield () => caseOf('no receipt', receipt, { receipt: file, code: 'PROOF_MALFORMED' })
  }
}

function* alteredLineage(receipt: Receipt): Generator<Draft> {
  const whole = JSON.parse(renderReceipt(receipt)) as JsonObject
  for (const { name, changed } of mutations(whole['lineage'] ?? {})) {
    const text = (): string => canonicalText({ ...whole, lineage: changed })
    yield () => caseOf(`altered lineage ${name}`, receipt, { receipt: text() })
  }
}

const hex16 = 'cd'.repeat(16)
const hex32 = 'ef'.repeat(32)

/** Together they have every field of a proposal but `standing`, which needs a lineage. */
const proposalFields: readonly JsonObject[] = [
  {
    asserts: ['/prod/other', '/sys/federation/staging'].map((path) => ({ path, modRevision: 1 })),
    deploy: { repository: 'shop', from: 'a', to: 'b', artifact: hex32 },
    stages: [
      { labels: [{ name: 'zone', value: 'a' }], bake: '1h30m' },
      { share: 99, bake: '5m' },
      { share: 100, bake: '5m' },
    ],
    origin: {
      from: 'staging',
      changeId: hex16,
      contentDigest: hex32,
      stood: '1d',
      proofDigest: hex32,
      secrets: ['/prod/password'],
      report: {
        replicas: { reached: 4, applied: 3, failed: 1 },
        requests: { total: 400, errors: 2, typicalMs: 45 },
        requestsBefore: { total: 900, errors: 1, typicalMs: 32 },
        leftOut: ['/prod/url'],
      },
    },

    dependsOn: [hex16],
    schedule: { notBefore: 1 },
    activate: 'manual',
    open: '1h',
    use: '1s',
    sponsor: 'alice',
    provenance: { model: 'm', promptDigest: 'p', tool: 't' },
    requestedBy: ['github:zoe', 'gitlab:z[bot]'],
    ticket: 'https://tracker.example:8443/browse/OPS-1?a=%20#b',
  },
  {
    kind: 'rollback',
    target: { changeId: hex16, contentDigest: hex32 },
    revision: 2,
    previousDigest: hex32,
    rollback: {
      plan: 'ops',
      triggers: ['a', 'b'],
      until: '5m',
      ops: [
        { action: 'put', path: '/prod/a', detached: { digest: hex32, size: 1 }, schemaId: 's' },
        { action: 'put', path: '/prod/b', sealed: { ciphertext: 'AAAA', keyReference: 'k' } },
      ],
    },
    ops: [
      { action: 'delete', path: '/prod/a' },
      { action: 'put', path: '/prod/b', value: 1, schemaId: 's' },
    ],
    base: ['/prod/a', '/prod/b'].map((path) => ({ path, modRevision: 0 })),
  },
  { kind: 'emergency', rationaleDigest: hex32, lasts: '1d' },
]

const requiredStages: readonly Stage[] = [
  { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
  { share: 10, bake: '5m' },
  { share: 100, bake: '15m' },
]

/** Together they have every field of a rule. */
const fullRules: readonly Rule[] = [
  {
    id: 'all',
    kind: 'ordinary',
    paths: ['/prod/**/a*', '/b'],
    distinct: 'global',
    propose: { groups: ['operators'], agents: 'sponsored' },
    need: byOperators(2),
    veto: byOperators(16),
    windows: [{ days: ['mon', 'tue'], from: '8h', to: '24h' }],
    risk: { medium: { need: byOperators(2) }, high: { need: byOperators(3) } },
    open: '1d',
    use: '1h',
    weakeningDelay: '1h',
    bake: { for: '5m', watch: ['errors'] },
    rollback: { plan: 'inverse', by: byOperators(1), freeze: '1h' },
    origins: [{ from: 'staging', stood: '1h', need: byOperators(1) }],
    checks: [{ name: 'nginx', by: ['runner', 'spare'] }],
    ticket: ['https://tracker.example/browse/', 'https://t'],
    notify: ['shop', 'ops'],
  },
  {
    id: 'staged',
    paths: ['/prod/**'],
    stages: requiredStages.slice(1),
    windows: [{ days: ['mon'], from: '9h', to: '16h', zone: berlin }],
    risk: { high: { stages: requiredStages } },
    promote: { from: '/staging/', to: '/prod/', stood: '1h', except: ['/prod/*/url'] },
    bake: {
      for: '5m',
      reports: { from: ['operators'], relays: ['operators'], applied: 100 },
      overlap: 'allow',
    },
  },
  {
    id: 'glass',
    kind: 'emergency',
    paths: ['/prod/**'],
    propose: { groups: ['operators'] },
    need: byOperators(1),
    ttl: '2h',
    rollback: { plan: 'none' },
    ticket: 'required',
    ratify: { need: byOperators(2), within: '24h', else: 'inverse' },
  },
]

const writing = (path: string): JsonObject => ({
  ops: [{ action: 'put', path, value: 1 }],
  base: [{ path, modRevision: 0 }],
})

function draftOf(name: string, receipt: Receipt, forgery: Forgery, isOdd = false): Draft {
  return () => caseOf(name, forged(receipt, forgery), isOdd ? { isOdd } : {})
}

function* madeUpMessages(receipt: Receipt): Generator<Draft> {
  const usual = bodyOf(receipt.revision)
  for (const fields of proposalFields) {
    const whole = { ...usual, ...fields }
    yield draftOf('a proposal with many fields', receipt, { proposal: whole })
    for (const [name, proposal] of wrongForms(whole)) {
      yield draftOf(`proposal ${name}`, receipt, { proposal })
    }
    for (const other of proposalFields) {
      yield draftOf('two kinds of proposal', receipt, { proposal: { ...other, ...whole } })
    }
  }
  const system = ['people/a', 'keys/a', 'policies/a', 'nodes/a/b', 'cluster/clock', 'cluster/epoch']
  for (const path of [
    '/sys',
    '/system',
    '/a/..',
    '/a/',
    '/...',
    ...system.map((to) => `/sys/${to}`),
  ]) {
    for (const kind of ['config', 'identity', 'policy', 'node']) {
      const proposal = { ...usual, ...writing(path), kind }
      yield draftOf(`${kind} writes ${path}`, receipt, { proposal })
    }
  }
  for (const name of ['a', 'b']) {
    const paths = ['/sys/people/a', `/sys/services/${name}`]
    const ops = paths.map((path) => ({ action: 'put', path, value: 1 }))
    const base = paths.map((path) => ({ path, modRevision: 0 }))
    const proposal = { ...usual, ops, base, kind: 'identity' }
    yield draftOf(`identity writes ${paths.join(' and ')}`, receipt, { proposal })
  }
  const all = json(fullRules.map((rule) => ({ policy: 'prod', rule })))
  yield draftOf('rules with all fields', receipt, { rules: all })
  for (const [name, rules] of wrongForms(all)) {
    yield draftOf(`rules ${name}`, receipt, { rules }, /^\/\d more$/.test(name))
  }
  for (const [field, envelope] of [
    ['approval', receipt.approvals[0]],
    ['report', receipt.risk],
  ] as const) {
    for (const [name, body] of envelope ? wrongForms(bodyOf(envelope)) : []) {
      yield draftOf(`${field} ${name}`, receipt, { [field]: () => body })
    }
  }
}

function* madeUpState(receipt: Receipt): Generator<Draft> {
  for (const [name, leaf] of wrongForms(receipt.leaf)) {
    const { body, ...others } = leaf
    const forgery = { leaf: others, body: (body ?? {}) as JsonObject }
    yield draftOf(`leaf ${name}`, { ...receipt, leaf }, forgery, true)
  }
  for (const [key, record] of Object.entries(receipt.state.records)) {
    yield draftOf(`no ${key}`, receipt, { records: { [key]: null } })
    // All people, and all their keys, are checked alike.
    if (/carol|dave/.test(JSON.stringify(record)) && !/^change|groups/.test(key)) continue
    for (const [name, other] of wrongForms(record as JsonObject)) {
      yield draftOf(`${key} ${name}`, receipt, { records: { [key]: other } }, true)
    }
  }
}

/** Forges well-formed records under which a signer could not have proposed or approved. */
function madeUpStandings(receipt: Receipt): readonly ReceiptCase[] {
  const cases: ReceiptCase[] = []
  const { keyId } = signerOf('bob')
  const late = 2e12
  for (const [path, fields] of [
    ['/sys/people/bob', { status: 'suspended' }],
    ['/sys/people/bob', { kind: 'service' }],
    ['/sys/people/alice', { kind: 'agent', sponsor: 'bob' }],
    [`/sys/keys/${keyId}`, { status: 'revoked' }],
    [`/sys/keys/${keyId}`, { person: 'carol' }],
  ] as const) {
    const records = withDocument(receipt, path, fields)
    cases.push(caseOf(`${path} with ${canonicalText(fields)}`, forged(receipt, { records })))
  }
  for (const [key, fields] of [
    [`key/${keyId}`, { registeredAt: late }],
    [`key/${keyId}`, { acknowledgedAt: late }],
    [`key/${receipt.revision.keyId}`, { revokedAt: 1 }],
    [`key/${receipt.revision.keyId}`, { revokedAt: late }],
    [`change/${bodyOf(receipt.revision)['changeId'] as string}`, { authorSet: ['bob'] }],
  ] as const) {
    const records = { [key]: { ...(receipt.state.records[key] as JsonObject), ...fields } }
    cases.push(caseOf(`${key} with ${canonicalText(fields)}`, forged(receipt, { records })))
  }
  return cases
}

/** Returns a record for `path`, made from the document at `like` and `fields`. */
function withDocument(receipt: Receipt, path: string, fields: JsonObject, like = path) {
  const row = receipt.state.records[`entry/${like}`] as { content: { value: JsonObject } }
  const content = { kind: 'value', value: { ...row.content.value, ...fields } }
  return { [`entry/${path}`]: { ...row, modRevision: 1, content } }
}

/** Alters what the author signed, and what the nodes say of the use and its end. */
function* madeUpUses(receipt: Receipt): Generator<Draft> {
  const usual = bodyOf(receipt.revision)
  for (const [name, proposal] of wrongForms(usual))
    yield draftOf(`use ${name}`, receipt, { proposal })
  for (const standing of [null, false, '', {}]) {
    yield draftOf(`use of ${canonicalText(standing)}`, receipt, { body: { standing } })
  }
  const key = `change/${usual['changeId'] as string}`
  for (const [name, record] of wrongForms(receipt.state.records[key] as JsonObject)) {
    // Go's times have whole milliseconds.
    if (!/^\/(end|closed)/.test(name) || name.endsWith(' half')) continue
    yield draftOf(`end ${name}`, receipt, { records: { [key]: record } })
  }
}

function* madeUpRollbacks(receipt: Receipt): Generator<Draft> {
  const { takenBack: rolledBack, state } = receipt
  if (rolledBack === null) return
  for (const [name, body] of wrongForms(rolledBack.leaf['body'] as JsonObject)) {
    // `verify.mjs` throws on a certified list of writes that contains null.
    if (/^\/written\/\d null$/.test(name)) continue
    const other = { ...receipt, takenBack: { ...rolledBack, leaf: { ...rolledBack.leaf, body } } }
    yield draftOf(`rollback ${name}`, other, {}, true)
  }
  for (const [name, rules] of wrongForms(receipt.rules)) {
    if (/bake|rollback/.test(name)) yield draftOf(`rollback by rules ${name}`, receipt, { rules })
  }
  for (const rollback of [{ plan: 'none' }, { plan: 'inverse', until: '0s' }]) {
    const proposal = { ...bodyOf(receipt.revision), rollback }
    yield draftOf(`rollback against ${canonicalText(rollback)}`, receipt, { proposal })
  }
  for (const key of Object.keys(state.records).filter((each) => each.startsWith('write/'))) {
    const other = { ...(state.records[key] as JsonObject), content: { kind: 'value', value: true } }
    for (const record of [null, other]) {
      yield draftOf(`rollback to another ${key}`, receipt, { records: { [key]: record } })
    }
  }
}

function madeUpQuorums(receipt: Receipt): readonly Draft[] {
  const people = fc.subarray(['bob', 'carol', 'dave'], { minLength: 1 })
  const line = fc.record({ count: fc.constantFrom(1, 1, 1, 2), group: fc.constantFrom('a', 'b') })
  const need = fc.uniqueArray(line, { minLength: 1, selector: ({ group }) => group })
  const rule = fc.record(
    {
      need,
      distinct: fc.constantFrom('rule', 'rule', 'global'),
      risk: fc.record({ medium: fc.record({ need }), high: fc.record({ need }) }),
    },
    { requiredKeys: ['need'] },
  )
  const situation = fc.record({
    rules: fc.array(rule, { minLength: 1, maxLength: 2 }),
    approvers: people,
    a: people,
    b: people,
    tier: fc.constantFrom('low', 'medium', 'high'),
    isReported: fc.constantFrom(true, true, true, false),
    path: fc.constantFrom('/prod/limit', '/prod/flag-a', '/prod/a/b/flag-', '/sys/freezes/a'),
  })
  const group = (name: string, members: readonly string[]) =>
    withDocument(receipt, `/sys/groups/${name}`, { name, members }, '/sys/groups/operators')
  return fc.sample(situation, 800).map((given) => {
    const { rules, approvers, a, b, tier, isReported, path } = given
    const isAsked = rules.some(({ risk }) => risk !== undefined)
    const kind = path.startsWith('/sys/') ? 'freeze' : 'config'
    return draftOf(`quorum ${JSON.stringify(given)}`, receipt, {
      approvers,
      rules: json(
        rules.map((each) => ({ policy: 'p', rule: { id: 'r', paths: ['/**'], ...each } })),
      ),
      proposal: { ...bodyOf(receipt.revision), ...writing(path), kind },
      records: { ...group('a', a), ...group('b', b) },
      report: isAsked && isReported ? (body) => ({ ...body, tier }) : null,
      body: { tier: isAsked ? tier : 'none' },
    })
  })
}
