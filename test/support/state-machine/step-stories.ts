/** Stories about the steps of a flag, and about its switches when it is created or deleted (feature level 19). */
import type { StandingApproval } from '../../../src/core/approval/index.js'
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'
import { customers, onOff, share } from '../../domain/flags/examples.js'
import { day, hour, json, outcome, type ProposeFields } from './harness.js'
import { redact } from './redaction-stories.js'
import { twoStages, type RoutineScene, type RoutineStory } from './routine-scene.js'

export const flag = 'flags/new'
const acme = 'acme'
const globex = 'globex'

/** The flag that is on for one customer, and for this share of all others. */
export const flagOf = (customer: string, percent: number): Json =>
  onOff(customers(customer), share(percent))

export function allowSteps(
  scene: RoutineScene,
  path = flag,
  more: Partial<StandingApproval> = {},
): string {
  return scene.allow({
    choices: [[{ path: scene.at(path), variant: 'on', percents: [0, 10, 50] }]],
    ...more,
  })
}

function allowKill(scene: RoutineScene, path = flag, value: Json = false): void {
  const { harness, name } = scene
  const document: StandingApproval = {
    people: [],
    groups: ['developers'],
    until: harness.now + 30 * day,
    perDay: 1000,
    stages: 'none',
    choices: [[{ path: scene.at(path), values: [value] }]],
  }
  harness.carry(
    { by: 'alice', kind: 'policy', set: { [`/sys/standing/${name}-kill`]: json(document) } },
    ['bob', 'carol'],
  )
}

export const kill = (
  scene: RoutineScene,
  more: Partial<ProposeFields> = {},
  values: Record<string, Json> = { [flag]: false },
): string => scene.use(values, { standing: `${scene.name}-kill`, ...more })

const step = (scene: RoutineScene, customer: string, percent = 50): string =>
  scene.use({ [flag]: flagOf(customer, percent) })

/** Returns the change that creates the flag, for acme and 10 %. */
export function withSwitches(scene: RoutineScene, more: Partial<ProposeFields> = {}): string {
  allowSteps(scene)
  allowKill(scene)
  return scene.set({ [flag]: flagOf(acme, 10) }, more)
}

export function detached(
  path: string,
  value: Json,
  salt: number,
): Pick<ProposeFields, 'ops' | 'detached'> {
  const { bytes, digest, size } = encodeDetached(value, salt.toString(16).padStart(32, '0'))
  return { ops: [{ action: 'put', path, detached: { digest, size } }], detached: [bytes] }
}

const stateOf = ({ harness }: RoutineScene, name: string): string =>
  harness.change(
    harness.machine.reads.history(`/sys/standing/${name}`, { limit: 1 })[0]?.changeId ?? '',
  ).standingApproval?.state ?? ''

const isPaused = ({ harness }: RoutineScene, changeId: string): boolean =>
  harness.change(changeId).rollout?.state === 'paused'

