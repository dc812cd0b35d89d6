// @slow
/** Checkpoints of a cluster before real witnesses: cosigned, refused, contradicted. */
import t from 'tap'
import {
  checkCheckpoint,
  parseCheckpoint,
  parseTrustPolicy,
  type ProofVerdict,
} from '../../../../src/core/audit/index.js'
import type { WitnessLink } from '../../../../src/server/node/certification/witness-link.js'
import {
  encodeVerifierKey,
  noteKeyTypes,
  parseNote,
  verifierKey,
} from '../../../../src/core/signing/index.js'
import { exampleCosigner, vkeyOf } from '../../../support/example-log.js'
import { WitnessClients, ClusterImage, realWitness } from './witnessed-cluster.js'

const minute = 60_000

/** By the policy "a majority of the nodes, and the external witness". */
function verdictFor(image: ClusterImage, note: string | null, witness: WitnessLink): ProofVerdict {
  const { origin = '', keys = [] } = image.audit() ?? {}
  const vkey = (type: 1 | 4, key: Uint8Array, name: string) =>
    encodeVerifierKey(verifierKey(name, type, key))
  const policy = parseTrustPolicy(
    Buffer.from(
      [
        ...keys.map(({ logKey }) => `log ${vkey(noteKeyTypes.ed25519, logKey, origin)}`),
        ...keys.map(
          ({ node, cosignerKey }) =>
            `witness ${node} ${vkey(noteKeyTypes.cosignature, cosignerKey, `${origin}/node/${node}`)}`,
        ),
        `witness w ${encodeVerifierKey(witness.key)}`,
        'group nodes 2 node-1 node-2 node-3',
        'group final all nodes w',
        'quorum final\n',
      ].join('\n'),
    ),
  )
  const read = parseNote(Buffer.from(note ?? ''))
  if (read.kind === 'refused' || policy.kind === 'refused') throw new Error('no note, or no policy')
  const checkpoint = parseCheckpoint(read.value.text)
  if (checkpoint.kind === 'refused') throw new Error(checkpoint.why)
  const { verdict } = checkCheckpoint(
    { note: read.value, checkpoint: checkpoint.value },
    policy.value,
  )
  return verdict
}

const certifiedOf = (image: ClusterImage): string => image.audit()?.certified?.note ?? ''

await t.test(
  'what is certified is cosigned, and satisfies a policy that asks for it',
  async (t) => {
    const image = await ClusterImage.create()
    const { link, answers } = await realWitness(t, image)
    const asking = new WitnessClients(t, image, [link])
    await asking.pass(1000)
    t.same([answers, asking.witnesses.latest()], [[], null], 'nothing is certified yet')

    const first = await image.grow(3)
    t.equal(verdictFor(image, certifiedOf(image), link), 'undecided')
    await asking.pass(200)
    t.equal(verdictFor(image, asking.witnesses.joined(certifiedOf(image)), link), 'valid')
    t.equal(verdictFor(image, asking.witnesses.latest(), link), 'valid')
    t.match(asking.facts, { cosigned: { size: first }, problem: null, alarm: null })

    const second = await image.grow(5)
    t.equal(asking.witnesses.joined(certifiedOf(image)), certifiedOf(image), 'not cosigned yet')
    t.equal(verdictFor(image, asking.witnesses.latest(), link), 'valid', 'the earlier one still is')
    await asking.pass(1000)
    t.equal(verdictFor(image, asking.witnesses.joined(certifiedOf(image)), link), 'valid')
    t.same(answers, [
      `${first} -> ${first}: 409`,
      `0 -> ${first}: 200`,
      `${first} -> ${second}: 200`,
    ])
  },
)

await t.test(
  'at most one checkpoint a second, the newest; and again before it is old',
  async (t) => {
    const image = await ClusterImage.create()
    const { link, answers } = await realWitness(t, image)
    const asking = new WitnessClients(t, image, [link])
    const sizes = [await image.grow(1)]
    await asking.pass(200)
    for (let i = 0; i < 10; i++) {
      sizes.push(await image.grow(1))
      await asking.pass(200)
    }
    t.same(answers.slice(2), [
      `${sizes[0]} -> ${sizes[5]}: 200`,
      `${sizes[5]} -> ${sizes[10]}: 200`,
    ])
    await asking.pass(5 * minute)
    t.same(answers.slice(4), [`${sizes[10]} -> ${sizes[10]}: 200`], 'once in five minutes')
  },
)

