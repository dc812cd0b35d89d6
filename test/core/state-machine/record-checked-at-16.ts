/**
 * Records test/fixtures/logs/checked-at-16.ndjson: a schema for the folder of a file, before and after the level is
 * raised. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-checked-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import {
  answerTo,
  inShop,
  schemaAt,
  shopSchema,
  withShop,
} from '../../support/state-machine/file-stories.js'
import { approved } from '../../support/state-machine/required-rollouts.js'
import { textOfLog } from './record-level-1.js'

export function recordChecked(): string {
  const harness = withShop({ port: 443, version: '1.10' }, 15)
  approved(harness, { set: schemaAt('/prod/shop') })
  approved(harness, { set: inShop({ workers: 17 }) })
  approved(harness, { set: { '/sys/cluster/featureLevel': 16 } })
  const chart = schemaAt('/prod/*', { ...shopSchema, 'x-chart-defaults': { port: 443 } })
  answerTo(harness, chart)
  answerTo(harness, inShop({ port: null }))
  answerTo(harness, inShop({ '~layout': { bare: ['/version/=1.10'] } }))
  approved(harness, { set: inShop({ tls: true }) })
  approved(harness, { set: inShop({ workers: 16 }) })
  approved(harness, { set: chart })
  approved(harness, { set: inShop({ port: null }) })
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/checked-at-16.ndjson', recordChecked())
