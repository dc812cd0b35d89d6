// @integration
/** `countersign audit verify`: what it says, and how it ends. */
import t from 'tap'
import { ExampleLog, exampleCosigner, vkeyOf } from '../../support/example-log.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { readRepositoryFile } from '../../support/repository.js'
import { run, type Ran } from '../terminal.js'

const tree = NaiveTree.ofSize(20)
const log = new ExampleLog(1)
const cosigners = [11, 12, 13].map((seed) => exampleCosigner(seed))
const good = log.proofFile(tree, 5, 20, cosigners.slice(0, 2))
const policy = [
  '# two of three',
  `log ${log.vkey}`,
  ...cosigners.map((cosigner, n) => `witness w${n + 1} ${vkeyOf(cosigner)}`),
  'group two 2 w1 w2 w3',
  'quorum two',
  '',
].join('\n')

const workingDirectory = t.testdir({
  'good.tlog-proof': good,
  'one.tlog-proof': log.proofFile(tree, 5, 20, cosigners.slice(0, 1)),
  'moved.tlog-proof': good.replace('index 5', 'index 6'),
  'cut.tlog-proof': good.slice(0, 100),
  policy,
  'bad-policy': policy.replace('quorum two', 'quorum three'),
  leaf: 'entry 5',
  'other-leaf': 'entry 6',
  large: 'x'.repeat(1024 * 1024 + 1),
})
const verify = (line: string): Promise<Ran> =>
  run(['audit', 'verify', ...line.split(' ')], { workingDirectory })

await t.test('valid: exit 0, and each step says what it found', async (t) => {
  const ran = await verify('good.tlog-proof --policy policy --leaf leaf')
  t.equal(ran.exit, 0, ran.stderr)
  t.same(ran.stdout.trimEnd().split('\n'), [
    'valid  good.tlog-proof',
    '  leaf          good         the leaf was given',
    '  log           good         signed by the log example.com/log',
    '  cosignatures  good         cosigned by w1, w2 (quorum "two")',
    '  inclusion     good         the leaf is entry 5 of 20',
    '  w1 cosigned at 2023-11-14 22:13:20Z',
    '  w2 cosigned at 2023-11-14 22:13:20Z',
  ])
  const { json, exit } = await verify('good.tlog-proof --policy policy --leaf leaf --json')
  t.equal(exit, 0)
  t.match(json, {
    ok: true,
    command: 'audit verify',
    result: {
      verdict: 'valid',
      origin: 'example.com/log',
      size: '20',
      index: '5',
      root: Buffer.from(tree.root(20)).toString('hex'),
      leafHash: Buffer.from(tree.leaf(5)).toString('hex'),
      findings: ['leaf', 'log', 'cosignatures', 'inclusion'].map((step) => ({
        step,
        verdict: 'valid',
      })),
      cosignatures: [
        { witness: 'w1', timeMs: 1_700_000_000_000 },
        { witness: 'w2', timeMs: 1_700_000_000_000 },
      ],
    },
  })
})

await t.test('every other ending has its own code, and none is 0', async (t) => {
  for (const [line, exit, code] of [
    ['good.tlog-proof --policy policy --leaf other-leaf', 9, 'PROOF_INVALID'],
    ['moved.tlog-proof --policy policy --leaf leaf', 9, 'PROOF_INVALID'],
    ['good.tlog-proof --policy policy', 10, 'PROOF_UNDECIDED'],
    ['one.tlog-proof --policy policy --leaf leaf', 10, 'PROOF_UNDECIDED'],
    ['cut.tlog-proof --policy policy --leaf leaf', 3, 'PROOF_MALFORMED'],
    ['policy --policy policy --leaf leaf', 3, 'PROOF_MALFORMED'],
    ['good.tlog-proof --policy bad-policy --leaf leaf', 2, 'TRUST_POLICY_INVALID'],
    ['good.tlog-proof --policy missing --leaf leaf', 2, 'INPUT_INVALID'],
    ['good.tlog-proof --policy policy --leaf large', 2, 'INPUT_INVALID'],
    ['good.tlog-proof --leaf leaf', 2, 'USAGE'],
  ] as const) {
    const ran = await verify(`${line} --json`)
    t.equal(ran.exit, exit, line)
    t.match(ran.json, { ok: false, error: { code, retryable: false } }, line)
  }
})

await t.test('people read what is missing, machines get every finding', async (t) => {
  const ran = await verify('one.tlog-proof --policy policy --leaf leaf')
  t.equal(ran.stdout, '')
  t.match(
    ran.stderr,
    /cosignatures {2}cannot tell {2}cosigned by w1: the quorum "two" is not reached/,
  )
  t.match(ran.stderr, /error PROOF_UNDECIDED: one\.tlog-proof cannot be verified: cosigned by w1/)
  t.match(ran.stderr, /next: Get the missing leaf, trust policy or cosignatures/)
  const { json } = await verify('one.tlog-proof --policy policy --leaf leaf --json')
  t.match(json.error.details, {
    verdict: 'undecided',
    findings: [{}, {}, { step: 'cosignatures', verdict: 'undecided' }, { verdict: 'valid' }],
  })
  const bad = await verify('good.tlog-proof --policy bad-policy --leaf leaf')
  t.match(bad.stderr, /bad-policy: line 7: three is not defined above/)
})

await t.test('the example of docs/reference/receipts.md gives what stands there', async (t) => {
  const page = readRepositoryFile('docs/reference/receipts.md')
  const block = (start: string): string =>
    page.slice(page.indexOf(`\n${start}`) + 1).split('```', 1)[0] ?? ''
  const folder = t.testdir({
    policy: block('log example.com'),
    'entry-2.tlog-proof': block('c2sp.org/tlog-proof@v1'),
    leaf: 'entry 2',
  })
  const [command = '', ...said] = block('$ countersign audit verify entry-2').trimEnd().split('\n')
  const argv = command.split(' ').slice(2)
  const ran = await run(argv, { workingDirectory: folder })
  t.equal(ran.exit, 0, ran.stderr)
  t.same(ran.stdout.trimEnd().split('\n'), said)
})