await t.test('two nodes: the leader proves, the other one asks for the same', async (t) => {
  const image = await ClusterImage.create()
  const other = await ClusterImage.create()
  other.isLeader = false
  const { link, answers } = await realWitness(t, image)
  const leading = new WitnessClients(t, image, [link])
  const following = new WitnessClients(t, other, [link], leading.clock)
  const size = await image.grow(3)
  await other.follow(image)
  await leading.pass(200)
  await following.pass(4000)
  t.same(answers, [`${size} -> ${size}: 409`, `0 -> ${size}: 200`, `${size} -> ${size}: 200`])
  t.equal(verdictFor(other, following.witnesses.latest(), link), 'valid')

  await leading.witnesses.stop()
  const next = await image.grow(2)
  await other.follow(image)
  await following.pass(4000)
  t.same(answers.slice(3), [`${next} -> ${next}: 409`, `${size} -> ${next}: 200`], 'takes over')
})

await t.test(
  'two nodes that both take themselves for the leader get their cosignatures',
  async (t) => {
    const image = await ClusterImage.create()
    const { link } = await realWitness(t, image)
    const one = new WitnessClients(t, image, [link])
    const two = new WitnessClients(t, image, [link], one.clock)
    for (let i = 0; i < 5; i++) {
      const size = await image.grow(2)
      one.clock.pass(1000)
      await Promise.all([one.settled(), two.settled()])
      for (const { facts } of [one, two]) {
        t.match(facts, { cosigned: { size }, problem: null, alarm: null })
      }
    }
  },
)

await t.test(
  'a node that is behind what the witness knows catches up, without an alarm',
  async (t) => {
    const image = await ClusterImage.create()
    const late = await ClusterImage.create()
    const { link } = await realWitness(t, image)
    await image.grow(3)
    await late.follow(image)
    await image.grow(4)
    await new WitnessClients(t, image, [link]).settled()

    late.catchUp = () => Promise.reject(new Error('no majority'))
    const asking = new WitnessClients(t, late, [link])
    await asking.pass(1000)
    t.match(asking.facts, { cosigned: null, problem: /no majority/, alarm: null })
    late.catchUp = () => late.follow(image)
    await asking.pass(5000)
    t.match(asking.facts, {
      cosigned: { size: image.audit()?.certified?.size },
      problem: null,
      alarm: null,
    })
  },
)

await t.test('a cluster that was set back to an older image is found out at once', async (t) => {
  const image = await ClusterImage.create()
  const { link, answers } = await realWitness(t, image)
  const older = await ClusterImage.create()
  await image.grow(3)
  await older.follow(image)
  const size = await image.grow(4)
  const before = new WitnessClients(t, image, [link])
  await before.settled()
  const seen = before.witnesses.latest() ?? ''
  await before.witnesses.stop()

  const asking = new WitnessClients(t, older, [link])
  await asking.settled()
  const { alarm } = asking.facts
  t.match(alarm, { kind: 'roll-back', own: certifiedOf(older) })
  t.match(alarm?.found, `${size} leaves`)
  const shown = parseNote(Buffer.from(alarm?.seen ?? ''))
  t.match(shown, { kind: 'ok', value: { text: seen.slice(0, seen.indexOf('\n\n') + 1) } })
  const loud = asking.lines.filter(({ level }) => level === 'error')
  t.match(loud, [{ code: 'HISTORY_CONTRADICTED', kind: 'roll-back', witness: link.key.name }])

  // It goes on as if nothing had happened, and outgrows what the witness knows.
  answers.splice(0)
  older.harness.now += minute
  await older.grow(12)
  await asking.pass(2 * minute)
  t.match(asking.facts, { cosigned: null, alarm: { kind: 'split-view', own: certifiedOf(older) } })
  t.notOk(
    answers.some((answer) => answer.endsWith('200')),
    'nothing of it is cosigned',
  )
  t.equal(asking.witnesses.latest(), null)
  t.equal(asking.witnesses.joined(certifiedOf(older)), certifiedOf(older), 'certified goes on')
  const errors = asking.lines.filter(({ level }) => level === 'error')
  t.equal(errors.length, 2, 'each is said once')
})

await t.test('one that has grown again before its witness is asked is found out too', async (t) => {
  const image = await ClusterImage.create()
  const { link } = await realWitness(t, image)
  const older = await ClusterImage.create()
  await image.grow(3)
  await older.follow(image)
  const size = await image.grow(4)
  await new WitnessClients(t, image, [link]).settled()
  older.harness.newChangeId()
  await older.grow(6, false)
  t.ok(older.treeSize() >= size && (older.certified()?.size ?? 0) < size)
  const asking = new WitnessClients(t, older, [link])
  await asking.settled()
  t.match(asking.facts, { cosigned: null, alarm: { kind: 'split-view' } })
})

