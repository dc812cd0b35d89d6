// @integration
import t from 'tap'
import { parse } from 'yaml'
import { isRecord } from '../../../../src/domain/risk/changes/differences.js'
import { isSame, type Finding, type PastChange } from '../../../../src/domain/risk/index.js'
import { findBrokenRelations } from '../../../../src/domain/risk/rules.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { viewOf } from '../view.js'
import { pairs, service } from './service.js'

type Values = Readonly<Record<string, Json>>

function findingsOf(
  before: Values,
  after: Values,
  history: readonly PastChange[] = [],
): readonly Finding[] {
  const edits = Object.keys({ ...before, ...after })
    .map((path) => ({ path, before: before[path], after: after[path] }))
    .filter((edit) => !isSame(edit.before, edit.after))
  return findBrokenRelations({ edits, configuration: viewOf(before), history })
}

function pathsOf(path: string, value: Json, levels: number): readonly (readonly [string, Json])[] {
  if (levels === 0 || !isRecord(value)) return [[path, value]]
  return Object.entries(value).flatMap(([key, inner]) =>
    pathsOf(`${path}/${key}`, inner, levels - 1),
  )
}

const layouts: Readonly<Record<string, (text: string) => Values>> = {
  'a path for each file': (text) =>
    Object.fromEntries(pathsOf('/prod/shop', parse(text) as Json, 1)),
  'a path for each setting': (text) =>
    Object.fromEntries(pathsOf('/prod/shop', parse(text) as Json, 9)),
  'one text': (text) => ({ '/prod/shop/all': text }),
}

function edited(replacements: readonly string[]): string {
  return replacements.reduce((text, replacement) => {
    const [old = '', now = ''] = replacement.split(' => ')
    if (!text.includes(old)) throw new Error(`The service has no "${old}".`)
    return text.replaceAll(old, now)
  }, service)
}

for (const [name, valuesOf] of Object.entries(layouts)) {
  await t.test(`a broken relation is reported, and its twin is not: ${name}`, (t) => {
    const before = valuesOf(service)
    const graveOf = (replacements: readonly string[]): string =>
      findingsOf(before, valuesOf(edited(replacements)))
        .filter(({ severity }) => severity !== 'low')
        .map(({ ruleId, message }) => `${ruleId} ${message}`)
        .join()
    for (const [ruleId, harmful, ...harmless] of pairs) {
      t.match(graveOf([harmful]), ruleId, harmful)
      t.equal(graveOf(harmless), '', `the twin of ${harmful}`)
    }
    t.end()
  })
}

await t.test('two ends that both move must still fit', (t) => {
  const after = edited([
    '/var/spool/out => /srv/out',
    'mountPath: /var/spool => mountPath: /srv/spool',
  ])
  t.match(findingsOf({ '/prod/shop/all': service }, { '/prod/shop/all': after }), [
    { severity: 'medium', message: '/srv/out is outside /srv/spool' },
  ])
  t.end()
})

await t.test('another service counts only where it names the changed one', (t) => {
  const moved = (other: Json): readonly Finding[] => {
    const before = { '/prod/api/port': 8080, '/prod/web/settings': other }
    return findingsOf(before, { ...before, '/prod/api/port': 8090 })
  }
  t.match(moved({ backend: 'http://api:8080/v1' }), [
    { severity: 'medium', message: '8080 -> 8090, but /prod/web/settings backend still has 8080' },
  ])
  t.same(moved({ targetPort: 8080, backend: 'http://search:8080' }), [])
  t.match(moved('upstream api {\n server 127.0.0.1:8080;\n}\n'), [{ severity: 'medium' }])
  t.match(moved([{ name: 'api', targetPort: 8080 }]), [{ severity: 'medium' }])
  t.same(moved({ targetPort: 8080, backend: 'http://api' }), [], 'its own port is not meant')
  t.end()
})

await t.test('what an unchanged service notes about the changed one is only a remark', (t) => {
  const valuesOf = (team: string): Values => ({
    '/prod/api/team': team,
    '/prod/portal/services': [{ name: 'api', team: 'shop-core' }],
  })
  t.match(findingsOf(valuesOf('shop-core'), valuesOf('shop-edge')), [{ severity: 'low' }])
  t.end()
})

await t.test('history and other environments decide a doubtful relation, in any language', (t) => {
  const path = '/prod/laden/werte'
  const pair = (quelle: string, ziel: string): Json => ({ quelle, ziel })
  const now = pair('kanal-eins', 'kanal-eins')
  const rated = (others: Values, ...earlier: readonly Json[]): string => {
    const history = earlier.map((before): PastChange => ({
      changeId: '1',
      author: 'bob',
      activatedAt: 0,
      outcome: 'quiet',
      edits: [{ path, before, after: now }],
    }))
    const after = { ...others, [path]: pair('kanal-zwei', 'kanal-eins') }
    return findingsOf({ ...others, [path]: now }, after, history)
      .map(({ severity }) => severity)
      .join()
  }
  t.equal(rated({}), 'low')
  t.equal(rated({}, pair('kanal-alt', 'kanal-alt')), 'medium', 'they moved together')
  t.equal(rated({}, now, now, now, now, now), 'medium', 'it has held long')
  t.equal(rated({}, pair('kanal-alt', 'kanal-eins')), '', 'they have differed without harm')
  t.equal(rated({ '/dev/laden/werte': pair('kanal-test', 'kanal-test') }), 'medium')
  t.equal(rated({ '/dev/laden/werte': pair('kanal-a', 'kanal-b') }), '')
  t.end()
})

await t.test('the name of a secret is shown, so that it can be compared', (t) => {
  const valuesOf = (name: string): Values => ({
    '/prod/a/store': { metadata: { name } },
    '/prod/a/pod': { secretRef: { name: 'cart-db' } },
  })
  t.match(findingsOf(valuesOf('cart-db'), valuesOf('cart-pg')), [{ message: 'still has cart-db' }])
  t.end()
})

await t.test('a list that is a whole value is named by its path', (t) => {
  const valuesOf = (usual: string): Values => ({
    '/prod/a/currencies': ['EUR', 'USD'],
    '/prod/a/usual': usual,
  })
  t.match(findingsOf(valuesOf('EUR'), valuesOf('CHF')), [{ message: '/currencies, unlike' }])
  t.end()
})

await t.test('only the start of a long command is searched for folders', (t) => {
  const severityOf = (start: string): string | undefined => {
    const valuesOf = (hour: number): Values => ({
      '/prod/a/jobs': [hour, 3].map((at) => ({ at: `0 ${at} * * *`, run: `${start} /srv/out` })),
    })
    return findingsOf(valuesOf(2), valuesOf(4))[0]?.severity
  }
  t.same(['send', 'send '.repeat(1000)].map(severityOf), ['medium', 'low'])
  t.end()
})

await t.test('no finding says that a value equals a secret', (t) => {
  const secrets: readonly Values[] = [
    { password: 'open-sesame' },
    { credentials: { db: 'open-sesame' } },
    { url: 'pg://app:open-sesame@db/a' },
    { dsn: 'app:open-sesame@tcp(db)/a' },
    { command: 'login password open-sesame now' },
  ]
  for (const secret of secrets) {
    const valuesOf = (guess: string): Values => ({ '/prod/a/b': secret, '/prod/a/guess': guess })
    t.same(findingsOf(valuesOf('open-sesame'), valuesOf('other-word')), [])
  }
  t.end()
})
