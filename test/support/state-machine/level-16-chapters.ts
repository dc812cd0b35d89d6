/** The chapters of one history that uses all of level 16. Each has its own prefix, and begins with `a` and `b` at 1. */
import { deepStrictEqual } from 'node:assert/strict'
import { abortOnlyPlan } from '../../../src/core/approval/index.js'
import { schemaAt } from './file-stories.js'
import { asserting } from './gate-stories.js'
import { group, hour, json, minute, outcome, policy, rule, second } from './harness.js'
import { digest, following, promote } from './linked-deployments.js'
import { MoveScene } from './move-stories.js'
import type { ReceiptHarness } from './receipt-harness.js'
import { replacing } from './replacements.js'
import { approved, stages, undoing } from './required-rollouts.js'
import { asPipeline, usualRule } from './routine-scene.js'
import { reported, selecting, stood, tally } from './tallies.js'
import type { TrialScene } from './trial-stories.js'
import { trialWaitingStories } from './trial-waiting-stories.js'

const three = [{ count: 3, group: 'operators' }]

function restrictReading(scene: TrialScene): void {
  const { harness, name } = scene
  const members = (...ids: string[]) => ({
    set: { [`/sys/groups/${name}`]: json(group(name, ids)) },
  })
  const hidden = scene.set({ 'vault/pin': 1 })
  approved(harness, members('alice', 'bob', 'carol'))
  scene.document(
    'readers',
    { paths: [scene.at('vault/**')], people: [], groups: [name] },
    { kind: 'policy' },
  )
  scene.propose({ a: 2, 'vault/pin': 2 })
  harness.propose({ ...undoing(harness, hidden, scene.under({ 'vault/pin': null })), by: 'dave' })
  const privacy = policy({ id: 'privacy', paths: [`/sys/readers/${name}`], need: three })
  approved(harness, { set: { '/sys/policies/privacy': json(privacy) } })
  deepStrictEqual(harness.state(approved(harness, members('alice', 'bob', 'carol', 'dev'))), 'OPEN')
}

function editFile(scene: TrialScene): void {
  scene.rules(usualRule(), { id: 'pin', paths: ['db/pin'], need: three })
  deepStrictEqual(scene.harness.state(scene.set({ 'db/~sealed/pin': 1 })), 'OPEN')
  for (const land of ['no', 'se']) scene.set({ 'geo/land': land })
  scene.propose({ '~layout': { bare: ['/geo/land'] } })
  scene.set({ 'shop/port': 443 })
  approved(scene.harness, { set: schemaAt(scene.at('shop')) })
  scene.propose({ 'shop/workers': 17 })
}

function letEmergencyLapse(scene: TrialScene): void {
  scene.emergency({ a: 2, b: 2 })
  scene.set({ b: 3 })
  deepStrictEqual(scene.after(10 * minute), [1, 3])
}

function rollBackInOrder(scene: TrialScene): void {
  const first = scene.set({ a: 2 })
  const dependent = scene.set({ b: 2 }, { dependsOn: [first] })
  scene.rollBack(first)
  deepStrictEqual(scene.value('a'), 2)
  scene.rollBack(dependent)
  scene.rollBack(first, 'bob')
}

function replaceRollout(scene: TrialScene): void {
  const { harness } = scene
  const first = scene.set({ a: 2 }, { stages })
  const next = approved(harness, { ...replacing(harness, first, { [scene.at('a')]: 3 }), stages })
  harness.tick(second)
  deepStrictEqual([harness.state(first), harness.state(next)], ['ROLLED_BACK', 'ACTIVE'])
  harness.tick(second)
  const schedule = { notBefore: harness.now + 5 * minute }
  approved(harness, { ...undoing(harness, next, scene.under({ a: 1 })), schedule })
  deepStrictEqual(scene.after(5 * minute), [1, 1])
}

function recoverFromIncident(scene: TrialScene): void {
  const { harness } = scene
  scene.rules(usualRule(reported))
  harness.tick(3 * hour)
  const changeId = scene.set({ a: 2 })
  scene.rollBack(changeId)
  const ending = { by: 'rollback', changeId, failedWith: 'change' }
  for (const node of [1, 2])
    tally(harness, node, changeId, { verdict: 'recovered', harmedAt: harness.now, ending })
}

function rotateAndGoBack(scene: TrialScene): void {
  const { harness } = scene
  scene.rules(usualRule({ ...reported, stages }))
  harness.tick(3 * hour)
  const rotation = scene.set({ a: 2 }, { stages, rollback: abortOnlyPlan })
  for (const fields of [selecting(['shop-1']), { cured: true }])
    for (const node of [1, 2]) tally(harness, node, rotation, fields)
  for (const ms of [second, hour]) harness.tick(ms)
  deepStrictEqual(scene.standing(scene.undo(rotation, { a: 1 })), 'ACTIVE')
}

