// @integration
/** Edits that teams make every week raise no tier, and their harmful look-alikes do. */
import t from 'tap'
import { parse } from 'yaml'
import { analysesWith } from '../../../src/server/node/analysis/analyses.js'
import { assess, type Subject } from '../../../src/domain/risk/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { viewOf } from './view.js'

/** The rule is the only one that raises the tier, or empty if none does. */
type Row = readonly [rule: string, file: string, old: string, now: string]

function graveOf([, file, old, now]: Row): string {
  const path = '/prod/shop/values'
  const before = parse(file) as Json
  const subject: Subject = {
    changeId: '1',
    title: 'A change',
    author: 'alice',
    now: 0,
    dependsOn: [],
    open: [],
    history: [],
    configuration: viewOf({ [path]: before }),
    edits: [{ path, before, after: parse(file.replace(old, now)) as Json }],
  }
  const { findings } = assess(subject, analysesWith([]), 'test')
  return findings.flatMap(({ severity, ruleId }) => (severity === 'low' ? [] : ruleId)).join()
}

const flag = '{variants: {a: true, b: false}, otherwise: b, rules: [{percent: 10, variant: a}]}'

const rows: readonly Row[] = [
  ['', '{requests: {memory: 50Mi}}', '50Mi', '2Gi'],
  ['quantity.grown', '{requests: {memory: 50Mi}}', '50Mi', '12Gi'],
  ['', '{requests: {cpu: 500m}}', '500m', '20m'],
  ['', '{limits: {cpu: 500m}}', '500m', 'null'],
  ['content.blank', '{db: {host: db1}}', 'db1', 'null'],
  ['', '{a: {requests: {cpu: 1}}, b: {requests: {cpu: 400m}}, replicas: 2}', ': 2', ': 3'],
  ['', '{cores: {limit: "1"}}', '1', '0.4'],
  ['', '{timeout: {spawn: 600, start: 90}}', 'spawn: 600,', ''],
  ['removed.safeguard', '{max_body_size: 8m, gzip: 1}', 'max_body_size: 8m,', ''],
  ['', '{auth: {scopes: [email], kind: sso}}', 'scopes: [email],', ''],
  ['', '{lb: {net: a}}', 'a}', 'subnet-07c1e94b2fa58d36e}'],
  ['', '{key: {fromSecret: pay-live}}', 'pay-live', 'pay-second'],
  ['', '{images: {url: "https://a.shop.example:443"}}', ':443', ''],
  ['', '[{name: a, quiet: true}, {name: b, quiet: true}]', ', quiet: true', ''],
  ['', '[{from: /repo/a, at: /repo/a}]', '/repo/a', '/disk/a'],
  ['', '{desiredCount: 100, deployment: {maximumPercent: 150}}', '100', '160'],
  ['values.kind', '{env: {WORKERS: "4", FORMAT: webp}}', '"4"', '6'],
  ['', '{env: {WORKERS: 4, FORMAT: webp}}', '4', '"4"'],
  ['values.kind', '{beta: {enabled: false}}', 'false', '"false"'],
  ['', flag, flag, 'false'],
  ['values.kind', flag, flag, '3'],
  ['quantity.zero', '{replicas: [{name: web, count: 10}]}', '10', '0'],
  ['', '{auth: {timeout_ms: 1900}, orders: {timeout_ms: 2000}}', '1900', '2000'],
  ['', '{sold_out: This item is available.}', 'is available', 'is not available'],
  ['selection.inverted', '{when: user is defined}', 'is', 'is not'],
  ['', '{bye: Merci de votre visite}', 'visite', 'visite\u00a0!'],
  ['', '[{name: m1, zone: za}, {name: m2, zone: zb}]', ']', ', {name: m3, zone: za}]'],
  ['', '{log: {format: json}, orders: {format: json}}', 'json', 'logfmt'],
  ['', '{orders: {format: json}, LOG_FORMAT: json}', 'json', 'avro'],
  ['', '[{at: 0 2 * * *, run: /app/bin/a}, {at: 0 3 * * *, run: /app/bin/b}]', '2', '4'],
  ['lasting.identity', '{routing: {shards: 8}}', '8', '10'],
  ['security.wider-network', '{cidr_blocks: [10.0.0.0/8]}', '10.0.0.0/8', '0.0.0.0/0'],
]

await t.test('only the harmful edit raises the tier', async (t) => {
  for (const row of rows) t.equal(graveOf(row), row[0], row.slice(1).join(' | '))
})
