/** Stories in which a required trial, or a change that weakens one, has to wait. They fit into one log. */
import type { Json } from '../../../src/core/signing/index.js'
import { json, minute, person, policy } from './harness.js'
import { approved } from './required-rollouts.js'
import { policyFor, type TrialScene, type TrialStory } from './trial-stories.js'

/** Returns the state of the approved edit before and after the delay, and then that of an untried change of `cart`. */
function weaken(scene: TrialScene, path: string, document: Json): Json {
  const { harness, name } = scene
  scene.document('policies', policyFor(scene, 'cart', 'shop'))
  const delay = json(policy({ id: 'delay', paths: [path], weakeningDelay: '5m' }))
  approved(harness, { set: { [`/sys/policies/${name}-delay`]: delay } })
  const id = approved(harness, { set: { [path]: document } })
  const states = [minute, 5 * minute].map((ms) => {
    harness.tick(ms)
    return harness.state(id)
  })
  return [...states, scene.standing(scene.set({ 'cart/a': 1 }))]
}

export const trialWaitingStories: readonly TrialStory[] = [
  [
    'a pass waits for the programs that it names',
    ['APPROVED', 'missing', 'APPROVED', 'APPROVED', 'ACTIVE'],
    (scene) => {
      scene.requireTrials()
      const id = scene.set({ 'shop/a': 1 })
      const program = 'proxy'
      return [
        scene.tried('shop', id, 'pass', { awaits: [program] }),
        scene.states(id),
        scene.tried('shop', id, 'inconclusive', { program, interim: true }),
        scene.tried('shop', id, 'fail', { program }),
        scene.tried('shop', id, 'pass', { program, awaits: ['web'] }),
      ]
    },
  ],
  [
    'a newer pass gives up on a program that has left',
    ['APPROVED', 'APPROVED', 'ACTIVE'],
    (scene) => {
      scene.requireTrials()
      const id = scene.set({ 'shop/a': 1 })
      const program = 'proxy'
      return [
        scene.tried('shop', id, 'pass', { awaits: [program, 'worker'] }),
        scene.tried('shop', id, 'pass', { program, awaits: ['worker'] }),
        scene.tried('shop', id, 'pass', { program }),
      ]
    },
  ],
  [
    'only the pass of a trial awaits a program, and no verdict is interim',
    ['BODY_INVALID', 'BODY_INVALID'],
    (scene) => {
      const id = scene.open({ 'shop/a': 1 })
      return [
        scene.tried('shop', id, 'fail', { awaits: ['proxy'] }),
        scene.tried('shop', id, 'pass', { interim: true }),
      ]
    },
  ],
  [
    'a service leaves a rule only after the delay of a weakening',
    ['APPROVED', 'ACTIVE', 'ACTIVE'],
    (scene) => weaken(scene, `/sys/policies/${scene.name}`, policyFor(scene, 'shop')),
  ],
  [
    'its scope is narrowed only after that delay',
    ['APPROVED', 'ACTIVE', 'ACTIVE'],
    (scene) => {
      const cart = person(scene.id('cart'), { kind: 'service', scope: [scene.at('cart/db/**')] })
      return weaken(scene, `/sys/people/${cart.id}`, json(cart))
    },
  ],
  [
    'a trial is signed during a freeze, and only a current pass counts at its end',
    ['APPROVED', 'APPROVED', 'FROZEN', 'ACTIVE', 'CHECK_PENDING'],
    (scene) => {
      scene.requireTrials()
      scene.freeze('**', 'ordinary')
      const shop = scene.set({ 'shop/a': 1 })
      const cart = scene.set({ 'cart/a': 1 })
      const frozen = [
        scene.tried('shop', shop, 'pass'),
        scene.tried('cart', cart, 'pass'),
        scene.standing(shop),
      ]
      scene.emergency({ 'cart/b': 1 })
      scene.document('freezes', null)
      scene.harness.tick()
      return [...frozen, scene.standing(shop), scene.standing(cart)]
    },
  ],
]
