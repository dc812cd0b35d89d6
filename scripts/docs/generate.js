/**
 * Generates the pages of docs/ that are derived from the code. `npm run generate` writes them. `npm run
 * check:generated` compares them byte by byte with the committed files, and names those that differ.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, isBuilt } from '../build/build.js'
import { commandLinePage, commandsPage } from './command-line-page.js'
import { limitsPage } from './limits-page.js'
import { errorsPage, metricsPage } from './pages.js'

const root = path.resolve(import.meta.dirname, '..', '..')

/** The pages describe tables in the program, so they are generated from the build. */
async function makePages() {
  if (!isBuilt(root)) build(root)
  const built = (name) => import(pathToFileURL(path.join(root, 'dist', 'src', name)).href)
  const errors = await built('base/error-table.js')
  const { renderConfigurationDocs } = await built('node/config/index.js')
  const { metricCatalogue } = await built('server/admin/metric-catalogue.js')

  const { valueDepthMax, documentDepthMax } = await built('signing/canonical-json.js')
  const { noteBytesMax, noteSignaturesMax } = await built('signing/note.js')
  const { signatureBytes, assertionBytesMax, originsMax } = await built('signing/index.js')
  const { proofAgeMaxMs } = await built('state-machine/federation/check-origin.js')
  const { defaultTiming } = await built('node/transport/options.js')
  const limits = {
    approval: await built('approval/limits.js'),
    audit: await built('audit/limits.js'),
    note: { noteBytesMax, noteSignaturesMax },
    receipt: await built('audit/receipt/limits.js'),
    federation: { proofAgeMaxMs },
    json: { valueDepthMax, documentDepthMax },
    keys: { signatureBytes, assertionLengthMax: assertionBytesMax, originsMax },
    api: await built('server/grpc/limits.js'),
    wire: await built('wire/limits.js'),
    node: await built('node/limits.js'),
    signals: await built('node/signals/limits.js'),
    notify: await built('node/notifications/limits.js'),
    response: await built('node/incidents/limits.js'),
    transport: await built('node/transport/limits.js'),
    timing: defaultTiming,
    status: await built('server/admin/limits.js'),
    http: await built('server/http/limits.js'),
    reading: await built('server/reading/limits.js'),
    reports: await built('server/reports/limits.js'),
    units: await built('incidents/units/registry-limits.js'),
    edge: await built('daemons/edge/limits.js'),
    admission: await built('daemons/admission/limits.js'),
    consumer: await built('client/config/limits.js'),
    exec: await built('daemons/exec/limits.js'),
    unit: await built('client/unit/limits.js'),
    applying: await built('daemons/file-agent/release/limits.js'),
    deployments: await built('client/deployments/limits.js'),
    review: await built('client/review/limits.js'),
    printing: await built('cli/values/limits.js'),
    forge: await built('client/forge/limits.js'),
    witness: await built('daemons/witness/limits.js'),
    founding: await built('provisioning/founding/limits.js'),
    invitations: await built('client/invitations/limits.js'),
    evidence: await built('client/evidence/limits.js'),
    monitor: await built('client/audit-log/limits.js'),
  }
  const read = (file) => readFileSync(path.join(root, file), 'utf8')
  const commandLine = commandLinePage(read('docs/cli.md'), await built('cli/shared-options.js'))
  const commands = await commandsPage(read('docs/commands.md'), await built('cli/command-table.js'))
  return [
    { file: 'docs/cli.md', content: commandLine },
    { file: 'docs/commands.md', content: commands },
    { file: 'docs/metrics.md', content: metricsPage(metricCatalogue) },
    { file: 'docs/errors.md', content: errorsPage(errors, read('docs/runbook.md')) },
    { file: 'docs/limits.md', content: limitsPage(limits) },
    { file: 'docs/configuration.md', content: renderConfigurationDocs() },
  ]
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
