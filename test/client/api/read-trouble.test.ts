/** What the person on call is told, compared with what a real state machine then accepts. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { atOnce } from '../../../src/base/steps.js'
import { readTrouble, type TroubleSource } from '../../../src/client/changes/index.js'
import { describeReaders } from '../../../src/domain/cluster-health/reader-verdict.js'
import { plainText } from '../../../src/domain/wording/index.js'
import type { OngoingIncident } from '../../../src/domain/queries/index.js'
import { adoption, straggler } from '../../support/adoptions.js'
import { FleetScene } from '../../support/fleet-scene.js'
import { day, hour, outcome } from '../../support/state-machine/harness.js'
import { twoStages, usualRule } from '../../support/state-machine/routine-scene.js'
import { troubleSourceOf } from '../../support/trouble-source.js'

const flag = 'shop/flag'

/** The developers may switch the flag, and the operators may roll back. */
function shop(): FleetScene {
  const scene = new FleetScene()
  scene.describe('shop', '/prod/shop/**')
  scene.set({ [flag]: true, 'shop/pool': 1 })
  scene.allow({ choices: [[{ path: scene.at(flag), values: [false, true] }]] })
  return scene
}

function sourceOf(scene: FleetScene): TroubleSource {
  return troubleSourceOf(scene.harness, {
    service: async (name) => scene.service(name),
    adoption: async () => adoption(1),
  })
}

async function ask(
  scene: FleetScene,
  person?: string,
  source: Partial<TroubleSource> = {},
  incidents: readonly OngoingIncident[] = [],
) {
  const { index: revision, now } = scene.harness
  scene.units = []
  scene.start('shop-1', { problem: { kind: 'failing', revision, since: now, why: 'no\u001b[2J' } })
  const [trouble] = await readTrouble(
    { ...sourceOf(scene), ...source },
    {
      clusterId: scene.reads.status().clusterId,
      services: scene.list(),
      incidents,
      approvals: atOnce(scene.reads.standingApprovals(now)),
      person,
      hasLeader: true,
      nowMs: now,
    },
  )
  const { symptoms, sections } = trouble!
  const steps = sections.flatMap((section) => (section.kind === 'first' ? [] : section.steps))
  return {
    steps,
    alone: steps.filter(({ isAlone }) => isAlone).map(({ kind }) => kind),
    withOthers: steps.filter(({ isAlone }) => !isAlone).map(({ kind }) => kind),
    text: [...symptoms, ...sections.flatMap(({ lines }) => lines)].map(plainText).join('\n'),
  }
}

const twoOperators = usualRule({
  rollback: { plan: 'inverse', by: [{ count: 2, group: 'operators' }] },
})

const situations: Readonly<Record<string, (scene: FleetScene, changeId: string) => unknown>> = {
  'in a rollout': () => undefined,
  'in a pause': (scene, id) => scene.harness.steer('pause', 'alice', id),
  'after the bake time': (scene) => [scene.after(2 * hour), scene.after(4 * hour)],
  'after a month': (scene) => [scene.after(2 * hour), scene.after(31 * day)],
  'in a freeze': (scene) => scene.freeze('**', 'ordinary'),
  'with the switch suspended': (scene) => scene.harness.reject('bob', scene.last),
  'outside the window': (scene) =>
    scene.rules(usualRule({ windows: [{ days: ['tue'], from: '1h', to: '2h' }] })),
  'if a rollback takes two': (scene) => scene.rules(twoOperators),
  'as the second of two': (scene, id) => {
    scene.rules(twoOperators)
    scene.harness.askRollback('bob', id)
  },
}

