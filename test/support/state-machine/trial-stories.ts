/** Stories about trials. Each has a prefix and two services of its own, so that all can be recorded in one log. */
import { limits, type CheckOutcome, type Rule } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { glass } from './authority-stories.js'
import { check, type CheckFields } from './checks.js'
import { emergency } from './emergencies.js'
import { json, outcome, person, policy, signerOf } from './harness.js'
import { RoutineScene, usualRule } from './routine-scene.js'
import { revoking } from './safeguards.js'

const approvers = ['bob', 'carol']

export class TrialScene extends RoutineScene {
  id(service: string): string {
    return `${this.name}-${service}`
  }

  /** The services `shop` and `cart` each read the folder of their name. */
  withServices(): this {
    for (const service of ['shop', 'cart']) {
      const id = this.id(service)
      const key = { ...this.harness.newKey(id), uses: ['check'] }
      const own = person(id, { kind: 'service', scope: [this.at(`${service}/**`)] })
      const set = { [`/sys/keys/${key.keyId}`]: json(key), [`/sys/people/${id}`]: json(own) }
      this.harness.carry({ by: 'alice', kind: 'identity', set }, approvers)
      this.harness.acknowledge(id)
    }
    return this
  }

  ruleFor(...services: string[]): Rule {
    return usualRule({ checks: [{ name: 'trial', by: services.map((one) => this.id(one)) }] })
  }

  requireTrials(): void {
    this.rules(this.ruleFor('cart', 'shop'), glass('**'))
  }

  open(values: Readonly<Record<string, Json>>): string {
    return this.harness.propose({ by: 'alice', set: this.under(values) }).changeId
  }

  /** Returns the state of the change after this result, or the code of its refusal. */
  tried(service: string, changeId: string, result: CheckOutcome, fields: CheckFields = {}): string {
    const usual = { by: this.id(service), name: 'trial', program: 'web', reads: [this.at(service)] }
    return outcome(check(this.harness, changeId, result, { ...usual, ...fields }))
  }

  states(changeId: string): string {
    return (this.harness.change(changeId).trials ?? []).map(({ state }) => state).join()
  }
}

export type TrialStory = readonly [title: string, expected: Json, play: (scene: TrialScene) => Json]

export const trialStories: readonly TrialStory[] = [
  [
    'without a rule, a failed trial is shown and blocks nothing',
    ['missing', 'OPEN', 'ACTIVE', 'failed'],
    (scene) => {
      const id = scene.open({ 'shop/a': 1 })
      const seen = [scene.states(id), scene.tried('shop', id, 'fail', { text: 'It ends.' })]
      for (const by of approvers) scene.harness.approve(by, id)
      return [...seen, scene.standing(id), scene.states(id)]
    },
  ],
  [
    'the key signs only trials, and only of changes that reach its service',
    ['NOT_A_CHECKER', 'NOT_A_CHECKER', 'NOT_A_CHECKER', 'BODY_INVALID', 'KEY_USE', 'KEY_USE'],
    (scene) => {
      const id = scene.open({ 'shop/a': 1, 'cartel/a': 1 })
      const by = scene.id('shop')
      return [
        scene.tried('cart', id, 'fail'),
        scene.tried('shop', id, 'fail', { by: 'runner' }),
        scene.tried('shop', id, 'fail', { name: 'lint' }),
        outcome(check(scene.harness, id, 'pass', { by, name: 'trial' })),
        scene.propose({ 'shop/a': 2 }, { by }),
        outcome(scene.harness.withdraw(by, id)),
      ]
    },
  ],
  [
    'a rule requires a pass of each service that the change reaches, and of no other',
    ['ACTIVE', 'APPROVED', 'ACTIVE', 'ACTIVE'],
    (scene) => {
      scene.requireTrials()
      const elsewhere = scene.standing(scene.set({ a: 2 }))
      const both = scene.set({ 'shop/a': 1, 'cart/a': 1 })
      return [
        elsewhere,
        scene.tried('shop', both, 'pass'),
        scene.tried('cart', both, 'pass'),
        scene.tried('shop', scene.set({ 'shop/b': 1 }), 'pass'),
      ]
    },
  ],
  [
    'a required trial that cannot tell is neither a pass nor a fail',
    ['CHECK_PENDING', 'CHECK_FAILED', 'ACTIVE'],
    (scene) => {
      scene.requireTrials()
      const id = scene.set({ 'shop/a': 1 })
      return (['inconclusive', 'fail', 'pass'] as const).map((result) => {
        scene.tried('shop', id, result)
        return scene.standing(id)
      })
    },
  ],
  [
    'one program does not stand in for another, nor for its outdated pass',
    ['APPROVED', 'APPROVED', 'outdated', 'APPROVED', 'ACTIVE'],
    (scene) => {
      scene.requireTrials()
      const id = scene.set({ 'shop/a': 1 })
      const proxy = { program: 'proxy' }
      const first = [
        scene.tried('shop', id, 'inconclusive', proxy),
        scene.tried('shop', id, 'pass'),
      ]
      scene.emergency({ 'shop/b': 1 })
      return [
        ...first,
        scene.states(id),
        scene.tried('shop', id, 'pass', proxy),
        scene.tried('shop', id, 'pass'),
      ]
    },
  ],
  [
    'an emergency is tried, and waits for no trial',
    ['OPEN', 'ACTIVE'],
    (scene) => {
      scene.requireTrials()
      const { changeId } = scene.harness.propose(emergency(scene.under({ 'shop/a': 1 })))
      return [
        scene.tried('shop', changeId, 'fail'),
        outcome(scene.harness.approve('bob', changeId)),
      ]
    },
  ],
  [
    'a standing approval is tried with its choices, and its use is not',
    ['APPROVED', 'BODY_INVALID', 'ACTIVE', 'ACTIVE'],
    (scene) => {
      scene.set({ 'shop/a': 1 })
      scene.requireTrials()
      return [
        scene.allowValue('shop/a', 2),
        scene.tried('shop', scene.last, 'pass'),
        scene.tried('shop', scene.last, 'pass', { choicesChecked: true }),
        scene.use({ 'shop/a': 2 }),
      ]
    },
  ],
  [
    'a stolen key has a limit of programs, and its results end with it',
    ['QUOTA_EXCEEDED', 'missing', 'ACTIVE'],
    (scene) => {
      scene.requireTrials()
      const { harness } = scene
      const id = scene.set({ 'shop/a': 1 })
      const shop = scene.id('shop')
      for (let at = 0; at < limits.trialProgramsMax; at += 1)
        scene.tried('shop', id, 'fail', { program: `made-up-${at}` })
      const refused = scene.tried('shop', id, 'fail')
      const signer = signerOf(`${shop} again`)
      const key = json({ ...harness.newKey(shop, signer), uses: ['check'] })
      const set = { ...revoking(harness, shop), [`/sys/keys/${signer.keyId}`]: key }
      harness.carry({ by: 'alice', set }, approvers)
      harness.acknowledge(shop, signer)
      return [refused, scene.states(id), scene.tried('shop', id, 'pass', { signer })]
    },
  ],
]

/** Returns the policy of a scene whose rule requires the trials of these services. */
export const policyFor = (scene: TrialScene, ...services: string[]): Json =>
  json(policy({ ...scene.ruleFor(...services), paths: [scene.at('**')] }))
