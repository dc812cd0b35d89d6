/** The alert rules and the dashboard in cluster/monitoring/ ask for metrics that nodes and edges really have. */
import t from 'tap'
import { parse } from 'yaml'
import { createAdmissionMetrics } from '../../../../src/daemons/kubernetes/admission/status.js'
import { createEdgeMetrics } from '../../../../src/daemons/edge/http-server.js'
import {
  metricCatalogue,
  type MetricRow,
} from '../../../../src/server/api/metrics/metric-catalogue.js'
import { readRepositoryFile } from '../../../support/repository.js'

const noStatus = () => {
  throw new Error('only the names are asked for')
}
const rows = new Map<string, Pick<MetricRow, 'type' | 'labels'>>([
  ...Object.entries(metricCatalogue),
  ...[createEdgeMetrics(noStatus), createAdmissionMetrics(noStatus).registry]
    .flatMap((registry) => registry.getMetricsAsArray())
    .map(({ name }) => [name, { type: 'gauge', labels: [] }] as const),
])
const given = ['job', 'instance', 'le']

interface Alerts {
  readonly groups: readonly { readonly rules: readonly { readonly expr: string }[] }[]
}
interface Dashboard {
  readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[]
}

const alerts = parse(readRepositoryFile('cluster/monitoring/alerts.yml')) as Alerts
const dashboard = JSON.parse(readRepositoryFile('cluster/monitoring/dashboard.json')) as Dashboard

const asked = {
  'alerts.yml': alerts.groups.flatMap(({ rules }) => rules.map(({ expr }) => expr)),
  'dashboard.json': dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
}

for (const [file, expressions] of Object.entries(asked)) {
  await t.test(file, async (t) => {
    t.ok(expressions.length > 10)
    for (const [, name = '', matchers = ''] of expressions
      .join('\n')
      .matchAll(/(countersign_\w+)(?:\{(.*?)\})?/g)) {
      const row = rows.get(name) ?? rows.get(name.replace(/_bucket$/, ''))
      t.ok(row, name)
      t.equal(row?.type === 'histogram', name.endsWith('_bucket'), `${name} as it is told`)
      for (const [, label = ''] of matchers.matchAll(/(\w+)\s*(?:=~|!=|=)/g)) {
        t.ok(given.includes(label) || row?.labels.includes(label), `${name} has ${label}`)
      }
    }
  })
}
