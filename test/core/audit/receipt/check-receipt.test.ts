// @slow
/** What a receipt proves, and that nothing in it can be changed or left out unseen. */
import t from 'tap'
import { parseTrustPolicy, type TrustPolicy } from '../../../../src/core/audit/index.js'
import type { ReceiptReport } from '../../../../src/core/audit/receipt/check-receipt.js'
import {
  decodeReceiptFile,
  checkReceipt,
  checkReceiptFile,
  renderReceipt,
  type Receipt,
  type ReceiptLevel,
  type Trust,
} from '../../../../src/core/audit/receipt/index.js'
import {
  canonicalText,
  encodeDetached,
  encodeVerifierKey,
  noteKeyTypes,
  rawPublicKey,
  verifierKey,
  type Json,
  type JsonObject,
} from '../../../../src/core/signing/index.js'
import { day, json, minute, nodeAt, signerOf } from '../../../support/state-machine/harness.js'
import { certifiedLie, type Lie } from './lying-nodes.js'
import { mutations } from './mutations.js'
import { quorum, ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

const harness = new ReceiptHarness()
harness.tick(minute)
const changeId = harness.activated({ '/prod/limit': 25 }, { title: 'Raise the limit' })
const receipt = await harness.receipt(changeId)
const { trust } = harness

const steps = ({ findings }: ReceiptReport): readonly string[] =>
  findings.map(({ step, verdict }) => `${step} ${verdict}`)

/** The finding that gave the verdict. */
const reason = ({ verdict, findings }: ReceiptReport): string =>
  `${verdict}: ${findings.find((one) => one.verdict === verdict)?.found ?? ''}`

await t.test('a stranger who knows genesis sees who changed what, and who agreed', (t) => {
  const report = checkReceipt(receipt, trust)
  t.same(steps(report), [
    'cluster valid',
    'log valid',
    'cosignatures valid',
    'inclusion valid',
    'content valid',
    'state valid',
    'signatures valid',
    'rules valid',
    'lineage valid',
  ])
  t.equal(report.level, 'certified')
  t.match(report.change, {
    changeId,
    revision: 1,
    title: 'Raise the limit',
    author: 'alice',
    approvers: quorum,
    written: [{ path: '/prod/limit', content: { kind: 'value', value: 25 } }],
  })
  t.end()
})

function verdictFor(file: string, by: Trust = trust, level?: ReceiptLevel): string {
  const decoded = decodeReceiptFile(new TextEncoder().encode(file))
  return decoded.kind === 'refused'
    ? 'malformed'
    : checkReceiptFile(decoded.value, by, level).verdict
}

await t.test(
  'a forged receipt gains nothing from the parts that it shares with a good one',
  (t) => {
    const file = renderReceipt(receipt)
    const flip = (bytes: Uint8Array, at: number): void => void (bytes[at] = bytes[at]! ^ 1)
    const forgeries: Record<string, (own: Receipt) => unknown> = {
      value: ({ revision: { body } }) => {
        flip(body, Buffer.from(body).indexOf('"value":25') + 9)
      },
      signature: ({ approvals }) => {
        flip(approvals[0]!.signature, 0)
      },
      key: ({ approvals }) => Object.assign(approvals[0]!, { keyId: approvals[1]!.keyId }),
      approval: ({ approvals }) => Object.assign(approvals[0]!, approvals[1]),
      rules: ({ rules }) => Object.assign((rules as JsonObject[])[0]!, { policy: 'other' }),
    }
    for (const [name, forge] of Object.entries(forgeries)) {
      const decoded = decodeReceiptFile(new TextEncoder().encode(file))
      if (decoded.kind === 'refused' || decoded.value.kind !== 'receipt') throw new Error(name)
      const own = decoded.value.receipt
      t.equal(checkReceipt(own, trust).verdict, 'valid')
      // The very objects that have just passed are changed, so a cache by identity would be fooled too.
      forge(own)
      t.not(checkReceipt(own, trust).verdict, 'valid', name)
    }
    t.end()
  },
)

await t.test('whatever single thing is changed or left out, it is not valid any more', (t) => {
  const whole = JSON.parse(renderReceipt(receipt)) as JsonObject
  t.equal(verdictFor(canonicalText(whole)), 'valid', 'white space does not matter')
  let count = 0
  for (const { name, changed } of mutations(whole)) {
    count += 1
    if (verdictFor(canonicalText(changed)) === 'valid') t.fail(name)
  }
  t.ok(count > 400, `${count} mutations`)
  const lines = (whole['proof'] as string).split('\n')
  for (const at of lines.keys()) {
    const proof = lines.toSpliced(at, 1).join('\n')
    if (verdictFor(canonicalText({ ...whole, proof })) === 'valid') {
      t.fail(`line ${at} of the proof`)
    }
  }
  t.end()
})

await t.test('a receipt is refused for its form before anything is judged', (t) => {
  const text = renderReceipt(receipt)
  for (const [name, file] of [
    ['a name twice', text.replace('{', '{"format": "x",')],
    ['another format', text.replace('receipt.v1', 'receipt.v2')],
    ['a further field', text.replace('{', '{"a": 1,')],
    ['a byte order mark', `\ufeff${text}`],
    ['cut off', text.slice(0, -10)],
    ['more behind it', `${text}{}`],
    ['too large', text + ' '.repeat(33 * 1024 * 1024)],
  ] as const) {
    t.equal(verdictFor(file), 'malformed', name)
  }
  t.end()
})

await t.test('approvals of another change, revision or cluster do not pass', async (t) => {
  const other = await harness.receipt(harness.activated({ '/prod/limit': 26 }))
  const swapped = { ...receipt, approvals: other.approvals }
  t.match(reason(checkReceipt(swapped, trust)), /approval of bob is not in the receipt/)
  t.equal(checkReceipt({ ...receipt, revision: other.revision }, trust).verdict, 'invalid')
  t.equal(checkReceipt({ ...receipt, leaf: other.leaf }, trust).verdict, 'invalid')
  const elsewhere = new ReceiptHarness({ genesis: { name: 'elsewhere' } })
  elsewhere.tick(minute)
  const foreign = await elsewhere.receipt(elsewhere.activated({ '/prod/limit': 25 }))
  t.equal(checkReceipt(foreign, elsewhere.trust).verdict, 'valid')
  t.match(reason(checkReceipt(foreign, trust)), /another cluster/)
  t.equal(checkReceipt({ ...receipt, approvals: foreign.approvals }, trust).verdict, 'undecided')
})

/** As the leaf names a counted approval. */
const counted = (receipt.leaf as { body: { counted: readonly JsonObject[] } }).body.counted
const recordOf = (key: string): JsonObject => receipt.state.records[key] as JsonObject
const documentOf = (path: string, fields: JsonObject): JsonObject => {
  const row = recordOf(`entry/${path}`) as { readonly content: { readonly value: JsonObject } }
  return { ...row, content: { ...row.content, value: { ...row.content.value, ...fields } } }
}
const bobsKey = signerOf('bob').keyId

await t.test('nodes that lie together do not get past the signatures of people', (t) => {
  t.equal(checkReceipt(certifiedLie(receipt, {}), trust).verdict, 'valid', 'the truth, told again')
  const alone = (name: string): JsonObject => ({
    counted: counted.filter((c) => c['person'] === name),
  })
  const lies: readonly (readonly [string, Lie, RegExp])[] = [
    ['a content', { body: { contentDigest: 'ab'.repeat(32) } }, /does not match the fingerprint/],
    ['one approver', { body: alone('bob') }, /not counted/],
    ['others rules', { leaf: { rulesDigest: 'ab'.repeat(32) } }, /names rules/],
    [
      'another risk',
      { body: { riskDigest: 'ab'.repeat(32) } },
      /the risk tier none in the leaf does not match/,
    ],
    [
      'bob for carol',
      { body: { counted: counted.map((c) => ({ ...c, person: 'bob' })) } },
      /bob approved something else/,
    ],
    [
      'a removed person',
      {
        records: { 'entry//sys/people/bob': documentOf('/sys/people/bob', { status: 'removed' }) },
      },
      /bob is removed/,
    ],
    [
      'a revoked key',
      {
        records: {
          [`entry//sys/keys/${bobsKey}`]: documentOf(`/sys/keys/${bobsKey}`, { status: 'revoked' }),
        },
      },
      /the key of bob is revoked/,
    ],
    [
      'the key of somebody else',
      {
        records: {
          [`entry//sys/keys/${bobsKey}`]: documentOf(`/sys/keys/${bobsKey}`, { person: 'carol' }),
        },
      },
      /bob signed with a key of carol/,
    ],
    [
      'a key that came after the change',
      { records: { [`key/${bobsKey}`]: { ...recordOf(`key/${bobsKey}`), registeredAt: 2e12 } } },
      /cool-off/,
    ],
    [
      'a key that never acknowledged',
      { records: { [`key/${bobsKey}`]: { person: 'bob', registeredAt: 0 } } },
      /has not acknowledged/,
    ],
    [
      'an approver who is an author',
      {
        records: {
          [`change/${changeId}`]: {
            ...recordOf(`change/${changeId}`),
            authorSet: ['alice', 'bob'],
          },
        },
      },
      /bob is an author/,
    ],
    [
      'nobody in the group',
      {
        records: {
          'entry//sys/groups/operators': documentOf('/sys/groups/operators', { members: ['bob'] }),
        },
      },
      /1 of 2 required approvals/,
    ],
    [
      'no record of the change',
      { records: { [`change/${changeId}`]: null } },
      /record of the change/,
    ],
    ['no group', { records: { 'entry//sys/groups/operators': null } }, /group operators are not/],
  ]
  for (const [name, lie, why] of lies) {
    const report = checkReceipt(certifiedLie(receipt, lie), trust)
    t.match(reason(report), why, name)
    t.equal(report.change, null, name)
  }
  t.end()
})

await t.test('people, keys and groups count as they were, whatever became of them', async (t) => {
  const past = new ReceiptHarness({ humans: ['alice', 'bob', 'carol', 'dave', 'erin'] })
  past.tick(minute)
  const first = past.activated({ '/prod/limit': 1 })
  const bob = past.value('/sys/people/bob') as JsonObject
  const key = past.value(`/sys/keys/${bobsKey}`) as JsonObject
  const gone = { ...bob, status: 'suspended' }
  const left = past.carry(
    {
      by: 'alice',
      set: {
        '/sys/people/bob': gone,
        [`/sys/keys/${bobsKey}`]: { ...key, status: 'revoked' },
      },
    },
    ['bob', 'carol'],
  ).changeId
  past.tick(day)
  past.carry({ by: 'alice', set: { '/sys/people/bob': { ...gone, displayName: 'Bob' } } }, [
    'carol',
    'dave',
  ])
  past.certify()
  t.equal(
    reason(checkReceipt(await past.receipt(first), past.trust)),
    'valid: example/' + past.clusterId.slice(0, 8),
  )
  const own = checkReceipt(await past.receipt(left), past.trust)
  t.equal(own.verdict, 'valid', `bob agreed to his own leave: ${reason(own)}`)
})

await t.test('detached values are needed, deleted and sealed ones are said', async (t) => {
  const { bytes, digest, size } = encodeDetached({ text: 'x'.repeat(100) }, '11'.repeat(16))
  const id = harness.activated(undefined, {
    ops: [
      { action: 'delete', path: '/prod/limit' },
      { action: 'put', path: '/prod/long', detached: { digest, size } },
      {
        action: 'put',
        path: '/prod/secret',
        sealed: { ciphertext: 'AAAA', keyReference: 'vault' },
      },
    ],
    detached: [bytes],
  })
  const long = await harness.receipt(id)
  const { change } = checkReceipt(long, trust)
  t.same(
    change?.written.map(({ content }) => content.kind),
    ['deleted', 'value', 'sealed'],
  )
  t.match(reason(checkReceipt({ ...long, parts: [] }, trust)), /undecided: .*\/prod\/long is not/)
})

function policyOf(quorumLine: string): TrustPolicy {
  const { origin } = receipt.proof.checkpoint
  const vkey = (name: string, type: 1 | 4, signer: string): string => {
    const raw = rawPublicKey(signerOf(signer).publicKeySpki)
    if (raw === null) throw new Error('no key')
    return encodeVerifierKey(verifierKey(name, type, raw))
  }
  const { ed25519, cosignature } = noteKeyTypes
  const text = [
    `log ${vkey(origin, ed25519, 'node-1 log')}`,
    ...[1, 2, 3].map(
      (n) => `witness n${n} ${vkey(`${origin}/node/node-${n}`, cosignature, `node-${n} cosigner`)}`,
    ),
    `witness w ${vkey('witness.example/w', cosignature, 'outside')}`,
    'group nodes 2 n1 n2 n3',
    'group final all nodes w',
    quorumLine,
    '',
  ].join('\n')
  const parsed = parseTrustPolicy(new TextEncoder().encode(text))
  if (parsed.kind === 'refused') throw new Error(parsed.why)
  return parsed.value
}

await t.test(
  'a policy file stands for genesis, and an absent witness is never a yes',
  async (t) => {
    const nodes: Trust = { kind: 'policy', policy: policyOf('quorum nodes') }
    const certified = checkReceipt(receipt, nodes)
    t.match(certified, { verdict: 'valid', level: 'certified', isUnwitnessed: false })
    const asked = checkReceipt(receipt, nodes, 'witnessed')
    t.match(asked, { verdict: 'undecided', level: null, change: null, isUnwitnessed: true })
    const final: Trust = { kind: 'policy', policy: policyOf('quorum final') }
    t.match(checkReceipt(receipt, final), {
      verdict: 'undecided',
      level: null,
      isUnwitnessed: true,
    })
    const witnessed = new ReceiptHarness()
    witnessed.tick(minute)
    const id = witnessed.activated({ '/prod/limit': 25 })
    witnessed.witnessBy('witness.example/w', signerOf('outside'))
    const seen = checkReceipt(await witnessed.receipt(id, 'witnessed'), final, 'witnessed')
    t.match(seen, { verdict: 'valid', level: 'witnessed' }, reason(seen))
  },
)

await t.test(
  'a promise is the word of one node, and enough for nobody who wants more',
  async (t) => {
    const file = new TextDecoder().decode(await harness.receiptBytes(changeId, 'promised'))
    t.equal(verdictFor(file, trust, 'promised'), 'valid')
    t.equal(verdictFor(file), 'undecided', 'certified is what people want')
    const elsewhere = new ReceiptHarness({ genesis: { name: 'elsewhere' } })
    t.equal(verdictFor(file, elsewhere.trust, 'promised'), 'invalid')
    for (const { name, changed } of mutations(JSON.parse(file) as Json)) {
      if (verdictFor(canonicalText(changed), trust, 'promised') === 'valid') t.fail(name)
    }
  },
)

await t.test('one node is not enough, and no stranger is a node', async (t) => {
  const few = new ReceiptHarness()
  few.tick(minute)
  const id = few.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum).changeId
  few.certify({ cosigners: ['node-1', 'node-2', 'node-3'] })
  const full = await few.receipt(id)
  const signedBy = (keep: (name: string) => boolean): Receipt => {
    const { note } = full.proof
    const signatures = note.signatures.filter(({ name }) => keep(name))
    return { ...full, proof: { ...full.proof, note: { ...note, signatures } } }
  }
  t.equal(
    checkReceipt(
      signedBy((name) => !name.endsWith('node-3')),
      few.trust,
    ).verdict,
    'valid',
  )
  const one = checkReceipt(
    signedBy((name) => !/node-[23]$/.test(name)),
    few.trust,
  )
  t.match(reason(one), /undecided: cosigned by node-1: the quorum "nodes" is not reached/)
  t.match(one, { isUnwitnessed: false, change: null })
  const unsigned = checkReceipt(
    signedBy((name) => name.includes('/node/')),
    few.trust,
  )
  t.match(reason(unsigned), /undecided: no key of the log/)
})

