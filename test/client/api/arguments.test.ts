/** A caller in plain JavaScript gets a default or a CountersignError, whatever it leaves out or gets wrong. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { isObject } from '../../../src/base/unknown-json.js'
import * as library from '../../../src/client/api/index.js'
import { signerOf, StateMachineHarness } from '../../support/state-machine/harness.js'

const harness = new StateMachineHarness()
harness.tick()
const signer = signerOf('alice')
const { clusterId } = harness
const who = { clusterId, person: 'alice', keyId: signer.keyId }
const ops = [{ action: 'put', path: '/prod/a', value: 1 }] as const
const notAfter = harness.now + 60_000
const proposal = {
  ...who,
  notAfter,
  title: 'One',
  ops,
  base: [{ path: '/prod/a', modRevision: 0 }],
}
const message = library.composePropose(proposal)
harness.submit(library.sign(message, signer).envelope, [])
const change = harness.machine.reads.change(message.body.changeId, 'alice')
const about = { ...who, notAfter, change, contentDigest: message.digest, comment: 'Why', seq: 1 }
const readAs = { clusterId, person: 'alice', signer, audience: 'countersign' }
const local = { addresses: ['127.0.0.1:1'], plaintext: true }
const emptyCluster: library.ProposalSource = {
  get: () => Promise.reject(new CountersignError('UNKNOWN_PATH', 'There is no such path.')),
  notAfter: () => Promise.resolve(notAfter),
}
const terms = {
  asserts: [{ path: '/prod/b', modRevision: 0 }],
  dependsOn: ['ab'.repeat(16)],
  requestedBy: ['github:bob'],
  ticket: 'https://example.org/1',
  rollback: { plan: 'explicit', ops },
  stages: [{ share: 100, bake: '1m' }],
  provenance: { model: 'a model' },
  lasts: '1h',
}

/** Arguments that work. */
const calls = {
  composeAck: [{ ...who, notAfter }],
  composeAction: [{ ...about, action: 'withdraw' }],
  composeCheck: [
    {
      ...about,
      name: 'lint',
      outcome: 'pass',
      basedOn: 1,
      reads: ['/a'],
      awaits: ['b'],
      text: 'Fine',
    },
  ],
  composeComment: [{ ...about, path: '/prod/a' }],
  composeDecision: [{ ...about, decision: 'approve' }],
  composeProposal: [
    emptyCluster,
    { ...terms, ops, title: 'One', reason: 'Why', notSecret: [{ path: '/prod/a' }] },
    who,
  ],
  composePropose: [{ ...proposal, ...terms, rationale: 'Why', origin: { proof: 1 } }],
  composeReadToken: [readAs, 1],
  composeReadTokenAsync: [readAs, 1],
  composeReport: [{ ...who, source: 'a', at: 1, everyMs: 1, units: [] }],
  composeSamples: [{ ...who, samples: [] }],
  composeStage: [{ ...about, action: 'pause' }],
  connect: [
    { addresses: local.addresses, via: '127.0.0.1:2', ca: 'PEM', readAs, trust: undefined },
  ],
  sign: [message, signer],
  signAsync: [message, signer, { forPreview: true }],
  signForPreview: [message, signer],
} satisfies Partial<Record<Exclude<keyof typeof library, 'valueOf'>, readonly unknown[]>>

type Name = keyof typeof calls

async function call(name: Name, ...given: readonly unknown[]): Promise<void> {
  const result = await (library[name] as (...given: readonly unknown[]) => unknown)(...given)
  if (name === 'connect') (result as library.CountersignClient).close()
}

const mistakes: readonly unknown[] = [undefined, null, 7, 'text', true, [], [null], {}]

/** Yields copies in which one member, at any depth, is a mistake. A change comes from a node, so it stays whole. */
function* spoil(value: unknown): Generator<readonly [at: string, copy: unknown]> {
  if (value === change || ArrayBuffer.isView(value)) return
  if (!isObject(value) && !Array.isArray(value)) return
  for (const [key, member] of Object.entries<unknown>(value)) {
    const put = (other: unknown): unknown =>
      Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: other })
    for (const mistake of mistakes) yield [`${key}=${JSON.stringify(mistake)}`, put(mistake)]
    for (const [at, copy] of spoil(member)) yield [`${key}.${at}`, put(copy)]
  }
}

await t.test('no mistake in an argument gives another kind of error', async (t) => {
  const names = Object.keys(library).filter((name) => /^(compose|sign|connect)/.test(name))
  t.same(Object.keys(calls), names, 'every such function is tried')
  for (const name of names as Name[]) {
    await call(name, ...calls[name])
    const raw: string[] = []
    for (const [at, given] of spoil(calls[name])) {
      await call(name, ...(given as unknown[])).catch((error: unknown) => {
        if (!(error instanceof CountersignError)) raw.push(`${at}: ${String(error)}`)
      })
    }
    t.same(raw, [], name)
  }
})

await t.test('a request needs only its writes, and a title or a reason', async (t) => {
  const { message } = await library.composeProposal(emptyCluster, { ops, reason: 'One\nTwo' }, who)
  t.equal(message.body.title, 'One')
  t.equal(message.body.asserts, undefined)
  await t.resolves(call('composeProposal', emptyCluster, { ops, title: 'One', asserts: null }, who))
})

await t.test('digits in a string count as a number', async (t) => {
  await t.resolves(call('connect', { ...local, deadlineMs: '5000' }))
})

await t.test('the error names the mistake', async (t) => {
  const approval = { ...about, decision: 'approve' }
  const cases: readonly (readonly [RegExp, Name, ...unknown[]])[] = [
    [/`request.title` is missing/, 'composeProposal', emptyCluster, { ops }, who],
    [
      /`input.ops\[0\].action` is missing/,
      'composePropose',
      { ...proposal, ops: [{ path: '/a' }] },
    ],
    [/the `value` that `getChange`/, 'composeDecision', { ...approval, change: { value: change } }],
    [/`input.contentDigest` must be/, 'composeDecision', { ...approval, contentDigest: null }],
    [/`signer` is a promise/, 'sign', message, Promise.resolve(signer)],
    [/use `signAsync`/, 'sign', message, { ...signer, sign: () => Promise.resolve() }],
    [/`options.addresses` must be an array/, 'connect', { ...local, addresses: '127.0.0.1:1' }],
    [/`options.trust` must be an object/, 'connect', { ...local, trust: null }],
  ]
  for (const [text, name, ...given] of cases) {
    await t.rejects(call(name, ...given), { code: 'INPUT_INVALID', message: text })
  }
  const client = library.connect(local)
  await t.rejects(client.propose(message as never), { message: /the result of `sign`/ })
  client.close()
})
