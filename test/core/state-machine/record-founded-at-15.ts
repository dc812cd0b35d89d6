/**
 * Records test/fixtures/logs/founded-at-15.ndjson: a cluster that begins at level 15, and meets the rules of that level
 * which level-15.ndjson leaves out. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-founded-at-15.js
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { limits, type Rule } from '../../../src/core/approval/index.js'
import { jsonMark } from '../../../src/core/approval/sealed-json.js'
import { placeStanza } from '../../../src/core/approval/sealing.js'
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { Scene } from '../../support/state-machine/authority-stories.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import {
  bringFields,
  documentOf,
  documentOfEu,
  euHarness,
  proofOf,
} from '../../support/state-machine/federation.js'
import {
  hour,
  json,
  minute,
  outcome,
  person,
  policy,
  rule,
  type ProposeFields,
} from '../../support/state-machine/harness.js'
import {
  approved,
  promoted,
  stages,
  undoable,
} from '../../support/state-machine/required-rollouts.js'
import { joiningShop } from '../../support/state-machine/scoped-services.js'
import { reported, stood, tally, withDetectors } from '../../support/state-machine/tallies.js'
import { textOfLog } from './record-level-1.js'

type Fields = Omit<ProposeFields, 'by'>

export async function recordFoundedAtFifteen(): Promise<string> {
  const policies = [{ name: 'environments', document: environments(exceptions) }]
  const harness = new AuditHarness({ ...withDetectors(), policies }, 15)
  harness.tick(minute)
  await meetFederation(harness)
  meetExceptions(harness)
  meetRecords(harness)
  meetWaivers(harness)
  meetLargeChanges(harness)
  meetScopes(new Scene(harness, 'scopes'))
  meetHiddenMembers(new Scene(harness, 'members'))
  meetGrants(new Scene(harness, 'grants'))
  meetEmergencies(new Scene(harness, 'emergencies'))
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const exceptions = ['/live/mail/**', '/live/shop/*']

/** Only the target names reporters, so their reports count for the source too. */
function environments(except: readonly string[]): ReturnType<typeof policy> {
  return policy(
    rule('staging', ['/staging/**'], undoable),
    rule('live', ['/live/**'], { ...reported, promote: { ...promoted.promote, except } }),
  )
}

function propose(harness: AuditHarness, fields: Fields, expected: string): void {
  assert.equal(outcome(harness.propose({ by: 'alice', ...fields })), expected)
}

function detachedAt(path: string, value: Json): Fields {
  const { digest, size, bytes } = encodeDetached(value, '11'.repeat(16))
  return { ops: [{ action: 'put', path, detached: { digest, size } }], detached: [bytes] }
}

function meetExceptions(harness: AuditHarness): void {
  approved(harness, { set: { '/staging/shop/db/port': 5 } })
  propose(harness, { set: { '/live/shop/DB_PORT': 1 } }, 'NOT_PROMOTED')
  propose(harness, { set: { '/live/shop/~layout': {} } }, 'NOT_PROMOTED')
  propose(harness, { set: { '/live/mail/DEFAULT/URL': 1 } }, 'OPEN')
  assert.equal(harness.state(approved(harness, { set: { '/live/shop/db': 1 } })), 'ACTIVE')
  const ops = [{ action: 'put', path: '/live/shop/db', value: { port: 1 } }] as const
  propose(harness, { set: { '/live/shop/db': 2 }, rollback: { plan: 'ops', ops } }, 'NOT_PROMOTED')

  const excepting = (globs: readonly string[]): Fields => ({
    set: { '/sys/policies/environments': json(environments(globs)) },
  })
  propose(harness, excepting(['/staging/a']), 'BODY_INVALID')
  const weakenings = [['/live/b', ...exceptions], exceptions].map(
    (globs) => harness.change(approved(harness, excepting(globs))).activation?.weakening,
  )
  assert.deepEqual(weakenings, ['yes', 'no'])
}

