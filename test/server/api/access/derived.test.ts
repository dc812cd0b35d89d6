/** What is derived from a restricted value is restricted: layouts, refusals, the input of reports, and evidence. */
import fc from 'fast-check'
import t from 'tap'
import { globMatches } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import { EdgeView } from '../../../../src/daemons/edge/view.js'
import { treeOf, writeSettings } from '../../../../src/domain/formats/index.js'
import { filteredIncident } from '../../../../src/server/api/access/filtered-views.js'
import { publicReads } from '../../../../src/server/api/access/index.js'
import { encodeDetached, type Json } from '../../../../src/core/signing/index.js'
import { casesOf } from '../../../support/property-seed.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'
import { badChange, watchedHarness } from '../../../support/state-machine/watched-changes.js'

const quorum = ['bob', 'carol']
const layoutPath = '/prod/app/~layout'
const readersOf = (...paths: readonly string[]): Json => ({ paths, people: quorum, groups: [] })

function restricted(set: Readonly<Record<string, Json>>, glob: string) {
  const harness = new StateMachineHarness({ genesis: { featureLevel: 15 } })
  harness.carry({ by: 'alice', set }, quorum)
  harness.carry(
    { by: 'alice', kind: 'policy', set: { '/sys/readers/app': readersOf(glob) } },
    quorum,
  )
  const { reads } = harness.machine
  return { harness, reads, seen: publicReads(reads) }
}

await t.test('the open part of a layout gives the same file, and has no other name', async (t) => {
  const names = ['x', 'y', 'z']
  const places = names.flatMap((a) => names.map((b) => `/${a}/${a}${b}`))
  const globs = ['/*', '/x/**', '/*/*y', '/**/*z', '/y/*', '/z/zx', '/~layout', '', '/**']
  const shuffled = fc.shuffledSubarray(places, { minLength: 1 })
  const property = fc.property(
    shuffled,
    fc.subarray(globs, { minLength: 1, maxLength: 3 }),
    (used, some) => {
      const order: Record<string, string[]> = {}
      for (const [, a = '', b = ''] of used.map((place) => place.split('/'))) {
        order[''] = [...new Set([...(order[''] ?? []), a])]
        order[`/${a}`] = [...(order[`/${a}`] ?? []), b]
      }
      const layout = { order, float: used }
      const values = used.map((place) => [`/prod/app${place}`, 1] as const)
      const closed = some.map((glob) => `/prod/app${glob}`)
      const filter = new EdgeView([
        ...values,
        ['/sys/readers/app', readersOf(...closed)],
      ]).filterFor(null)
      const open = values.filter(([path]) => !closed.some((glob) => globMatches(glob, path)))
      const given = filter.sees(layoutPath) ? (filter.value(layoutPath, layout) ?? null) : null
      const fileWith = (one: Json): string =>
        writeSettings(treeOf('/prod/app/', [...open, [layoutPath, one]]), 'yaml')
      const known = open.flatMap(([path]) => path.split('/'))
      const told = JSON.stringify(given).match(/\b[xyz]+\b/g) ?? []
      const isWhole = open.length === values.length
      return (
        fileWith(given) === fileWith(layout) &&
        told.every((name) => known.includes(name)) &&
        (given === layout) === isWhole
      )
    },
  )
  t.doesNotThrow(() => fc.assert(property, { numRuns: casesOf(500) }))
})

await t.test('a folder of restricted values stays hidden after they are deleted', async (t) => {
  const layout = { order: { '': ['zeta', 'acme'] }, bare: ['/zeta/rate/=1.10', '/acme/rate/=2.10'] }
  const values = {
    '/prod/app/zeta/rate': '1.10',
    '/prod/app/acme/rate': '2.10',
    '/prod/app/acme/city': 'Bern',
  }
  const { harness, seen } = restricted({ ...values, [layoutPath]: layout }, '/prod/app/*/rate')
  const content = { kind: 'value', value: { order: { '': ['acme'] } } }
  t.strictSame(seen.get(layoutPath)?.content, content)
  const { changeId } = harness.propose({ by: 'alice', set: { [layoutPath]: null } })
  t.throws(() => seen.change(changeId), { code: 'TOKEN_NEEDED' }, 'its diff has the whole layout')
  t.equal(atOnce(harness.machine.reads.subject(changeId)), undefined, 'and so would its report')
  harness.carry({ by: 'alice', set: { '/prod/app/zeta/rate': null } }, quorum)
  t.strictSame(seen.history(layoutPath, { limit: 1 })[0]?.content, content)
})

await t.test('the layout of a restricted whole file is restricted', async (t) => {
  const set = { '/prod/app': { b: 1, a: 2 }, [layoutPath]: { order: { '': ['b', 'a'] } } }
  t.same(restricted(set, '/prod/app').seen.list('/prod/', { limit: 9 }), [])
})

