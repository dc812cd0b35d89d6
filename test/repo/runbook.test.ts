/** Every alert, and the last log line of a node, links to an entry of the runbook. */
import t from 'tap'
import { parse } from 'yaml'
import { errorTable, type ErrorRow } from '../../src/base/errors.js'
import { readRepositoryFile } from '../support/repository.js'

interface Alerts {
  readonly groups: readonly {
    readonly rules: readonly {
      readonly alert: string
      readonly annotations: Readonly<Record<string, string>>
    }[]
  }[]
}

const runbook = readRepositoryFile('docs/runbook.md')

/** As GitHub makes them of headings. */
const headings = [...runbook.matchAll(/^#{2,} (.+)$/gm)].map(([, title = '']) =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-'),
)
/** Installed builds and alert rules print these, so a heading that is reworded keeps its anchor above it. */
const keptAnchors = [...runbook.matchAll(/^<a id="(.+)"><\/a>\n#{2,} /gm)].map(([, id = '']) => id)
const entries: ReadonlySet<string> = new Set([...headings, ...keptAnchors])

await t.test('every anchor leads to one entry', (t) => {
  t.equal(entries.size, headings.length + keptAnchors.length)
  t.equal(runbook.split('<a id=').length - 1, keptAnchors.length, 'each is right above a heading')
  t.end()
})

await t.test('the index lists every symptom', (t) => {
  const [index = ''] = runbook.split(/^## /m)
  const symptoms = [...runbook.matchAll(/^### (.+)$/gm)].map(([, title = '']) => title)
  t.same(
    symptoms.filter((title) => !index.includes(`[${title}](#`)),
    [],
  )
  t.end()
})

await t.test('every alert names its entry of the runbook', (t) => {
  const { groups } = parse(readRepositoryFile('cluster/monitoring/alerts.yml')) as Alerts
  const alerts = groups.flatMap(({ rules }) => rules)
  t.ok(alerts.length > 20)
  for (const { alert, annotations } of alerts) {
    const [page, entry = ''] = (annotations['runbook_url'] ?? '').split('#')
    t.ok(
      page === 'docs/runbook.md' && entries.has(entry),
      `${alert}: add "### <symptom>" with what to do to docs/runbook.md, and the annotation runbook_url: 'docs/runbook.md#<symptom-with-hyphens>' to the alert`,
    )
  }
  t.end()
})

await t.test('every error that a node may end with names its entry of the runbook', (t) => {
  for (const [code, row] of Object.entries(errorTable) as [string, ErrorRow][]) {
    const endsNode = (row.http === 500 || row.http === 507) && row.isReserved !== true
    if (!endsNode && row.runbook === undefined) continue
    t.ok(
      entries.has(row.runbook ?? ''),
      `${code}: add "### <symptom>" with what to do to docs/runbook.md, and runbook: '<symptom-with-hyphens>' to the row in src/base/errors.ts`,
    )
  }
  t.end()
})
