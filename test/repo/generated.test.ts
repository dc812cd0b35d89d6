/** `npm run check -- generated` names every file that is not what its source makes. */
import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import t, { type Test } from 'tap'
import { inRepository, readRepositoryFile, repositoryRoot } from '../support/repository.js'

interface Run {
  readonly code: number
  readonly output: string
}

/** The repository, but with pages of its own. */
function repositoryWith(t: Test, pages: Record<string, string>): string {
  const linked = ['node_modules', 'proto', 'src', 'cluster', 'dist', 'test', 'package-lock.json']
  const configs = ['package.json', 'tsconfig.json']
  const scripts = readdirSync(path.join(repositoryRoot, 'scripts/docs'))
  return t.testdir({
    ...Object.fromEntries(
      [...linked, ...configs].map((name) => [
        name,
        t.fixture('symlink', path.join(repositoryRoot, name)),
      ]),
    ),
    scripts: {
      build: t.fixture('symlink', path.join(repositoryRoot, 'scripts/build')),
      docs: Object.fromEntries(
        scripts.map((name) => [name, readRepositoryFile(`scripts/docs/${name}`)]),
      ),
    },
    docs: {
      reference: pages,
      internals: {
        'core.md': readRepositoryFile('docs/internals/core.md').replace(
          /about [\d,]+ lines/,
          'about 1,000 lines',
        ),
      },
      operating: { 'runbook.md': readRepositoryFile('docs/operating/runbook.md') },
    },
  })
}

function check(directory: string): Promise<Run> {
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      ['scripts/docs/generate.js', '--check'],
      { cwd: directory },
      (error, stdout, stderr) => {
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), output: stdout + stderr })
      },
    )
  })
}

await t.test('a changed byte, and a page that is missing, are found and named', async (t) => {
  t.ok(inRepository('dist'), 'the build is there: run `npm run build` first')
  const pages = Object.fromEntries(
    ['errors.md', 'configuration.md', 'limits.md', 'cli.md', 'commands.md'].map((name) => [
      name,
      readRepositoryFile(`docs/reference/${name}`),
    ]),
  )
  const errors = pages['errors.md'] ?? ''
  const changed = await check(
    repositoryWith(t, { ...pages, 'errors.md': errors.replace('canonical', 'cannonical') }),
  )
  t.equal(changed.code, 1)
  t.match(changed.output, 'docs/reference/errors.md is not what its source makes')
  t.match(
    changed.output,
    'docs/reference/metrics.md is not what its source makes',
    'the missing one',
  )
  t.match(changed.output, 'docs/internals/core.md is not what', 'a wrong size of the core')
  t.notMatch(changed.output, /configuration|limits|countersign\.(js|d\.ts)/, 'and only those')
})

const generator = pathToFileURL(path.join(repositoryRoot, 'scripts/docs/limits-page.js')).href
const { findLimits, limitsPage } = (await import(generator)) as {
  readonly findLimits: (file: string, text: string) => readonly object[]
  readonly limitsPage: (sources: Readonly<Record<string, string>>) => string
}

await t.test('a limit is found in any file, with its value and its comment', async (t) => {
  const text = `
    const KiB = 1024
    /** One note. This is the reason. Exceeded: HTTP 400. See docs/reference/limits.md#json. */
    const noteBytesMax = (2 + 2) * KiB
    /** Not a limit. */
    const pauseMs = 5`
  t.same(findLimits('src/any/note.ts', text), [
    {
      file: 'src/any/note.ts',
      anchor: 'json',
      name: 'noteBytesMax',
      value: 4096,
      what: 'One note',
      outcome: 'HTTP 400',
    },
  ])
})

await t.test('an unlisted limit is left out, and the next can refer to its outcome', async (t) => {
  const text = `
    /** Notes. Exceeded: HTTP 400. See docs/reference/limits.md#json. Unlisted. */
    const notesMax = 1
    /** Lines. Exceeded: the same. */
    const linesMax = 2`
  const file = 'src/any/note.ts'
  t.same(findLimits(file, text), [
    { file, anchor: 'json', name: 'linesMax', value: 2, what: 'Lines', outcome: 'HTTP 400' },
  ])
})

await t.test('a limit in a limits.ts needs a description, unless users do not meet it', (t) => {
  const file = 'src/core/approval/limits.ts'
  const withField = (field: string) => () =>
    findLimits(file, readRepositoryFile(file).replace('  opsMax: 256,', `$&\n${field}`))
  t.throws(
    withField('subtitleBytesMax: 1,'),
    /subtitleBytesMax of src\/core\/approval\/limits\.ts needs/,
  )
  t.doesNotThrow(withField('// Users do not meet the rest.\nsubtitleBytesMax: 1,'))
  t.throws(() => findLimits(file, '/** Notes. */\nexport const notesMax = 1'), /notesMax of/)
  t.end()
})

await t.test('a limit without a section, and a section without a limit, fail', async (t) => {
  const text =
    '/** Notes. Exceeded: `BUSY`. See docs/reference/limits.md#notes. */\nconst notesMax = 1'
  t.throws(() => limitsPage({ 'src/note.ts': text }), /notesMax of src\/note\.ts needs "See/)
  t.throws(
    () => limitsPage({}),
    /"Signed messages and documents" of docs\/reference\/limits\.md has no limit/,
  )
})
