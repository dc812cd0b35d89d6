/** The bans of oxlint.config.js report what they forbid, and only there. */
import t from 'tap'
import { lint, runIn, writeFiles } from './check-programs.js'
import { explaining, pureFolders } from './runner-scripts.js'

/** One line each: the code, and the rule that must report it. */
const banned: readonly (readonly [code: string, rule: string])[] = [
  ['export const a1 = Date.now()', 'no-restricted-globals'],
  ['export const a2 = globalThis.Date', 'no-restricted-globals'],
  ['setTimeout(() => undefined, 1)', 'no-restricted-globals'],
  ['setInterval(() => undefined, 1)', 'no-restricted-globals'],
  ['setImmediate(() => undefined)', 'no-restricted-globals'],
  ['queueMicrotask(() => undefined)', 'no-restricted-globals'],
  ['export const a3 = process.env', 'no-restricted-globals'],
  ['console.log(1)', 'no-restricted-globals'],
  ['export const a4 = performance.now()', 'no-restricted-globals'],
  ['export const a5 = crypto.randomUUID()', 'no-restricted-globals'],
  ['export const a6 = fetch', 'no-restricted-globals'],
  ['export const a7 = Promise.resolve(1)', 'no-restricted-globals'],
  ['export const a8 = new Intl.Collator()', 'no-restricted-globals'],
  ['export const b1 = Math.random()', 'no-restricted-properties'],
  ["export const b2 = 'a'.localeCompare('b')", 'no-restricted-properties'],
  ['export const b3 = (1).toLocaleString()', 'no-restricted-properties'],
  ["export const b4 = 'a'.toLocaleLowerCase()", 'no-restricted-properties'],
  ["export const b5 = 'a'.toLocaleUpperCase()", 'no-restricted-properties'],
  [
    'export const c1 = () => { for (const k in { a: 1 }) return k; return 0 }',
    'no-restricted-syntax',
  ],
  ['export const c2 = async () => 1', 'no-restricted-syntax'],
  ['export async function c3() { return await 1 }', 'no-restricted-syntax'],
  ["export const c4 = () => import('node:fs')", 'no-restricted-syntax'],
  ['export type C5 = Promise<number>', 'no-restricted-syntax'],
  ["export const d1 = ['b', 'a'].sort()", 'typescript/require-array-sort-compare'],
  ['export const d2 = [2, 1].toSorted()', 'typescript/require-array-sort-compare'],
]

/** Banned besides, where results must agree to the last bit. */
const inexact: readonly (readonly [code: string, rule: string])[] = [
  ...['exp', 'log', 'pow', 'sin', 'cos', 'tan', 'atan2', 'log10', 'cbrt', 'hypot'].map(
    (name, n) => [`export const e${n} = Math.${name}(2, 2)`, 'no-restricted-properties'] as const,
  ),
]

/** Banned in every file, because of what it costs us: a floating promise is a lost write. */
const bannedEverywhere: readonly (readonly [code: string, rule: string])[] = [
  [
    'async function f1() { return await Promise.resolve(1) }; f1()',
    'typescript/no-floating-promises',
  ],
  [
    "export const f2 = (x: 'a' | 'b') => { switch (x) { case 'a': return 1 } return 2 }",
    'typescript/switch-exhaustiveness-check',
  ],
  ["import { Stats } from 'node:fs'; export type F3 = Stats", 'typescript/consistent-type-imports'],
  ['export const f4 = (x: any) => x', 'typescript/no-explicit-any'],
  ['export const f5 = (x: number) => x == 1', 'eqeqeq'],
  ['export const f8 = { ...{ a: 1, b: 2 }, c: 3 }', 'no-restricted-syntax'],
  ['export const f9 = [...[1, 2], 3]', 'no-restricted-syntax'],
  ['export const [g1, g2] = [1, 2]', 'local/one-assignment'],
  [
    'export const g3 = 1 // eslint-disable-line eqeqeq',
    'Unused eslint-disable directive (no problems were reported).',
  ],
]

const fileOf = (rows: readonly (readonly [string, string])[]) =>
  rows.map(([code]) => code).join('\n') + '\nexport {}\n'

const tsconfig = JSON.stringify({
  compilerOptions: { module: 'nodenext', target: 'es2023', strict: true, types: ['node'] },
  include: ['src'],
})