export const stepStories: readonly RoutineStory[] = [
  [
    'a step changes a listed share, and nothing else',
    ['ACTIVE', 'NOT_COVERED', 'NOT_COVERED', 'NOT_COVERED', 'NOT_COVERED', flagOf(acme, 50)],
    (scene) => {
      withSwitches(scene)
      return [
        step(scene, acme),
        step(scene, acme, 51),
        step(scene, globex),
        scene.use({ [flag]: null }),
        scene.use({ [flag]: flagOf(acme, 0), a: 2 }),
        scene.value(flag),
      ]
    },
  ],
  [
    'after an edit it has the new rules, and not the old ones',
    ['NOT_COVERED', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      scene.set({ [flag]: flagOf(globex, 10) })
      return [step(scene, acme), step(scene, globex)]
    },
  ],
  [
    'it brings the rules back after kill switches and their ends',
    ['NOT_COVERED', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      step(scene, acme)
      kill(scene, { lasts: '1m' })
      scene.after(hour)
      kill(scene)
      return [scene.use({ [flag]: onOff(share(10)) }), step(scene, acme, 10)]
    },
  ],
  [
    'but not after approvers have turned the flag off',
    ['NOT_COVERED', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      scene.set({ [flag]: false })
      return [step(scene, acme), scene.use({ [flag]: onOff(share(10)) })]
    },
  ],
  [
    'a flag that does not exist has no step',
    ['NOT_COVERED', 'NOT_COVERED'],
    (scene) => {
      allowSteps(scene)
      return [scene.use({ [flag]: onOff(share(10)) }), scene.use({ [flag]: [share(10)] })]
    },
  ],
  [
    'a flag in a folder has steps once it has rules, which may be empty',
    ['NOT_COVERED', 'ACTIVE', 'NOT_COVERED', 'ACTIVE'],
    (scene) => {
      const rules = `${flag}/rules`
      allowSteps(scene, rules)
      scene.set({
        [`${flag}/variants/on`]: true,
        [`${flag}/variants/off`]: false,
        [`${flag}/otherwise`]: 'off',
      })
      const without = scene.use({ [rules]: [share(10)] })
      scene.set({ [rules]: [] })
      const first = scene.use({ [rules]: [share(10)] })
      scene.set({ [rules]: [customers(acme)] })
      return [
        without,
        first,
        scene.use({ [rules]: [share(50)] }),
        scene.use({ [rules]: [customers(acme), share(50)] }),
      ]
    },
  ],
  [
    'a step and its base may be detached',
    ['NOT_COVERED', 'ACTIVE'],
    (scene) => {
      const { harness, name } = scene
      allowSteps(scene)
      harness.carry({ by: 'alice', ...detached(scene.at(flag), flagOf(acme, 10), 1) }, [
        'bob',
        'carol',
      ])
      return [globex, acme].map((customer) =>
        outcome(
          harness.propose({
            by: 'dev',
            standing: name,
            ...detached(scene.at(flag), flagOf(customer, 50), 2),
          }),
        ),
      )
    },
  ],
  [
    'a step does not protect an edit from its rollback',
    ['ROLLED_BACK', flagOf(acme, 10), 'NOT_COVERED', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      const edit = scene.set({ [flag]: flagOf(globex, 10) })
      step(scene, globex)
      return [scene.rollBack(edit), scene.value(flag), step(scene, globex), step(scene, acme)]
    },
  ],
  [
    'rules that were rolled back beneath a kill switch do not come back',
    [false, 'NOT_COVERED', flagOf(acme, 10)],
    (scene) => {
      withSwitches(scene)
      const edit = scene.set({ [flag]: flagOf(globex, 10), a: 2 })
      step(scene, globex)
      kill(scene, { lasts: '1h' })
      scene.rollBack(edit)
      const spared = scene.value(flag)
      const tried = step(scene, globex, 0)
      scene.after(2 * hour)
      return [spared, tried, scene.value(flag)]
    },
  ],
  [
    'a step does not make temporary rules last',
    ['OVERLAPS_BAKE', 'NOT_COVERED', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      scene.set({ [flag]: flagOf(globex, 10) }, { lasts: '1h' })
      const during = step(scene, globex)
      kill(scene)
      scene.after(2 * hour)
      return [during, step(scene, globex), step(scene, acme)]
    },
  ],
  [
    'nor those of an emergency',
    ['OVERLAPS_BAKE', 'NOT_COVERED', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      scene.emergency({ [flag]: flagOf(globex, 10) })
      const during = step(scene, globex)
      scene.after(hour)
      return [during, step(scene, globex), step(scene, acme)]
    },
  ],
  [
    'and it does not carry an edit past its stages',
    ['OVERLAPS_BAKE', 'ACTIVE', true, 'OVERLAPS_BAKE'],
    (scene) => {
      withSwitches(scene)
      const edit = scene.set({ [flag]: flagOf(globex, 10) }, { stages: twoStages })
      return [step(scene, globex), kill(scene), isPaused(scene, edit), step(scene, globex)]
    },
  ],
  [
    'a step and the kill switch leave the creation of their flag running',
    ['ACTIVE', 'ACTIVE', false, 'everywhere', false],
    (scene) => {
      const created = withSwitches(scene, { stages: twoStages })
      const used = [step(scene, acme), kill(scene), isPaused(scene, created)]
      scene.after(2 * hour)
      return [...used, scene.harness.change(created).rollout?.state ?? '', scene.value(flag)]
    },
  ],
  [
    'the abort of a creation takes its step along',
    ['ROLLED_BACK', null, 'NOT_COVERED'],
    (scene) => {
      const created = withSwitches(scene, { stages: twoStages })
      step(scene, acme)
      return [scene.rollBack(created), scene.value(flag), kill(scene)]
    },
  ],
  [
    'also from beneath a temporary kill switch',
    ['ROLLED_BACK', false, null],
    (scene) => {
      const created = withSwitches(scene, { stages: twoStages })
      step(scene, acme)
      kill(scene, { lasts: '1h' })
      const during = [scene.rollBack(created), scene.value(flag)]
      scene.after(2 * hour)
      return [...during, scene.value(flag)]
    },
  ],
  [
    'and after a switch of several paths',
    ['ACTIVE', 'ACTIVE', 'ROLLED_BACK', null],
    (scene) => {
      const both = ['a', flag].map((path) => ({ path: scene.at(path), values: [false] }))
      scene.allow({ choices: [both, [{ path: scene.at(flag), variant: 'on', percents: [50] }]] })
      const created = scene.set({ [flag]: flagOf(acme, 10) }, { stages: twoStages })
      const used = [scene.use({ a: false, [flag]: false }), step(scene, acme)]
      return [...used, scene.rollBack(created), scene.value(flag)]
    },
  ],
  [
    'a temporary switch pauses a creation, because its end deletes the flag',
    true,
    (scene) => {
      const created = withSwitches(scene, { stages: twoStages })
      kill(scene, { lasts: '1m' })
      return isPaused(scene, created)
    },
  ],
  [
    'the base of a step is not redacted, and a redacted one has no step',
    ['SPLITS_CHANGE', 'ACTIVE', 'NOT_COVERED'],
    (scene) => {
      const created = withSwitches(scene)
      step(scene, acme)
      const needed = redact(scene, created)
      kill(scene)
      scene.after(4 * hour)
      return [needed, redact(scene, created), step(scene, acme)]
    },
  ],
  [
    'a restriction keeps the base of a step readable',
    ['SPLITS_CHANGE', 'NOT_COVERED'],
    (scene) => {
      withSwitches(scene)
      scene.set({ [flag]: flagOf(globex, 10), b: 2 })
      scene.set({ b: 3 })
      scene.set({ a: 3 })
      step(scene, globex)
      scene.after(4 * hour)
      const set = {
        [`/sys/readers/${scene.name}`]: {
          paths: [scene.at('b')],
          people: ['alice', 'bob', 'carol'],
          groups: [],
        },
      }
      const refused = outcome(scene.harness.propose({ by: 'alice', kind: 'policy', set }))
      kill(scene)
      scene.after(4 * hour)
      scene.readers('b', 'alice', 'bob', 'carol')
      return [refused, step(scene, globex)]
    },
  ],
  [
    'a step tells nothing of a restricted flag',
    ['NOT_A_READER', 'NOT_A_READER'],
    (scene) => {
      withSwitches(scene)
      scene.readers(flag, 'alice', 'bob', 'carol')
      return [step(scene, acme), step(scene, globex)]
    },
  ],
  [
    'deleting a flag ends its switches, also for a later flag',
    ['NOT_COVERED', 'NOT_COVERED', 'NOT_COVERED', 'ended', 'ended', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      scene.set({ [flag]: null })
      const deleted = kill(scene)
      scene.set({ [flag]: flagOf(acme, 10) })
      const later = [
        kill(scene),
        step(scene, acme),
        stateOf(scene, scene.name),
        stateOf(scene, `${scene.name}-kill`),
      ]
      allowSteps(scene)
      return [deleted, ...later, step(scene, acme)]
    },
  ],
  [
    'so does the rollback of its creation',
    [null, 'NOT_COVERED'],
    (scene) => {
      const created = withSwitches(scene)
      step(scene, acme)
      scene.rollBack(created)
      return [scene.value(flag), kill(scene)]
    },
  ],
  [
    'and the end of a temporary flag',
    'NOT_COVERED',
    (scene) => {
      withSwitches(scene, { lasts: '1h' })
      scene.after(2 * hour)
      return kill(scene)
    },
  ],
  [
    'a deletion in stages leaves the switches until its last stage',
    ['in-force', 'NOT_COVERED'],
    (scene) => {
      withSwitches(scene)
      scene.set({ [flag]: null }, { stages: twoStages })
      const during = stateOf(scene, scene.name)
      scene.after(2 * hour)
      return [during, kill(scene)]
    },
  ],
  [
    'and they outlast its abort',
    ['ACTIVE', 'ROLLED_BACK', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      const deletion = scene.set({ [flag]: null }, { stages: twoStages })
      return [kill(scene), scene.rollBack(deletion), step(scene, acme)]
    },
  ],
  [
    'they return with the flag after a rollback, a lapse or an end',
    ['NOT_COVERED', 'ACTIVE', 'NOT_COVERED', 'ACTIVE', 'NOT_COVERED', 'ACTIVE'],
    (scene) => {
      withSwitches(scene)
      const deletion = scene.set({ [flag]: null })
      const used = [kill(scene)]
      scene.rollBack(deletion)
      used.push(kill(scene))
      scene.emergency({ [flag]: null })
      used.push(kill(scene))
      scene.after(hour)
      used.push(kill(scene))
      scene.set({ [flag]: null }, { lasts: '1h' })
      used.push(kill(scene))
      scene.after(2 * hour)
      return [...used, kill(scene)]
    },
  ],
  [
    'but not for a flag that was created before that end',
    [flagOf(globex, 10), 'NOT_COVERED'],
    (scene) => {
      withSwitches(scene)
      scene.set({ [flag]: null }, { lasts: '1d' })
      scene.set({ [flag]: flagOf(globex, 10) })
      scene.after(2 * day)
      return [scene.value(flag), kill(scene)]
    },
  ],
  [
    'nor if the flag itself has ended meanwhile',
    [null, 'NOT_COVERED'],
    (scene) => {
      withSwitches(scene, { lasts: '6h' })
      scene.set({ [flag]: null }, { lasts: '1d' })
      scene.after(2 * day)
      return [scene.value(flag), kill(scene)]
    },
  ],
  [
    'a flag in a folder is not deleted with its rules',
    ['ACTIVE', 'NOT_COVERED'],
    (scene) => {
      const rules = `${flag}/rules`
      const otherwise = `${flag}/otherwise`
      const off = [{ variant: 'off' }]
      allowKill(scene, rules, off)
      scene.set({ [otherwise]: 'off', [rules]: [share(10)] })
      scene.set({ [rules]: null })
      const kept = kill(scene, {}, { [rules]: off })
      scene.set({ [otherwise]: null })
      return [kept, kill(scene, {}, { [rules]: off })]
    },
  ],
  [
    'the other choices of a standing approval stay',
    ['NOT_COVERED', 'ACTIVE', 'in-force'],
    (scene) => {
      scene.set({ [flag]: true })
      scene.allow({
        choices: [flag, 'a'].map((path) => [{ path: scene.at(path), values: [false] }]),
      })
      scene.set({ [flag]: null, a: null })
      return [scene.use({ [flag]: false }), scene.use({ a: false }), stateOf(scene, scene.name)]
    },
  ],
  [
    'the end of a switch deletes no flag that people have approved',
    'ACTIVE',
    (scene) => {
      allowKill(scene)
      kill(scene, { lasts: '1m' })
      scene.after(hour)
      return kill(scene)
    },
  ],
]