await t.test('two changes of the nodes that take effect in one entry are followed', async (t) => {
  const moved = new ReceiptHarness()
  moved.tick(minute)
  const schedule = { notBefore: moved.now + 60 * minute }
  for (const [id, port] of [
    ['node-4', 7104],
    ['node-5', 7105],
  ] as const) {
    const set = { [`/sys/nodes/${id}`]: json(nodeAt(id, port)) }
    const { changeId } = moved.propose({ by: 'alice', set, schedule })
    for (const by of quorum) moved.approve(by, changeId)
  }
  moved.tick(60 * minute)
  const id = moved.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum).changeId
  moved.certify({ cosigners: ['node-1', 'node-2', 'node-4'] })
  const later = await moved.receipt(id)
  t.equal(later.members.length, 2)
  t.equal(later.members[0]?.leaf['ri'], later.members[1]?.leaf['ri'])
  const report = checkReceipt(later, moved.trust)
  t.match(report.findings[1], { step: 'members', verdict: 'valid', found: /node-4, node-5/ })
  for (const step of later.members) {
    const left = checkReceipt({ ...later, members: [step] }, moved.trust)
    t.match(reason(left), /undecided: .*an earlier change of the nodes is not in the receipt/)
  }
})

await t.test(
  'whoever knows genesis can follow the nodes, and removed ones sign nothing',
  async (t) => {
    const moved = new ReceiptHarness()
    moved.tick(minute)
    const replace = (add: string, port: number, remove: string): void => {
      const set = { [`/sys/nodes/${add}`]: json(nodeAt(add, port)) }
      moved.carry({ by: 'alice', set }, quorum)
      moved.certify({ log: add, cosigners: ['node-2', 'node-3', add] })
      moved.carry({ by: 'alice', set: { [`/sys/nodes/${remove}`]: null } }, quorum)
      moved.certify({ log: 'node-2', cosigners: ['node-2', 'node-3', add] })
    }
    replace('node-4', 7104, 'node-1')
    const id = moved.carry({ by: 'alice', set: { '/prod/limit': 1 } }, quorum).changeId
    moved.certify({ log: 'node-4', cosigners: ['node-3', 'node-4'] })
    const later = await moved.receipt(id)
    t.equal(later.members.length, 2)
    const report = checkReceipt(later, moved.trust)
    t.equal(report.verdict, 'valid', reason(report))
    t.match(report.findings[1], { step: 'members', found: /node-2, node-3, node-4/ })
    t.equal(checkReceipt({ ...later, members: [] }, moved.trust).verdict, 'undecided')
    const [first, second] = later.members
    if (first === undefined || second === undefined) throw new Error('no steps')
    for (const members of [[second], [second, first]]) {
      const left = checkReceipt({ ...later, members }, moved.trust)
      t.match(reason(left), /undecided: .*an earlier change of the nodes is not in the receipt/)
    }
    t.equal(checkReceipt({ ...later, members: [first, first] }, moved.trust).verdict, 'invalid')
    const stolen = certifiedLie(later, {})
    t.match(reason(checkReceipt(stolen, moved.trust)), /no key of the log/, 'by a removed node')
  },
)
