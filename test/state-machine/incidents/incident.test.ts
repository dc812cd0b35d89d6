/** The record of an incident: told from the state alone, the same after a restart. */
import t from 'tap'
import { restoreMachine } from '../../../src/state-machine/index.js'
import { badChange as bad, quorum, watchedWorld as worldOf } from '../../support/state-machine/watched-changes.js'
import { minute, second } from '../../support/state-machine/harness.js'

await t.test('detectors take a change back: when it began, was noticed and was over', (t) => {
  const world = worldOf()
  const changeId = bad(world)
  t.same(world.machine.reads.incidents({ limit: 10 }), [], 'a change that nobody blames')
  t.equal(world.machine.reads.incident(changeId), undefined)
  const began = world.machine.logTime + 10 * second
  world.tick(30 * second)
  world.detect('detector-1', changeId, { from: began })
  t.match(world.machine.reads.incident(changeId), {
    ...{ state: 'open', trigger: 'errors', timeToDetectMs: 20 * second, obstacle: '' },
    timeline: [
      { what: 'activated', by: quorum },
      { what: 'blamed', by: ['detector-1'] },
    ],
  })
  world.tick(5 * second)
  world.detect('detector-2', changeId, { from: began + second })
  const incident = world.machine.reads.incident(changeId)
  t.match(incident, { state: 'rolled-back', firstBadAt: began, omitted: 0 })
  if (incident === undefined) return
  t.equal(incident.timeToRestoreMs, 25 * second)
  t.same(
    incident.timeline.map(({ what, by }) => `${what} ${by.join()}`),
    [
      'activated bob,carol',
      'blamed detector-1',
      'blamed detector-2',
      'rolled-back detector-1,detector-2',
    ],
  )
  t.same(
    incident.detections.map(({ node, detached }) => [node, detached.length]),
    [
      ['node-1', 1],
      ['node-2', 1],
    ],
  )
  const { activated = -1, takenBack = -1 } = incident.leaves ?? {}
  t.same(
    [activated, takenBack].map((leaf) => world.fields[leaf]?.type),
    ['activated', 'rolled_back'],
  )
  t.end()
})

await t.test('people take one back, by its own approvals or by another change', (t) => {
  const world = worldOf()
  const changeId = bad(world)
  world.askBack('dave', changeId)
  t.match(world.machine.reads.incident(changeId), {
    state: 'rolled-back',
    timeline: [{ what: 'activated' }, { what: 'asked', by: ['dave'] }, { what: 'rolled-back' }],
  })
  const { trigger, timeToRestoreMs } = world.machine.reads.incident(changeId) ?? {}
  t.same({ trigger, timeToRestoreMs }, { trigger: undefined, timeToRestoreMs: 0 })
  const other = bad(world)
  const target = { changeId: other, contentDigest: world.change(other).contentDigest }
  world.tick(16 * minute)
  const back = world.propose({ by: 'alice', kind: 'rollback', target, set: { '/prod/a': 1 } })
  world.tick(minute)
  for (const by of quorum) world.approve(by, back.changeId)
  t.match(world.machine.reads.incident(other), {
    ...{ state: 'rolled-back', timeToRestoreMs: minute },
    timeline: [
      { what: 'activated' },
      { what: 'asked', by: ['alice'], through: back.changeId },
      { what: 'rolled-back', by: quorum, through: back.changeId },
    ],
  })
  t.end()
})

await t.test('what nobody acted on was watched, what could not go back is frozen', (t) => {
  const world = worldOf()
  const first = bad(world)
  for (const by of ['detector-1', 'detector-2']) world.detect(by, first, { action: 'freeze' })
  t.match(world.machine.reads.incident(first), {
    ...{ state: 'frozen', obstacle: '', inTheWay: [] },
    timeline: { 3: { what: 'frozen', by: ['detector-1', 'detector-2'] } },
  })
  world.tick(31 * minute)
  const later = bad(world, 3)
  world.detect('detector-1', later)
  const incident = world.machine.reads.incident(first)
  t.match(incident, { state: 'frozen', obstacle: /time is over/, inTheWay: [later] })
  t.equal(incident?.endedAt, undefined, 'somebody has to look')
  const end = world.machine.logTime + 15 * minute
  world.tick(16 * minute)
  t.match(world.machine.reads.incident(later), { state: 'watched', endedAt: end })
  t.end()
})

await t.test('the list has the newest first, page by page, also after a restart', (t) => {
  const world = worldOf()
  const ids = [2, 3, 4].map((value) => {
    const changeId = bad(world, value)
    world.detect('detector-1', changeId)
    if (value < 4) world.tick(16 * minute)
    return changeId
  })
  // Noticed later again: it stays where it began.
  world.tick(2 * minute)
  world.detect('detector-1', ids[2] ?? '')
  const restarted = restoreMachine(world.genesis, world.clusterId, world.records)
  for (const { reads } of [world.machine, restarted]) {
    const page = reads.incidents({ limit: 2 })
    t.same(
      page.map(({ changeId }) => changeId),
      [ids[2], ids[1]],
    )
    const rest = reads.incidents({ limit: 2, before: page[1]?.beganIndex ?? 0 })
    t.same(
      rest.map(({ changeId }) => changeId),
      [ids[0]],
    )
  }
  t.end()
})