for (const [name, arrange] of Object.entries(situations)) {
  await t.test(`${name}, a person is offered exactly what they can do alone`, async (t) => {
    for (const by of ['dave', 'dev']) {
      const scene = shop()
      const { harness } = scene
      const id = scene.set({ 'shop/pool': 2 }, { stages: twoStages })
      arrange(scene, id)
      const { alone } = await ask(scene, by)
      const isPaused = (): boolean => harness.change(id).rollout?.state === 'paused'
      const wasPaused = isPaused()
      harness.steer('pause', by, id)
      const worked = {
        pause: !wasPaused && isPaused(),
        rollback: outcome(harness.askRollback(by, id)) === 'ROLLED_BACK',
        switch: scene.use({ [flag]: false }, { by }) === 'ACTIVE',
      }
      const expected = Object.entries(worked).flatMap(([kind, hasWorked]) =>
        hasWorked ? kind : [],
      )
      t.same(alone.toSorted(), expected, by)
    }
  })
}

await t.test('only those who may propose are offered a proposal', async (t) => {
  const scene = shop()
  scene.set({ 'shop/pool': 2 })
  scene.after(4 * hour)
  t.same((await ask(scene, 'dave')).withOthers, ['propose-rollback', 'emergency'])
  for (const person of ['dev', 'nobody']) t.same((await ask(scene, person)).withOthers, [])
})

await t.test('a temporary use is ended, which keeps its switch in force', async (t) => {
  const scene = shop()
  scene.use({ [flag]: false }, { lasts: '1h' })
  t.same((await ask(scene, 'dev')).alone, ['end', 'switch'])
  scene.harness.withdraw('dev', scene.last)
  t.match((await ask(scene, 'dev')).text, 'was temporary, and ended')
})

await t.test('a later use of a switch is not offered for undoing, even as a suspect', async (t) => {
  const scene = shop()
  scene.set({ 'shop/pool': 2 }, { stages: twoStages })
  scene.use({ [flag]: false })
  const verdict = {
    kind: 'early',
    steps: ['inspect', 'rollback'],
    suspects: [scene.last],
    stepTexts: [],
  } as const
  const { text, alone } = await ask(scene, 'dave', {
    adoption: async () => ({ ...adoption(1), verdict }),
  })
  t.match(text, /Then .* by dev/)
  t.same(alone, ['rollback', 'pause'])
})

await t.test('a rollback that has harmed nobody is not offered for undoing', async (t) => {
  const scene = shop()
  scene.harness.askRollback('bob', scene.set({ 'shop/pool': 2 }))
  const { text, withOthers } = await ask(scene, 'dave')
  t.match(text, 'as bob asked')
  t.same(withOthers, ['emergency'])
})

await t.test('a unit that is silent since a rolled-back change is to be started', async (t) => {
  const scene = shop()
  scene.set({ 'shop/other': 2 }, { stages: twoStages })
  const bad = scene.set({ 'shop/pool': 2 })
  scene.harness.askRollback('bob', bad)
  const { at, index } = scene.harness.change(bad).activation!
  const silentSince = (since: number) => {
    const silent = { ...straggler('shop-1', 'silent'), revision: index, since }
    return ask(scene, 'dave', {
      adoption: async (id) =>
        id === bad ? adoption(2, [silent], { of: 'rollback' }) : adoption(1),
    })
  }
  const after = await silentSince(at + 1)
  t.match(after.text, /shop-1 has been silent since \w{8}, which is rolled back\. Start it again/)
  t.same(after.alone, [], 'the healthy rollout is not offered for undoing')
  const before = await silentSince(at - 1)
  t.notMatch(before.text, 'Start it again')
  t.same(before.alone, ['rollback', 'pause'])
})