await t.test('another tree of the same size is a contradiction too', async (t) => {
  const image = await ClusterImage.create()
  const fork = await ClusterImage.create()
  const { link } = await realWitness(t, image)
  await image.grow(3)
  fork.harness.newChangeId()
  await fork.grow(3)
  t.equal(fork.audit()?.certified?.size, image.audit()?.certified?.size)
  await new WitnessClients(t, image, [link]).settled()
  const asking = new WitnessClients(t, fork, [link])
  await asking.settled()
  t.match(asking.facts, { cosigned: null, alarm: { kind: 'split-view' } })
})

await t.test('a proof out of tiles that have rotted is no contradiction', async (t) => {
  const image = await ClusterImage.create()
  const { link } = await realWitness(t, image)
  const asking = new WitnessClients(t, image, [link])
  await image.grow(3)
  await asking.pass(200)
  await image.grow(3)
  const consistency = image.leaves.consistency.bind(image.leaves)
  image.leaves.consistency = async (from, to) =>
    (await consistency(from, to))?.map((hash) => hash.map((byte) => byte ^ 1)) ?? null
  await asking.pass(2000)
  t.match(asking.facts, { problem: /does not have all leaves/, alarm: null })
})

const answering = (status: number, body: string): Partial<WitnessLink> => ({
  submit: () => Promise.resolve({ status, body }),
})

await t.test(
  'a witness that is down, slow or lies gives nothing, and is asked again',
  async (t) => {
    const image = await ClusterImage.create()
    const { link } = await realWitness(t, image)
    await image.grow(3)
    const stranger = exampleCosigner(2)
    const other = await realWitness(t, image, 2)
    const faults: readonly (readonly [string, Partial<WitnessLink>, RegExp])[] = [
      ['down', { submit: () => Promise.reject(new Error('refused')) }, /does not answer: refused/],
      ['no answer to the request', answering(502, '<html>'), /HTTP 502/],
      ['log unknown', answering(404, ''), /does not know this log/],
      ['key unknown', answering(403, ''), /none of the log keys/],
      ['a conflict without a size', answering(409, ''), /./],
      ['no cosignature', answering(200, 'thanks\n'), /not a cosignature/],
      [
        'of another key',
        { submit: (question, signal) => other.link.submit(question, signal) },
        /no known key has signed/,
      ],
      [
        'a bad signature',
        {
          submit: async (question, signal) => {
            const { status, body } = await link.submit(question, signal)
            const at = body.lastIndexOf('=') - 8
            const changed = body[at] === 'A' ? 'B' : 'A'
            return { status, body: body.slice(0, at) + changed + body.slice(at + 1) }
          },
        },
        /does not verify/,
      ],
    ]
    t.not(vkeyOf(stranger), encodeVerifierKey(link.key))
    for (const [name, fault, problem] of faults) {
      let isFaulty = true
      const asking = new WitnessClients(t, image, [
        {
          ...link,
          submit: (question, signal) =>
            isFaulty && fault.submit
              ? fault.submit(question, signal)
              : link.submit(question, signal),
        },
      ])
      await asking.pass(1000)
      t.match(asking.facts, { cosigned: null, problem }, name)
      t.equal(asking.witnesses.joined(certifiedOf(image)), certifiedOf(image), name)
      t.equal(asking.witnesses.latest(), null, name)
      isFaulty = false
      await asking.pass(5000)
      t.match(asking.facts, { problem: null }, `${name}, and back`)
      t.equal(verdictFor(image, asking.witnesses.latest(), link), 'valid', name)
      await asking.witnesses.stop()
    }
  },
)

await t.test('one that hangs holds up nobody else, and not the end of the node', async (t) => {
  const image = await ClusterImage.create()
  const links = [1, 2, 3].map((seed) => realWitness(t, image, seed))
  const [one, two, three] = await Promise.all(links)
  if (one === undefined || two === undefined || three === undefined) throw new Error('no witness')
  const hangs: WitnessLink['submit'] = (_question, signal) =>
    new Promise((_resolve, reject) => {
      signal.addEventListener('abort', () => {
        reject(new Error('aborted'))
      })
    })
  const asking = new WitnessClients(t, image, [
    one.link,
    { ...two.link, submit: hangs },
    three.link,
  ])
  await image.grow(3)
  asking.clock.pass(200)
  while (asking.witnesses.latest() === null) await new Promise((next) => setImmediate(next))
  const latest = asking.witnesses.latest()
  t.equal(verdictFor(image, latest, one.link), 'valid')
  t.equal(verdictFor(image, latest, three.link), 'valid')
  t.equal(verdictFor(image, latest, two.link), 'undecided')
  await asking.witnesses.stop()
})
