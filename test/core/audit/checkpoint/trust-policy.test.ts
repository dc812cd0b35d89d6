/** Trust policies, C2SP tlog-policy: the files that are refused, those that are not, and quorums. */
import fc from 'fast-check'
import t from 'tap'
import {
  displayName,
  parseTrustPolicy,
  renderTrustPolicy,
  type TrustPolicy,
} from '../../../../src/core/audit/index.js'
import { isQuorum } from '../../../../src/core/audit/checkpoint/trust-policy.js'
import { encodeVerifierKey, noteKeyTypes, verifierKey } from '../../../../src/core/signing/index.js'
import { readRepositoryFile } from '../../../support/repository.js'
import '../../../support/property-seed.js'
import { ExampleLog, exampleCosigner, utf8, vkeyOf } from '../../../support/example-log.js'

const log = `log ${new ExampleLog(1).vkey}`
const vkey = (seed: number): string => vkeyOf(exampleCosigner(seed))
const witness = (name: string, seed: number): string => `witness ${name} ${vkey(seed)}`
const a = witness('a', 11)
const b = witness('b', 12)
const none = 'quorum none'

function read(...lines: readonly string[]): ReturnType<typeof parseTrustPolicy> {
  return parseTrustPolicy(utf8(lines.join('\n')))
}
function policyOf(...lines: readonly string[]): TrustPolicy {
  const policy = read(...lines)
  if (policy.kind === 'refused') throw new Error(policy.why)
  return policy.value
}

await t.test('refused policies', (t) => {
  const mlDsa = encodeVerifierKey(
    verifierKey('m', noteKeyTypes.mlDsa44, new Uint8Array(1312).fill(1)),
  )
  const sameKey = vkeyOf({ ...exampleCosigner(11), name: 'another.example' })
  for (const [why, ...lines] of [
    ['nothing', ''],
    ['a control byte', log, none, '# \u0001'],
    ['DEL', log, none, '# \u007f'],
    ['an unknown keyword', log, none, 'monitor x'],
    ['a keyword in capitals', log, 'QUORUM none'],
    ['log without a key', 'log', none],
    ['log with a bad key', `${log.slice(0, -4)}AAAA`, none],
    ['log with the key of a witness', `log ${vkey(11)}`, none],
    ['log with a word behind its url', `${log} https://log.example/ # comment`, none],
    ['log with a comment for a url', `${log} #comment`, none],
    ['witness without a key', 'witness a', none],
    ['witness with the key of a log', a.replace(vkey(11), new ExampleLog(1).vkey), none],
    ['witness with a comment behind its url', `${a} https://w.example/ #`, none],
    ['no quorum', log, a],
    ['two quorum lines', log, none, none],
    ['empty quorum', log, 'quorum'],
    ['quorum of two names', log, a, b, 'quorum a b'],
    ['unknown name in quorum', log, a, 'quorum x'],
    ['the quorum before its definition', log, 'quorum a', a],
    ['the name of the key in the quorum', log, a, `quorum ${exampleCosigner(11).name}`],
    ['a group before its members', log, 'group g any a', a, 'quorum g'],
    ['a group in itself', log, a, 'group g any a g', 'quorum g'],
    ['a witness called none', log, witness('none', 11), none],
    ['a group called none', log, a, 'group none any a', none],
    ['a member called none', log, a, 'group g any a none', 'quorum g'],
    ['a witness twice', log, a, witness('a', 12), none],
    ['a group twice', log, a, b, 'group g any a', 'group g any b', none],
    ['a group of the name of a witness', log, a, b, 'group a any b', none],
    ['a witness of the name of a group', log, a, 'group b any a', b, none],
    ['threshold without members', log, a, 'group g 1', none],
    ['any without members', log, a, 'group g any', none],
    ['group without anything', log, a, 'group g', none],
    ['threshold 0', log, a, 'group g 0 a', none],
    ['threshold negative', log, a, 'group g -1 a', none],
    ['threshold above the members', log, a, b, 'group g 3 a b', none],
    ['threshold with a leading zero', log, a, 'group g 01 a', none],
    ['threshold hexadecimal', log, a, 'group g 0x1 a', none],
    ['threshold beyond any number', log, a, `group g ${'9'.repeat(400)} a`, none],
    ['unknown member', log, a, 'group g any a x', none],
    ['a member twice in a group', log, a, 'group g 2 a a', none],
    ['a member in two groups', log, a, b, 'group g any a', 'group h any a b', none],
    ['one key under two names', log, a, `witness c ${sameKey}`, none],
    ['one log twice', log, log, none],
    ['one key as log and as witness', log, `witness c ${vkeyOf(exampleCosigner(1))}`, none],
    ['one ML-DSA-44 key twice', log, `witness c ${mlDsa}`, `witness d ${mlDsa}`, none],
    ['more than 1 MiB', log, `# ${'x'.repeat(1024 * 1024)}`, none],
  ] as const) {
    t.equal(read(...lines).kind, 'refused', why)
  }
  t.match(read(log, '', '# x', 'quorum x'), { why: 'line 4: x is not defined above' })
  t.end()
})