function meetRecords(harness: AuditHarness): void {
  const source = approved(harness, { set: { '/staging/a': 1 } })
  harness.tick()
  const say = (node: number, wellMs: number, replicas?: 'unwell'): string =>
    outcome(tally(harness, node, source, stood(harness, source, wellMs, replicas)))
  const changeId = approved(harness, { set: { '/live/a': 1 } })
  harness.tick(2 * hour)
  const withheld = stood(harness, source, hour)
  for (let n = 0; n < limits.recordsPerWindowMax; n++) say(1, n)
  say(2, hour)
  assert.equal(harness.state(changeId), 'APPROVED')
  assert.deepEqual([say(1, hour), say(1, 0, 'unwell')], ['QUOTA_EXCEEDED', 'accepted'])
  assert.equal(outcome(tally(harness, 2, source, withheld)), 'REPLAYED')
  assert.equal(outcome(tally(harness, 2, source, { verdict: 'stood' })), 'BODY_INVALID')
  say(3, hour)
  assert.equal(harness.state(changeId), 'ACTIVE')

  const undone = approved(harness, { set: { '/staging/a': 2 } })
  harness.askRollback('bob', undone)
  for (const noSource of [undone, changeId]) {
    const said = tally(harness, 1, noSource, stood(harness, noSource, hour))
    assert.equal(outcome(said), 'TRANSITION_NOT_ALLOWED')
  }
}

function meetWaivers(harness: AuditHarness): void {
  const changeId = approved(harness, { set: { '/prod/a': 1 }, stages })
  const waive = (by: string, action: 'pause' | 'resume' = 'resume'): string =>
    outcome(harness.steer(action, by, changeId, { withoutReports: 0 }))
  harness.tick()
  assert.equal(waive('bob'), 'TRANSITION_NOT_ALLOWED')
  harness.tick(6 * minute)
  assert.deepEqual([waive('bob'), waive('carol', 'pause')], ['ACTIVE', 'BODY_INVALID'])
  // The pause discards the signature of bob.
  harness.steer('pause', 'alice', changeId)
  harness.steer('resume', 'bob', changeId)
  const reached = ['carol', 'bob'].map((by) => {
    waive(by)
    harness.tick()
    return harness.change(changeId).rollout?.stage
  })
  assert.deepEqual(reached, [0, 1])
}

/** The limits that take megabytes to reach have their digests in large-changes.test.ts. */
function meetLargeChanges(harness: AuditHarness): void {
  const paths = Array.from({ length: limits.opsMax + 1 }, (_, n) => `/prod/l/${n}`)
  const set = Object.fromEntries(paths.map((path) => [path, 1]))
  const changeId = approved(harness, { set, stages })
  harness.tick()
  assert.equal(outcome(harness.askRollback('alice', changeId)), 'ROLLED_BACK')
}

function meetScopes(scene: Scene): void {
  const { harness } = scene
  const scope = [scene.at('shop/**')]
  scene.rules(rule('all', ['**'], { ...undoable, stages }))
  propose(harness, joiningShop(harness, { scope: ['/sys/**'] }), 'BODY_INVALID')
  propose(harness, joiningShop(harness, { scope }, ['propose', 'report']), 'BODY_INVALID')
  propose(harness, joiningShop(harness, {}), 'BODY_INVALID')
  approved(harness, joiningShop(harness, { scope }))
  const unscoped = json(person('shop', { kind: 'service' }))
  propose(harness, { set: { '/sys/people/shop': unscoped } }, 'BODY_INVALID')
  assert.equal(scene.propose({ 'shop/a': 1 }), 'OPEN')
  assert.equal(scene.propose({ 'shop/a': 1, b: 1 }), 'STAGES_REQUIRED')
  scene.rollBack(scene.set({ shop: { b: 1 } }, { stages }))
  assert.equal(scene.propose({ 'shop/a': 1 }), 'STAGES_REQUIRED')
}

