/** Stories about promotions, in the form of authority-stories.ts. */
import type { Rule } from '../../../src/approval/index.js'
import type { Json } from '../../../src/signing/index.js'
import type { Scene, Story } from './authority-stories.js'
import { hour, json, outcome, policy, rule } from './harness.js'
import { reported, stood, tally } from './tallies.js'

function rules(scene: Scene, more: Partial<Rule['promote']> = {}): Json {
  const promote = { from: scene.at('try/'), to: scene.at('live/'), stood: '1h', ...more }
  return json(
    policy(
      rule('try', [scene.at('try/**')], reported),
      rule('live', [scene.at('live/**')], { promote }),
    ),
  )
}

export const promotionStories: readonly Story[] = [
  {
    name: 'a value stands only while its units are well',
    run(scene) {
      const { harness } = scene
      scene.document('policies', rules(scene))
      const source = scene.set({ 'try/a': 1 })
      const changeId = scene.set({ 'live/a': 1 })
      return (['unwell', 'well'] as const).map((units) => {
        harness.tick(hour)
        for (const node of [1, 2]) tally(harness, node, source, stood(harness, source, hour, units))
        return harness.state(changeId)
      })
    },
    at14: ['ACTIVE', 'ACTIVE'],
    at15: ['APPROVED', 'ACTIVE'],
  },
  {
    name: 'an excepted value needs no promotion, unless it can pass for a promoted one',
    run(scene) {
      const document = rules(scene, { except: [scene.at('live/db')] })
      const set = { [`/sys/policies/${scene.name}`]: document }
      const first = outcome(scene.harness.propose({ by: 'alice', set }))
      if (first !== 'OPEN') return first
      scene.document('policies', document)
      scene.set({ 'try/DB_PORT': 1 })
      return ['main', { port: 2 }].map((value) => scene.propose({ 'live/db': value }))
    },
    at14: 'BODY_INVALID',
    at15: ['OPEN', 'NOT_PROMOTED'],
  },
]
