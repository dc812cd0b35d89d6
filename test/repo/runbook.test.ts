/** Every alert, and the last log line of a node, links to an entry of the runbook. */
import t from 'tap'
import { parse } from 'yaml'
import { errorTable } from '../../src/base/error-table.js'
import { readRepositoryFile } from '../support/repository.js'

interface Alerts {
  readonly groups: readonly {
    readonly rules: readonly {
      readonly alert: string
      readonly annotations: Readonly<Record<string, string>>
    }[]
  }[]
}

const index = readRepositoryFile('docs/operating/runbook.md')

/** As GitHub makes them of headings. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-')

/** The builds and alert rules of the last release print these too, so the line of a reworded symptom keeps its earlier anchor. */
const anchors = [...index.matchAll(/<a id="([^"]+)">/g)].map(([, id = '']) => id)
const entries: ReadonlySet<string> = new Set(anchors)

await t.test('every anchor of the index is on a link to one entry, or on a heading', (t) => {
  t.equal(entries.size, anchors.length)
  const rest = index
    .replace(/^- (<a id="[^"]+"><\/a>)+\[[^\]]+\]\(runbook-\w+\.md#[\w-]+\)$/gm, '')
    .replace(/^<a id="[^"]+"><\/a>\n## /gm, '')
  t.notMatch(rest, '<a id=')
  t.end()
})

await t.test('the index lists every symptom under its own anchor', (t) => {
  const lines = ['nodes', 'changes', 'data'].flatMap((part) =>
    [...readRepositoryFile(`docs/operating/runbook-${part}.md`).matchAll(/^### (.+)$/gm)].map(
      ([, title = '']) =>
        `<a id="${anchorOf(title)}"></a>[${title}](runbook-${part}.md#${anchorOf(title)})`,
    ),
  )
  t.ok(lines.length > 50)
  t.same(
    lines.filter((line) => !index.includes(line)),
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
      page === 'docs/operating/runbook.md' && entries.has(entry),
      `${alert}: add "### <symptom>" with what to do to a page of the runbook, its line to docs/operating/runbook.md, and the annotation runbook_url: 'docs/operating/runbook.md#<symptom-with-hyphens>' to the alert`,
    )
  }
  t.end()
})

await t.test('every error that a node may end with names its entry of the runbook', (t) => {
  for (const [code, row] of Object.entries(errorTable)) {
    const endsNode = (row.http === 500 || row.http === 507) && row.isReserved !== true
    if (!endsNode && row.runbook === undefined) continue
    t.ok(
      entries.has(row.runbook ?? ''),
      `${code}: add "### <symptom>" with what to do to a page of the runbook, its line to docs/operating/runbook.md, and runbook: '<symptom-with-hyphens>' to the row in src/base/error-table.ts`,
    )
  }
  t.end()
})
