/** What a catalogue or a page names exists in the program: codes, settings, metrics, variables, options. */
import t from 'tap'
import { environmentName, settingKeys } from '../../src/server/node/config/schema.js'
import { errorTable } from '../../src/base/error-table.js'
import { metricCatalogue } from '../../src/server/api/metrics/metric-catalogue.js'
import { readRepositoryFile, repositoryFilesIn } from '../support/repository.js'

const textOf = (files: readonly string[]): string => files.map(readRepositoryFile).join('\n')
const source = repositoryFilesIn('src/', 'cluster/', 'scripts/build/').filter((file) =>
  /\.(tsx?|js)$/.test(file),
)
const pages = repositoryFilesIn('README.md', 'docs/', 'cluster/')
  .filter((file) => /\.(md|yml)$/.test(file) && !file.startsWith('docs/decisions/'))
  .map((file) => [file, readRepositoryFile(file)] as const)

/** Words of the program without the catalogue itself, and without the codes that the comments of limits name. */
function wordsBeside(catalogue: string): ReadonlySet<string> {
  const own = repositoryFilesIn(catalogue)
  return new Set(
    textOf(source.filter((file) => !own.includes(file)))
      .replaceAll(/Exceeded:[^*]*/g, '')
      .match(/[\w$]+/g),
  )
}

/** Of each page what the pattern finds in it, and the program does not know. */
const unknownIn = (pattern: RegExp, isKnown: (name: string) => boolean): readonly string[] =>
  pages.flatMap(([file, text]) =>
    [...text.matchAll(pattern)]
      .map(([whole, name = whole]) => name)
      .filter((name) => !isKnown(name))
      .map((name) => `${file}: ${name}`),
  )

await t.test('every error code is returned by something, or reserved', (t) => {
  const words = wordsBeside('src/base/error-table.ts')
  const rows = Object.entries(errorTable)
  const unlike = rows.filter(([code, row]) => words.has(code) === (row.isReserved ?? false))
  t.same(Object.keys(Object.fromEntries(unlike)), [])
  t.end()
})

await t.test('every setting is read', (t) => {
  const words = wordsBeside('src/server/node/config/')
  t.same(
    settingKeys.filter((key) => !words.has(key.split('.').at(-1) ?? '')),
    [],
  )
  t.end()
})

await t.test('every metric gets its value', (t) => {
  t.same(
    Object.values(metricCatalogue).filter(({ read, count, stage }) => !(read ?? count ?? stage)),
    [],
  )
  t.end()
})

await t.test('pages name metrics, variables and options that exist', (t) => {
  const program = textOf(source)
  /** Of an edge, only the end of the name stands in the program. */
  const beside = /^countersign_edge_|_(bucket|sum|count)$/g
  const isMetric = (name: string) => {
    const stem = name.replaceAll(beside, '')
    return stem in metricCatalogue || program.includes(`'${stem}'`)
  }
  t.same(unknownIn(/\bcountersign_[a-z\d_]+/g, isMetric), [])

  const variables = new Set(settingKeys.map(environmentName))
  const isVariable = (name: string) => variables.has(name) || program.includes(name)
  t.same(unknownIn(/\bCOUNTERSIGN_[A-Z_]+/g, isVariable), [])

  const commandLine = textOf(source.filter((file) => file.startsWith('src/cli/')))
  const isOption = (name: string) =>
    ['--help', '--version'].includes(name) || commandLine.includes(name)
  const commands = /\bcountersign [a-z][^\n`|;]*/g
  const typed = pages.flatMap(([file, text]) =>
    [...text.matchAll(commands)].flatMap(([line]) =>
      [...line.matchAll(/ (--[a-z][a-z-]+)/g)].map(([, name = '']) => [file, name] as const),
    ),
  )
  t.same(
    typed.filter(([, name]) => !isOption(name)),
    [],
  )
  t.end()
})
