import t from 'tap'
import { cosign, cosignerName, renderCheckpoint } from '../../../../src/core/audit/index.js'
import {
  CosignRound,
  keysOf,
  logKeysOf,
} from '../../../../src/server/node/certification/cosignatures.js'
import { signNote } from '../../../../src/core/signing/index.js'
import type { SignedRoot } from '../../../../src/server/node/ports/index.js'
import { factsOf, keysOfNodes, origin, rootAt } from './facts.js'

const keys = keysOfNodes(['a', 'b', 'c', 'd'])
const facts = factsOf(keys)
const tree = { origin, size: 10n, root: rootAt(10) }

function roundOf(voters: readonly string[], before: readonly string[] = []): CosignRound {
  const votersBefore = keysOf(facts, before)
  const logKeys = logKeysOf(facts)
  return new CosignRound({ tree, voters: keysOf(facts, voters), quorum: 2, votersBefore, logKeys })
}

function signedBy(node: string, root = tree.root, name = node): SignedRoot {
  const own = keys.get(node)
  if (own === undefined) throw new Error(node)
  const text = renderCheckpoint({ ...tree, root })
  const { signature } = cosign(text, 1n, {
    name: cosignerName(origin, name),
    signer: own.cosigner,
  })
  return { size: 10, root, signature, logSignature: signNote(text, origin, own.log).signature }
}

await t.test('a quorum of voters certifies, each counted once', (t) => {
  const round = roundOf(['a', 'b', 'c'])
  round.take('a', signedBy('a'))
  round.take('a', signedBy('a'))
  t.notOk(round.isCertified)
  round.take('c', signedBy('c'))
  t.ok(round.isCertified && round.isHandedOver)
  const names = round.signatures().map(({ name }) => name)
  t.same(names, [origin, origin, cosignerName(origin, 'a'), cosignerName(origin, 'c')])
  t.end()
})

await t.test('a bad signature of the log is left out: it would spoil the note', (t) => {
  const round = roundOf(['a', 'b', 'c'])
  const { logSignature: another } = signedBy('b')
  round.take('a', { ...signedBy('a'), logSignature: another })
  round.take('b', { ...signedBy('b'), logSignature: new Uint8Array(64) })
  t.notOk(round.isCertified, 'nobody has signed as the log')
  round.take('c', signedBy('c'))
  t.ok(round.isCertified)
  t.equal(round.signatures().filter(({ name }) => name === origin).length, 1)
  t.end()
})

await t.test('what does not count', (t) => {
  const round = roundOf(['a', 'b', 'c'])
  const other = rootAt(10, 'other')
  const rows = [
    ['not by a voter', 'd', signedBy('d')],
    ['by the key of another node', 'b', signedBy('a')],
    ['not what was signed', 'b', { ...signedBy('b', other), root: tree.root }],
    ['another root', 'b', signedBy('b', other)],
  ] as const
  for (const [why, from, signed] of rows) {
    round.take(from, signed)
    t.same(round.signatures(), [], why)
  }
  t.end()
})

await t.test('a majority of those who voted before takes part in a hand-over', (t) => {
  const round = roundOf(['c', 'd'], ['a', 'b', 'c'])
  t.same([...round.nodes].sort(), ['a', 'b', 'c', 'd'])
  round.take('c', signedBy('c'))
  round.take('d', signedBy('d'))
  t.ok(round.isCertified)
  t.notOk(round.isHandedOver)
  round.take('a', signedBy('a'))
  t.ok(round.isHandedOver)
  t.equal(round.signatures().length, 6)
  t.end()
})