/** The narrow rule requires stages, so the refusal shows that a value reaches it. */
function meetHiddenMembers(scene: Scene): void {
  const { harness } = scene
  const narrow = { id: 'narrow', paths: ['**/port', 'list/0'], stages }
  scene.rules(rule('all', ['**'], undoable), narrow)
  const path = scene.at('top/db')
  propose(harness, detachedAt(path, { port: 1 }), 'STAGES_REQUIRED')
  propose(harness, detachedAt(path, { host: 1 }), 'OPEN')
  propose(harness, detachedAt(path, { ciphertext: 'AAAA', keyReference: 'kms/a' }), 'SEAL_MISFIT')
  assert.equal(scene.propose({ list: [1] }), 'STAGES_REQUIRED')
  assert.equal(scene.propose({ 'DEFAULT/a': 1 }), 'STAGES_REQUIRED')

  // Nodes read only the header, and real encryption would give other bytes each time.
  const sealedWith = (mark: string): Fields => {
    const stanza = `-> ${placeStanza} ${path}\n${btoa(mark).replaceAll('=', '')}`
    const file = `age-encryption.org/v1\n${stanza}\n--- ${'A'.repeat(43)}\n${'x'.repeat(40)}`
    return {
      ops: [{ action: 'put', path, sealed: { ciphertext: btoa(file), keyReference: 'kms/a' } }],
    }
  }
  scene.rules(rule('all', ['**'], undoable), { ...narrow, paths: ['*/port'] })
  propose(harness, sealedWith(''), 'OPEN')
  propose(harness, sealedWith(jsonMark), 'STAGES_REQUIRED')
}

function meetGrants(scene: Scene): void {
  const timeless = rule('all', ['**'], { rollback: undoable.rollback })
  const baking = (time: string): Rule => ({ id: 'baked', paths: ['baked/**'], bake: { for: time } })
  scene.rules(timeless, baking('1h'))
  assert.equal(scene.rollBack(scene.set({ a: 1, 'baked/a': 1 })), 'NO_GRANT')
  assert.equal(scene.rollBack(scene.set({ b: 1 }, { stages })), 'ROLLED_BACK')
  const changeId = scene.set({ 'baked/b': 1 })
  scene.rules(timeless, baking('5m'))
  scene.harness.tick(10 * minute)
  assert.equal(scene.rollBack(changeId), 'NO_GRANT')
}

function meetEmergencies(scene: Scene): void {
  const { harness } = scene
  const glass = rule('glass', ['top/**'], {
    kind: 'emergency',
    need: [{ count: 1, group: 'operators' }],
    ttl: '2h',
    ratify: { need: [{ count: 2, group: 'operators' }], within: '5m', else: 'inverse' },
  })
  const all = rule('all', ['**'], { ...undoable, bake: { for: '15m', overlap: 'allow' } })
  scene.rules(all, glass, rule('ports', ['**/port']))
  // The emergency rule covers the whole folder, and so each spelling in it.
  assert.equal(scene.propose({ 'top/db.port': 1 }, emergency({})), 'OPEN')

  // This lapse writes nothing, and still holds the rest of the rollout.
  const changeId = scene.set({ 'top/a': 2, 'top/b': 2 }, { stages })
  scene.emergency({ 'top/a': null })
  harness.tick(6 * minute)
  harness.steer('resume', 'alice', changeId)
  harness.tick()
  assert.equal(scene.value('top/b'), null)

  // Reviews end in the order of the ids, so here the later emergency lapses first.
  const lowerId = harness.newChangeId()
  scene.emergency({ 'top/c': 8 })
  harness.carry({ ...emergency(scene.under({ 'top/c': 9 })), changeId: lowerId }, ['bob'])
  harness.tick()
  harness.tick(6 * minute)
  assert.equal(scene.value('top/c'), 8)
  harness.tick()
  assert.equal(scene.value('top/c'), null)
}

/** A change still comes after updates of the document, unless one of them has stopped following its prefix. */
async function meetFederation(harness: AuditHarness): Promise<void> {
  const eu = euHarness()
  const proof = await proofOf(eu, eu.activated({ '/prod/followed': 1 }))
  for (const [between, expected] of [
    [documentOf(eu, { carry: [{ from: '/prod/b/', to: '/prod/b/' }] }), 'ORIGIN_STALE'],
    [null, 'ORIGIN_STALE'],
    [documentOf(eu, { since: 500 }), 'OPEN'],
  ] as const) {
    for (const document of [documentOf(eu), between, documentOf(eu, { since: 1000 })])
      approved(harness, { set: { [documentOfEu]: document && json(document) } })
    propose(harness, bringFields({ eu, us: harness }, proof, { by: 'alice' }), expected)
  }
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/founded-at-15.ndjson', await recordFoundedAtFifteen())