await t.test('accepted policies', (t) => {
  t.match(policyOf(none), { logs: [], quorum: null }, 'quorum none alone, without final newline')
  t.match(policyOf(none, ''), { quorum: null })
  const odd = policyOf(
    '',
    '# comment',
    ` \t# \u00fc`,
    `\t${log} \t https://log.example/`,
    none,
    ' ',
  )
  t.match(odd.logs, [{ url: 'https://log.example/' }])
  t.match(policyOf(`${log}\r`, `${none}\r`).logs, [{ url: null }], 'Windows line ends')
  const words = policyOf(
    a,
    b,
    witness('group', 13),
    'group all any a b',
    'group any 2 all group',
    'quorum any',
  )
  t.match(words.groups.get('any'), { threshold: 2, members: ['all', 'group'] })
  t.match(policyOf(a, 'quorum a'), { quorum: 'a' }, 'a witness alone')
  t.match(policyOf(a, 'group g all a', 'quorum a'), { quorum: 'a' }, 'a member may be the quorum')
  t.match(policyOf(a, none), { quorum: null }, 'witnesses that nobody asks for')
  t.equal(
    policyOf(log, `log ${new ExampleLog(2).vkey}`, none).logs.length,
    2,
    'two keys, one origin',
  )
  const many = Array.from({ length: 32 }, (_, n) => witness(`w${n}`, 100 + n))
  const names = many.map((_, n) => `w${n}`)
  t.equal(policyOf(...many, `group g 17 ${names.join(' ')}`, 'quorum g').witnesses.size, 32)
  t.end()
})

await t.test("C2SP's example, with keys in the place of <vkey>", (t) => {
  let seed = 20
  const example = readRepositoryFile('test/fixtures/c2sp/tlog-policy-example.txt')
  const policy = policyOf(
    example.replace('log <vkey>', log).replaceAll('<vkey>', () => vkey(seed++)),
  )
  t.equal(policy.witnesses.size, 6)
  const quorum = (...names: string[]): boolean => isQuorum(policy, new Set(names))
  t.ok(quorum('X1', 'X3', 'Y2'))
  t.ok(quorum('X1', 'X2', 'X3', 'Y1', 'Y2', 'Y3'))
  t.notOk(quorum('X1', 'X2', 'X3'))
  t.notOk(quorum('X1', 'Y1', 'Y2', 'Y3'))
  t.notOk(quorum())
  t.ok(isQuorum(policyOf(none), new Set()))
  t.end()
})

await t.test('names are bytes: what looks the same is not, what is no UTF-8 is legal', (t) => {
  const kelvin = policyOf(witness('\u212a', 11), witness('K', 12), 'group g 1 \u212a', 'quorum g')
  const [first = ''] = [...kelvin.witnesses.keys()]
  t.equal(displayName(first), '\u212a')
  t.ok(isQuorum(kelvin, new Set([first])))
  t.notOk(isQuorum(kelvin, new Set(['K'])))
  const raw = Buffer.from(`${witness('\u00ff', 11)}\nquorum \u00ff\n`, 'latin1')
  t.match(parseTrustPolicy(raw), { kind: 'ok', value: { quorum: '\u00ff' } })
  const inKey = Buffer.from(
    `${log.replace('example.com', 'ex\u00ffample')}\nquorum none\n`,
    'latin1',
  )
  t.match(parseTrustPolicy(inKey), { kind: 'refused', why: 'line 1: the key is not UTF-8' })
  t.end()
})

await t.test('property: a quorum is what counting from the leaves up gives', (t) => {
  const names = ['a', 'b', 'c', 'd', 'e']
  const lines = names.map((name, n) => witness(name, 40 + n))
  const split = fc.tuple(fc.nat(4), fc.nat(), fc.nat(), fc.nat())
  fc.assert(
    fc.property(split, fc.subarray(names), ([at, x, y, z], cosigned) => {
      const left = names.slice(0, at)
      const right = names.slice(at)
      const k = at === 0 ? 0 : (x % at) + 1
      const l = (y % (5 - at)) + 1
      const groups = [
        ...(at === 0 ? [] : [`group left ${k} ${left.join(' ')}`]),
        `group right ${l} ${right.join(' ')}`,
      ]
      const members = at === 0 ? ['right'] : ['left', 'right']
      const m = (z % members.length) + 1
      const policy = policyOf(
        ...lines,
        ...groups,
        `group top ${m} ${members.join(' ')}`,
        'quorum top',
      )
      const count = (group: string[]): number =>
        group.filter((name) => cosigned.includes(name)).length
      const reached = [...(at === 0 ? [] : [count(left) >= k]), count(right) >= l]
      t.equal(isQuorum(policy, new Set(cosigned)), reached.filter(Boolean).length >= m)
    }),
  )
  t.end()
})

await t.test('a policy is written as it is read', (t) => {
  const rows = [
    [log, none],
    [`${log} https://log.example/`, a, `${b} https://b.example/`, 'quorum b'],
    [log, a, b, witness('c', 13), 'group two 2 a b c', 'group all-of-it 1 two', 'quorum all-of-it'],
  ]
  for (const lines of rows) {
    t.equal(renderTrustPolicy(policyOf(...lines)), `${lines.join('\n')}\n`)
  }
  t.end()
})