await t.test('silent replicas whose key is refused are not blamed on their hosts', async (t) => {
  const scene = shop()
  const nextSteps = ['Look at their hosts.']
  const verdict = { kind: 'few', steps: ['inspect'], suspects: [], stepTexts: [] } as const
  const told = async (person: string, kind: 'silent' | 'failing', hasChange = true) => {
    const { index: revision, now } = scene.harness
    const problem = { kind, revision, since: now, why: 'no' }
    scene.units = []
    scene.start('shop-1', { person: 'shop', problem })
    const [trouble] = await readTrouble(
      {
        ...sourceOf(scene),
        adoption: async () => adoption(1, [], { nextSteps, verdict }),
        ...(!hasChange && { events: async () => [] }),
      },
      {
        clusterId: scene.reads.status().clusterId,
        services: scene.list(),
        incidents: [],
        approvals: [],
        notes: describeReaders([{ kind: 'locked-out', person }]).suspicion,
        person: 'dave',
        hasLeader: true,
        nowMs: now,
      },
    )
    const { headline, symptoms, sections } = trouble!
    const lines = [headline, ...symptoms, ...sections.flatMap((section) => section.lines)]
    return lines.map(plainText).join('\n')
  }
  for (const hasChange of [true, false]) {
    const text = await told('shop', 'silent', hasChange)
    t.match(text, /^.* silent, and its key is refused\n.*Restart them with a valid key/)
    t.notMatch(text, 'hosts')
    t.match(await told('mail', 'silent', hasChange), /^(?![^]*key is refused)[^]*hosts/)
  }
  t.notMatch(await told('shop', 'failing'), 'key is refused', 'a reported failure comes first')
})

await t.test('reasons of nodes and units are shown as given, and stay text', async (t) => {
  const given = adoption(1, [], { nextSteps: ['The moon is full.\u202e'] })
  const { text } = await ask(shop(), 'dave', { adoption: async () => given })
  t.match(text, 'The moon is full.\\u{202e}')
  t.match(text, '"no\\u{1b}[2J"')
})

await t.test('a value is quoted for the shell, or left for the person to fill in', async (t) => {
  const scene = shop()
  for (const [value, option] of [
    ["$(id) it's", "--set-string /prod/shop/flag='$(id) it'\\''s'"],
    ['a\nb', '--set /prod/shop/flag=VALUE'],
  ] as const) {
    scene.allowValue(flag, value)
    t.match((await ask(scene, 'dev')).steps, [{ command: `countersign propose ${option}` }])
  }
})

await t.test('a read that fails is not taken for an answer', async (t) => {
  const scene = shop()
  const fail = () => Promise.reject(new CountersignError('UNREACHABLE', 'No answer.'))
  for (const read of ['events', 'change', 'list', 'get']) {
    const { text } = await ask(scene, 'dev', { [read]: fail })
    t.match(text, 'could not be read', read)
    t.notMatch(text, 'No change', read)
  }
  scene.after(2 * day)
  t.match((await ask(scene)).text, 'No change to its settings was found')
})

await t.test(
  'a change after the incident began is offered too, unless it is a switch',
  async (t) => {
    const scene = shop()
    const changeId = scene.set({ 'shop/pool': 2 })
    const later = scene.set({ 'shop/retries': 9 })
    scene.use({ [flag]: false })
    const incident = { changeId, title: '', state: 'unblamed', since: 1, failing: 1, silent: 0 }
    const { steps, text } = await ask(scene, 'dave', {}, [incident])
    t.same(
      steps.map(({ target }) => target),
      [later, changeId],
    )
    t.match(text, /Then .* by dev/)
  },
)

await t.test(
  'a change that failing replicas need is moved on, or its freeze is named',
  async (t) => {
    const scene = shop()
    scene.set({ 'shop/pool': 2 }, { stages: twoStages })
    const verdict = { kind: 'forward', steps: ['forward'], suspects: [], stepTexts: [] }
    const source = { adoption: async () => adoption(1, [], { verdict }) }
    t.same(
      (await ask(scene, 'dave', source)).steps.map(({ kind }) => kind),
      ['follow', 'hurry'],
    )
    scene.freeze('**', 'ordinary')
    const { alone, text } = await ask(scene, 'dave', source)
    t.same(alone, [])
    t.match(text, /is frozen by[^]*reaches no further replica/)
  },
)

await t.test('a freeze that stops a rollback can be looked up', async (t) => {
  const scene = shop()
  scene.set({ 'shop/pool': 2 })
  scene.freeze('**', 'rollback')
  t.match((await ask(scene, 'dave')).text, /cannot be rolled back now.*countersign freeze list/)
})
