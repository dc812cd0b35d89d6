/** What people are told of a verdict, and whether the nodes could roll back at all. */
import t from 'tap'
import type { RolloutVerdict, VerdictKind } from '../../../../src/domain/rollouts/index.js'
import { decideNextSteps } from '../../../../src/domain/rollouts/verdict/decide.js'
import { noReplicas, type Fleet } from '../../../../src/server/api/replicas/index.js'
import {
  ofMissingRecovery,
  ofUnwellReplicas,
} from '../../../../src/server/node/notifications/events/replicas.js'
import { plainText } from '../../../../src/server/node/notifications/phrase.js'
import {
  notificationSources,
  publicAdoption,
} from '../../../../src/server/start/notification-sources.js'
import { listed, problem, replica } from '../../../domain/rollouts/fleet.js'
import { authorityHarness, Scene } from '../../../support/state-machine/authority-stories.js'
import { hour, minute, rule } from '../../../support/state-machine/harness.js'
import { reported } from '../../../support/state-machine/tallies.js'

const watched = { ...reported, bake: { ...reported.bake, overlap: 'allow' } } as const

/** A replica fails after two changes. The verdict is on the second, and names the first. */
function failing(fields: Parameters<typeof rule>[2] = watched) {
  const scene = new Scene(authorityHarness(15), 'shop')
  const { harness } = scene
  const { reads } = harness.machine
  scene.rules(rule('all', ['**'], fields))
  scene.set({ a: 0, b: 0 })
  const suspect = scene.set({ a: 1 })
  const changeId = scene.set({ b: 1 })
  harness.tick()
  const units = [
    replica('u', {
      reads: ['/shop/'],
      revision: harness.index,
      ...problem('failing', harness.index),
    }),
  ]
  async function scanOf(kind: VerdictKind, afterMs = 0) {
    const none = { healthy: 0, failing: 0, silent: 0 }
    const obstacle = reads.rollbackObstacle(changeId, harness.now)
    const verdict: RolloutVerdict = {
      rows: [
        { service: 'shop', kind, with: { ...none, failing: 1 }, without: none, canCompare: true },
      ],
      steps: decideNextSteps([kind]),
      suspects: [suspect],
      isOfRollback: kind === 'unhelped',
      ...(obstacle && { obstacle }),
    }
    const fleet: Fleet = {
      ...noReplicas,
      units: () => listed(units),
      findings: () => ({
        verdictOn: () => verdict,
        requestAlarms: () => new Map(),
        requestsOn: () => [],
        requestsPerSecond: () => undefined,
        holdOn: () => undefined,
        passesAt: () => undefined,
        orderFor: () => ({ state: 'free', askAgainMs: 0 }),
      }),
    }
    const adoptions = new Map([[changeId, await publicAdoption(reads, fleet, changeId)]])
    return {
      reads,
      adoptions,
      sources: notificationSources,
      nowMs: harness.now + afterMs,
      isNew: () => true,
    }
  }
  const told = async (): Promise<string | undefined> =>
    (await scanOf('untested')).adoptions.get(changeId)?.nextSteps?.join(' ')
  return { scene, suspect, changeId, units, scanOf, told }
}

const byPeople = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
const obstacles: readonly (readonly [RegExp, (scene: Scene) => unknown])[] = [
  [/one failing replica tries.*To undo the change: countersign rollback \w+$/, () => undefined],
  [/will not roll it back.*A freeze stops its rollback/, (scene) => scene.freeze('**', 'rollback')],
  [/will not roll it back.*has expired.*--propose$/, (scene) => scene.harness.tick(24 * hour)],
  [/will not roll it back.*no longer fits.*--propose$/, (scene) => scene.set({ b: 2 })],
  [
    /needs more than the detectors/,
    (scene) => scene.rules(rule('all', ['**'], { ...watched, rollback: byPeople })),
  ],
]
for (const [words, arrange] of obstacles) {
  const { scene, told } = failing()
  arrange(scene)
  t.match(await told(), words, words.source)
}

await t.test('it names the rule that lacks reports', async (t) => {
  const { told } = failing({ ...watched, bake: { for: '15m', overlap: 'allow' } })
  t.match(await told(), /`bake\.reports` was not set in its rule \S+\/all\. To add that/)
})

await t.test('another suspect is named, unless it is restricted', async (t) => {
  const { scene, suspect, told } = failing()
  t.match(await told(), `could be the cause: ${suspect.slice(0, 8)}.`)
  scene.readers('a', 'alice')
  t.match(await told(), 'could be the cause: a restricted one.')
})

await t.test(
  'a notification follows a minute after a rollback, unless no replica is unwell',
  async (t) => {
    const { scene, changeId, units, scanOf } = failing()
    scene.harness.askRollback('bob', changeId)
    async function sentences(afterMs: number): Promise<readonly string[]> {
      const scan = await scanOf('unhelped', afterMs)
      const notices = scan.reads
        .incidents({ limit: 9 })
        .flatMap((one) => ofMissingRecovery(scan, one))
      return notices.map(({ sentence }) => plainText(sentence))
    }
    t.same(await sentences(0), [])
    t.match(await sentences(minute), [/1 of 1 replicas have not recovered.*could be the cause/])
    units.pop()
    t.same(await sentences(minute), [])
  },
)

await t.test('a comparison that leads to no rollback has a notification of its own', async (t) => {
  const { scene, changeId, scanOf } = failing()
  const incident = {
    changeId,
    title: '',
    state: 'unblamed',
    since: scene.harness.now,
    failing: 1,
    silent: 0,
  }
  const noticeOf = async (verdict: VerdictKind) =>
    ofUnwellReplicas(await scanOf(verdict), { ...incident, verdict })[0]!
  const cleared = await noticeOf('cleared')
  t.not(cleared.id, (await noticeOf('comparing')).id)
  t.match(plainText(cleared.sentence), 'tried the earlier values, and that did not help')
  t.match(plainText((await noticeOf('forward')).sentence), 'has not reached 1 failing replica yet')
})

t.same(decideNextSteps(['harmful', 'unrelated']), ['rollback'])
t.same(
  decideNextSteps(['harmful', 'forward']),
  ['inspect', 'rollback', 'forward'],
  'services disagree',
)