await t.test('a layout that names nothing restricted stays open, with its change', async (t) => {
  const { harness, seen, reads } = restricted(
    { '/prod/app/db/password': 1, '/prod/app/db/host': 2 },
    '/prod/**/password',
  )
  const set = { '/prod/app/a': 1, [layoutPath]: { order: { '': ['db', 'a'] } } }
  const { changeId } = harness.carry({ by: 'alice', set }, quorum)
  t.equal(seen.change(changeId)?.state, 'ACTIVE')
  t.strictSame(seen.get(layoutPath), reads.get(layoutPath))
})

await t.test('a schema tells only a reader which value fails it', async (t) => {
  const { harness, reads, seen } = restricted({ '/prod/app/zeta': 40 }, '/prod/app/**')
  const set = { '/sys/schemas/probe': { paths: ['/prod/**'], schema: { maximum: 20 } } }
  for (const by of ['alice', 'bob']) {
    const { command, result } = harness.propose({ by, kind: 'schema', set })
    const told = result?.kind === 'refused' ? reads.explained(command, result.refusal) : null
    t.equal(told?.code, by === 'bob' ? 'SCHEMA_INVALID' : 'NOT_A_READER')
    t.equal(JSON.stringify(told).includes('zeta'), by === 'bob')
    t.throws(() => seen.preview(command), { code: 'TOKEN_NEEDED' })
  }
})

await t.test('a report gets no restricted number, past value or title', async (t) => {
  const { harness, reads } = restricted(
    { '/prod/app/servers': 2, '/prod/closed/micros': 471_147 },
    '/prod/closed/**',
  )
  const capacity = { servers: '/prod/app/servers', microsPerRequest: '/prod/closed/micros' }
  const service = { name: 'app', reads: ['/prod/app/**'], calls: [], capacity }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/app': service } }, quorum)
  harness.propose({
    by: 'bob',
    title: 'Zeta',
    set: { '/prod/app/servers': 3, '/prod/closed/a': 1 },
  })
  const subject = atOnce(
    reads.proposedSubject(harness.proposeCommand({ by: 'alice', set: { '/prod/app/servers': 1 } })),
  )
  t.match(subject, { open: [{ title: '(restricted)' }], limits: ['restricted'] })
  t.ok(subject?.configuration.valueAt('/sys/services/app'))
  t.notMatch(JSON.stringify([subject, ...(subject?.configuration.under('/') ?? [])]), /Zeta|471147/)
})

await t.test('evidence with a restricted title or reason is left out', async (t) => {
  const watched = watchedHarness()
  const blamed = badChange(watched, 2)
  watched.detect('detector-1', blamed)
  const incident = watched.machine.reads.incident(blamed)
  const { reads } = restricted({ '/prod/closed/a': 1 }, '/prod/closed/**')
  const changeId = reads.get('/prod/closed/a')?.changeId ?? ''
  const stragglers = [{ why: 'a is 1' }]
  for (const [evidence, parts] of [
    [{ ranking: [{ changeId }] }, 0],
    [{ stragglers, reads: ['/prod/'] }, 0],
    [{ stragglers }, 0],
    [{ stragglers, reads: ['/prod/web/'] }, 1],
  ] as const) {
    const detached = [encodeDetached(evidence, '0'.repeat(32)).bytes]
    const detections = incident?.detections.map((one) => ({ ...one, detached })) ?? []
    const seen =
      incident && filteredIncident({ ...incident, detections }, reads.filterFor(null), reads)
    t.equal(seen?.detections[0]?.detached.length, parts)
  }
})

await t.test('an open value opens only the names that it has', async (t) => {
  const set = {
    '/prod/app/db': { port: 1, host: 2 },
    [layoutPath]: { order: { '/db': ['port', 'merger', 'host'] } },
  }
  const value = { order: { '/db': ['port', 'host'] } }
  const { seen } = restricted(set, '/prod/app/db/*')
  t.strictSame(seen.get(layoutPath)?.content, { kind: 'value', value })
})

await t.test(
  'an edge serves a layout from level 14 whole, and cuts one from level 15',
  async (t) => {
    const level = '/sys/cluster/featureLevel'
    const view = new EdgeView([
      [level, 14],
      ['/sys/readers/app', readersOf('/prod/app/x/**')],
    ])
    const early = { order: { '': ['y', 'x'] } }
    const late = { order: { '': ['z', 'x'] } }
    const writes: readonly (readonly [string, Json])[] = [
      [layoutPath, early],
      [level, 15],
      [layoutPath, late],
      [level, 16],
    ]
    for (const [at, [path, value]] of writes.entries()) {
      const revision = at + 2
      const content = { kind: 'value', value } as const
      const written = [
        { path, content, modRevision: revision, previousModRevision: 0, createRevision: 0 },
      ]
      view.apply({ revision, at, changeId: String(at), written })
    }
    const filter = view.filterFor(null)
    t.equal(filter.value(layoutPath, early), early)
    t.strictSame(filter.value(layoutPath, late), { order: { '': ['z'] } })
  },
)
