/**
 * Generates the pages of docs/ that are derived from the code. `npm run generate` writes them.
 * `npm run check -- generated` compares them byte by byte with the committed files, and names those that differ.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, isBuilt } from '../build/build.js'
import { commandLinePage, commandsPage } from './command-line-page.js'
import { corePage } from './core-page.js'
import { limitsPage } from './limits-page.js'
import { openApiDocument } from './openapi.js'
import { errorsPage, metricsPage } from './pages.js'

const root = path.resolve(import.meta.dirname, '..', '..')

/** The pages describe tables in the program, so they are generated from the build. */
async function makePages() {
  if (!isBuilt(root)) build(root)
  const built = (name) => import(pathToFileURL(path.join(root, 'dist', 'src', name)).href)
  const errors = await built('base/error-table.js')
  const { renderConfigurationDocs } = await built('server/node/config/index.js')
  const { metricCatalogue } = await built('server/api/metrics/metric-catalogue.js')
  const read = (file) => readFileSync(path.join(root, file), 'utf8')
  const sources = readdirSync(path.join(root, 'src'), { recursive: true })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => `src/${name}`)
    .sort()
  const limits = limitsPage(Object.fromEntries(sources.map((file) => [file, read(file)])))
  const commandLine = commandLinePage(
    read('docs/reference/cli.md'),
    await built('cli/shared-options.js'),
  )
  const commands = await commandsPage(
    read('docs/reference/commands.md'),
    await built('cli/command-table.js'),
  )
  return [
    { file: 'docs/reference/cli.md', content: commandLine },
    { file: 'docs/reference/commands.md', content: commands },
    { file: 'docs/reference/metrics.md', content: metricsPage(metricCatalogue) },
    {
      file: 'docs/reference/errors.md',
      content: errorsPage(errors, read('docs/operating/runbook.md')),
    },
    { file: 'docs/reference/limits.md', content: limits },
    { file: 'docs/reference/configuration.md', content: renderConfigurationDocs() },
    { file: 'docs/reference/openapi.json', content: await openApiDocument(built) },
    { file: 'docs/internals/core.md', content: corePage(read('docs/internals/core.md'), read) },
  ].map(withRelativeLinks)
}

/** The sources name a page by its path from the root, as comments and messages do. */
function withRelativeLinks({ file, content }) {
  const relative = (page) => path.posix.relative(path.posix.dirname(file), page)
  return { file, content: content.replace(/(?<=\]\()docs\/[\w/-]+\.md/g, relative) }
}

function write(made) {
  for (const { file, content } of made) {
    writeFileSync(path.join(root, file), content)
    console.log(`wrote ${file}`)
  }
}

function differing(made) {
  return made.filter(({ file, content }) => {
    try {
      return readFileSync(path.join(root, file), 'utf8') !== content
    } catch {
      return true
    }
  })
}

const check = process.argv.includes('--check')
const pages = await makePages()
if (!check) write(pages)
const stale = differing(pages)
for (const { file } of stale) {
  console.error(`${file} is not what its source makes. Run \`npm run generate\` and commit it.`)
}
if (stale.length > 0) process.exitCode = 1