function promoteDeployment(scene: TrialScene): void {
  const { harness } = scene
  scene.document('policies', json(policy(rule('deployments', ['/deployments/**'], { promote }))))
  deepStrictEqual(
    outcome(harness.propose({ by: 'alice', set: digest('prod', '1') })),
    'NOT_PROMOTED',
  )
  const staged = approved(harness, { set: digest('staging', '1') })
  const linked = approved(harness, following(staged, digest('prod', '1')))
  for (const ms of [second, 2 * hour]) harness.tick(ms)
  deepStrictEqual(harness.state(linked), 'ACTIVE')
}

function holdLinkedChange(scene: TrialScene): void {
  const { harness } = scene
  scene.rules(usualRule(reported))
  harness.tick(3 * hour)
  const first = scene.set({ 'staging/a': 1 })
  const next = approved(harness, following(first, { [scene.at('live/a')]: 1 }))
  harness.tick(second)
  for (const node of [1, 2, 3]) tally(harness, node, first, stood(harness, first, 0, 'unwell'))
  harness.tick(hour)
  deepStrictEqual(harness.state(next), 'APPROVED')
  for (const node of [1, 2]) tally(harness, node, first, stood(harness, first, hour))
  deepStrictEqual(harness.state(next), 'ACTIVE')
}

function assertRestoredEmergency(scene: TrialScene): void {
  scene.emergency({ a: 2 })
  scene.undo(scene.emergency({ a: 3 }), { a: 2 })
  const dependent = scene.set({ b: 2 }, asserting(scene, 'a'))
  deepStrictEqual([scene.value('a'), scene.standing(dependent)], [2, 'DEP_NOT_READY'])
}

function markOtherSpelling(scene: TrialScene): void {
  const { harness } = scene
  scene.set({ 'db/port': 1, 'mail/port': 1, 'mail/~layout': { float: ['/port'] } })
  scene.rules(usualRule(), { id: 'ports', paths: ['db.port', 'mail.port'], need: three })
  harness.tick(3 * hour)
  deepStrictEqual(harness.state(scene.set({ 'db/~layout': { float: ['/port'] } })), 'OPEN')
  deepStrictEqual(harness.state(scene.set({ 'mail/~layout': null })), 'OPEN')
  deepStrictEqual(
    harness.state(scene.set({ 'db/~layout': { float: ['/replica/port'] } })),
    'ACTIVE',
  )
}

function exceptMemberOfMapping(scene: TrialScene): void {
  scene.set({ 'live/db': { port: 1, replica: { host: 'b' } } })
  const from = scene.at('test/')
  const to = scene.at('live/')
  const except = [scene.at('live/db.*')]
  scene.rules(usualRule(), {
    id: 'live',
    paths: ['live/**'],
    promote: { from, to, stood: '1m', except },
  })
  deepStrictEqual(scene.propose({ 'live/db.port': 2 }), 'NOT_PROMOTED')
  deepStrictEqual(scene.standing(scene.set({ 'live/db.host': 'a' })), 'ACTIVE')
}

function hideOuterMark(scene: TrialScene): void {
  scene.set({ 'app/db/port': 1, 'app/~layout': { float: ['/db/port'] } })
  scene.rules(usualRule(), { id: 'ports', paths: ['app/db.port'], need: three })
  scene.harness.tick(3 * hour)
  deepStrictEqual(scene.propose({ 'app/db/~layout': {} }), 'BODY_INVALID')
}

function giveFirstValues(scene: TrialScene): void {
  scene.withServices().rules(usualRule({ stages }))
  deepStrictEqual(scene.propose({ 'shop/port': 1 }), 'STAGES_REQUIRED')
}

function doRoutineWork(scene: TrialScene): void {
  scene.propose({ a: 2 }, { ...asPipeline, sponsor: 'carol' })
  scene.allow()
  deepStrictEqual(scene.use({ a: 5 }, { lasts: '1h' }), 'ACTIVE')
  deepStrictEqual(scene.after(hour), [1, 1])
}

function renameService({ name }: TrialScene, harness: ReceiptHarness): void {
  const scene = new MoveScene(harness, `${name}-move`).withShop()
  const added = scene.successor('store')
  scene.copy(added, { 'store/a': 1, 'store/c': 1 })
  deepStrictEqual([scene.approve(added), scene.approve(scene.last)], ['ACTIVE', 'ACTIVE'])
  const removed = scene.service('shop', { status: 'removed' })
  scene.part(removed, { 'shop/a': null, 'shop/c': null, 'shop/key': null })
  deepStrictEqual([scene.approve(removed), scene.approve(scene.last)], ['ACTIVE', 'ACTIVE'])
}

export const chapters: readonly ((scene: TrialScene, harness: ReceiptHarness) => void)[] = [
  restrictReading,
  editFile,
  letEmergencyLapse,
  rollBackInOrder,
  replaceRollout,
  recoverFromIncident,
  rotateAndGoBack,
  promoteDeployment,
  giveFirstValues,
  doRoutineWork,
  renameService,
  ...trialWaitingStories.map(([, expected, play]) => (scene: TrialScene) => {
    deepStrictEqual(play(scene.withServices()), expected)
  }),
  holdLinkedChange,
  assertRestoredEmergency,
  markOtherSpelling,
  hideOuterMark,
  exceptMemberOfMapping,
]