await t.test('what a pure folder must not do is reported', async (t) => {
  const pure = [...pureFolders, 'core/signing']
  const exact = [
    'core/state-machine',
    'core/approval',
    'core/audit',
    'core/signing',
    ...explaining,
    'domain/queries',
  ]
  const all = [...banned, ...inexact]
  const directory = t.testdir({ 'tsconfig.json': tsconfig, 'package.json': '{ "type": "module" }' })
  const sources = {
    ...Object.fromEntries(pure.map((folder) => [`src/${folder}/bad.ts`, fileOf(all)])),
    'src/server/node/fine.ts': fileOf(all),
    'src/server/node/bad.ts': fileOf(bannedEverywhere),
  }
  const found = lint(directory, sources)
  const has = (file: string, n: number, rule: string) => found.has(`${file}:${n + 1} ${rule}`)

  for (const folder of pure) {
    const rows = exact.includes(folder) ? all : banned
    const missed = rows.filter(([, rule], n) => !has(`src/${folder}/bad.ts`, n, rule))
    t.same(missed, [], `${folder}: every banned line is reported`)
  }
  t.same(
    all.filter(([, rule], n) => has('src/server/node/fine.ts', n, rule)),
    [],
    'the bans hold only in the pure folders',
  )
  t.same(
    bannedEverywhere.filter(([, rule], n) => !has('src/server/node/bad.ts', n, rule)),
    [],
    'what is banned everywhere is reported',
  )
})

await t.test('looking for words in a sentence is reported', async (t) => {
  const matching = [
    "why.endsWith(' --propose')",
    "error?.message.startsWith('lasts ')",
    "(refusal.message ?? '').trim().includes('frozen')",
    "String(details['next']).includes('--title')",
    "messageOf(thrown).replace('lasts', '--for')",
    'lastReason.match(/change (.+)/)',
    'void /names the group (.+)/.exec(message)',
    'void /^Replaced by (.+)/.test(comment)',
    'new RegExp(`${name} is frozen`).test(title)',
    'message.endsWith(`${field} is unknown`)',
    "text.includes('still waiting')",
    "const lead = 'The node finds'; text.startsWith(lead)",
    "import { mark } from './marks.js'; reason.includes(mark)",
    "message === 'must be an object'",
    "'It has ended.' !== text",
    'why === machineText.frozen',
    'text === machineText.oneWay({ list })',
    "switch (why) { case 'is missing': }",
  ]
  const harmless = [
    "why === 'rollback'",
    "kind === 'no key'",
    "message.kind.startsWith('append')",
    "path.startsWith('/sys/')",
    "message.replace(/[.:]$/, '')",
    "reason.split('\\n')",
    'message.includes(value)',
    'message !== lastMessage',
    'void /drop table/.test(value)',
  ]
  const lines = [...matching, ...harmless]
  const source = lines.join(';\n')
  const files = { 'src/cli/any.ts': source, 'src/base/refusals/read-texts.ts': source }
  const found = lint(t.testdir({ 'tsconfig.json': tsconfig }), files)
  const reportedIn = (file: string): readonly string[] =>
    lines.filter((_, n) => found.has(`${file}:${n + 1} local/no-sentence-matching`))
  t.same(Object.keys(files).map(reportedIn), [matching, []])
})

await t.test(
  'type errors are reported, and in src/ the spread of a list of any length',
  async (t) => {
    const source = [
      'export const a: number = null',
      'export const b = (x: number[]) => Math.max(...x)',
      'export const c = (x: [1, ...1[]]) => new Array(...x)',
      'export const d = (x: [1] | 1[]) => Math.max(...x)',
      'export const e = (x: [1] | [2, 3]) => Math.max(...x)',
      'export const f = (x: number[]) => [...x]',
    ].join('\n')
    const directory = t.testdir()
    writeFiles(directory, {
      'tsconfig.json': '{ "exclude": ["src/web"] }',
      'src/web/tsconfig.json': '{}',
      'src/a.ts': source,
      'src/web/a.tsx': source,
      'test/a.ts': source,
    })
    const { status, stdout } = runIn(directory, 'scripts/test/types.js')
    const found = [...stdout.matchAll(/^(.+)\((\d+),\d+\): error (\S+):/gm)]
    const spreadsIn = (file: string) => [2, 3, 4].map((n) => `${file} ${n} no-unbounded-spread`)
    t.same(
      found.map((match) => match.slice(1).join(' ')),
      [
        'src/a.ts 1 TS2322',
        'test/a.ts 1 TS2322',
        ...spreadsIn('src/a.ts'),
        'src/web/a.tsx 1 TS2322',
        ...spreadsIn('src/web/a.tsx'),
      ],
    )
    t.equal(status, 1)
  },
)
