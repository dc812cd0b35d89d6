/**
 * The faults of a public benchmark of configuration files (test/bench/evaluate/ciri.ts) are a few dozen literals,
 * written into every system. A validator that looks for them scores well and is worth nothing, so none may
 * stand in the code that judges values. They are kept as hashes: nobody copies them from here either.
 */
import { createHash } from 'node:crypto'
import t from 'tap'
import { readRepositoryFile, repositoryFilesIn } from '../support/repository.js'

/** The first ten digits of their SHA-256. */
const injected = new Set(
  `
  061d2a889d 0a553dac8c 0a6d966e1d 0f255ec164 101947bddf 12ea74aa0f 19cef02e64 1b5c15d377
  1ec7d6744a 2397147bb8 289bbe76dc 38d27cb347 3c15d220c2 4107aa34ee 426b4671aa 4e435c91ef
  4f7557ce34 55782e3621 56456df779 71205e4480 72d394aa41 751f2db923 78707bda9f 95971f3070
  9c75f2cbdd 9caee7cfa8 a0a48c3675 a33000d6a8 a98ab413e3 abc6f1cc15 abea77a7a7 b3e00ea337
  cf675426c6 d43ed4b74e d624180e0d dd41829cdc e02faa1220 e11cf22916 e14a6fa769 e3c1537374
  e9b1863315 ea73aa0827 ef73c20b8f f0b8c77d97 f6f5bcf014 f95211290d fb4ca4afda fb7e28ac03
`
    .trim()
    .split(/\s+/),
)

const isInjected = (text: string): boolean =>
  injected.has(createHash('sha256').update(text).digest('hex').slice(0, 10))

/** What stands between quotes, blanks or the signs of a pattern. */
const tokensOf = (source: string): readonly string[] => [
  ...source.split(/['"`\s,;()|]+/),
  ...source.replaceAll('\\', '').split(/['"`\s,;()|^$]+/),
]

await t.test('no code that judges values knows the faults of the benchmark', async (t) => {
  const deciding = repositoryFilesIn(
    'src/domain/risk/',
    'src/domain/formats/settings/',
    'src/cli/settings/check.ts',
  )
  for (const file of deciding) {
    t.same(tokensOf(readRepositoryFile(file)).filter(isInjected), [], file)
  }
})

await t.test('a pattern that looks for one is found', async (t) => {
  const source = `if (/^\\d+(${['no', 'unit'].join('')}|x)$/.test('${99 / 10}')) return`
  t.ok(tokensOf(source).some(isInjected))
})
