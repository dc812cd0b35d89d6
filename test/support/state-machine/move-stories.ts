/** Stories about retiring and renaming a service. Each has a prefix of its own, so that all can be recorded in one log. */
import {
  servicesStanza,
  listServices,
  partIds,
  placeStanza,
  writeSealedFor,
  type Op,
  type Rule,
} from '../../../src/core/approval/index.js'
import { sha256OfText, type Json } from '../../../src/core/signing/index.js'
import { glass } from './authority-stories.js'
import { day, json, minute, outcome, person, rule, type ProposeFields } from './harness.js'
import { RoutineScene, twoStages, usualRule } from './routine-scene.js'

type Fields = Partial<ProposeFields>

export const recipient = 'age1qhhr3gqn28ckpcpnkg6edf4k8jg8utf8uusycmd5h9gxqhgvs56sfwd4en'

/** It has the form of an age file, which is all that nodes check. A real one would differ in each recording. */
export function sealedOp(path: string, ...names: readonly string[]): Op {
  const zeros = 'A'.repeat(43)
  const services = names.map((name) => ({ name, recipient }))
  const list = listServices(services)
  const keyReference = writeSealedFor(services)
  const body = btoa(list).replaceAll('=', '').replace(/.{64}/g, '$&\n')
  const file = [
    'age-encryption.org/v1',
    `-> ${placeStanza} ${path}`,
    '',
    ...(list === keyReference ? [] : [`-> ${servicesStanza}`, body]),
    ...names.flatMap(() => [`-> X25519 ${zeros}`, zeros]),
    `--- ${zeros}`,
    zeros,
  ]
  return {
    action: 'put',
    path,
    sealed: {
      ciphertext: btoa(file.join('\n')),
      keyReference,
    },
  }
}

export class MoveScene extends RoutineScene {
  /** `/NAME-live/` is production, where `shop` has `a` and `c` at 1, and a secret. In staging, `a` is 2. */
  withShop(demands: Partial<Rule> = {}): this {
    this.govern({})
    this.approve(this.service('shop'))
    const ops: Op[] = [
      { action: 'put', path: this.live('shop/a'), value: 1 },
      { action: 'put', path: this.live('shop/c'), value: 1 },
      sealedOp(this.live('shop/key'), this.id('shop')),
    ]
    this.harness.carry({ by: 'alice', ops }, ['bob', 'carol'])
    this.set({ 'staging/shop/a': 2 })
    this.govern({
      stages: twoStages,
      promote: { from: this.at('staging/'), to: this.live(''), stood: '1h' },
      ...demands,
    })
    return this
  }

  govern(demands: Partial<Rule>): void {
    const rules = [
      rule('staging', [this.at('**')]),
      usualRule({ paths: [this.live('**')], ...demands }),
      glass(this.live('**')),
    ]
    this.document('policies', json({ format: 1, rules }))
  }

  live(path: string): string {
    return `/${this.name}-live/${path}`
  }

  id(service: string): string {
    return `${this.name}-${service}`
  }

  /** Proposes to add or remove a service, and returns the id of that change. */
  service(
    name: string,
    { status = 'active', folder = this.live(name) } = {},
    fields: Fields = {},
  ): string {
    const id = this.id(name)
    const set = {
      [`/sys/people/${id}`]: json({
        ...person(id, { kind: 'service', scope: [`${folder}/**`] }),
        status,
      }),
      [`/sys/services/${id}`]:
        status === 'removed' ? null : { name: id, reads: [], calls: [], recipient },
    }
    return this.harness.propose({ by: 'alice', kind: 'identity', set, ...fields }).changeId
  }

  /** Proposes writes in production that wait for `first`. Returns the state of the change, or the code of its refusal. */
  part(first: string, values: Readonly<Record<string, Json>>, fields: Fields = {}): string {
    const set = Object.fromEntries(
      Object.entries(values).map(([path, value]) => [this.live(path), value]),
    )
    const proposed = this.harness.propose({
      by: 'alice',
      ...(!fields.ops && { set }),
      dependsOn: [first],
      rollback: { plan: 'none' },
      ...fields,
    })
    this.last = proposed.changeId
    return outcome(proposed)
  }

  copy(
    first: string,
    values: Readonly<Record<string, Json>>,
    fields: Fields = {},
    of = 'shop',
  ): string {
    return this.part(first, values, { ...this.asserting([of]), ...fields })
  }

  /** Proposes to add a service as the new name of others. */
  successor(name: string, of = ['shop'], folder = this.live(name)): string {
    return this.service(name, { folder }, this.asserting(of))
  }

  asserting(services: readonly string[]): Fields {
    const paths = services.map((name) => `/sys/people/${this.id(name)}`)
    return { asserts: paths.map((path) => ({ path, modRevision: this.harness.modRevision(path) })) }
  }

  approve(changeId: string): string {
    for (const by of ['bob', 'carol']) this.harness.approve(by, changeId)
    this.harness.tick()
    return this.standing(changeId)
  }
}

const removed = { status: 'removed' }
const staged = 'STAGES_REQUIRED'

type Story = readonly [title: string, expected: Json, play: (scene: MoveScene) => Json]

export const moveStories: readonly Story[] = [
  [
    'the settings of a retired service need approvals, but no stages, promotion or trial',
    ['OPEN', 'ACTIVE', 'NOT_APPROVED', 'ACTIVE'],
    (scene) => {
      scene.withShop({ checks: [{ name: 'trial', by: [scene.id('shop')] }] })
      const first = scene.service('shop', removed)
      return [
        scene.part(first, { 'shop/a': null }),
        scene.approve(first),
        scene.standing(scene.last),
        scene.approve(scene.last),
      ]
    },
  ],
  [
    'they stay if the first part is revised to keep the service',
    ['DEP_NOT_READY', 'ACTIVE', staged],
    (scene) => {
      const first = scene.withShop().service('shop', removed)
      scene.part(first, { 'shop/a': null })
      const waits = scene.approve(scene.last)
      const previousDigest = scene.harness.change(first).contentDigest
      scene.service('cart', {}, { changeId: first, revision: 2, previousDigest })
      return [waits, scene.approve(first), scene.standing(scene.last)]
    },
  ],
  [
    'a retirement spares no new value, no rollback plan, no end, and no suspended service',
    [staged, staged, staged, staged],
    (scene) => {
      const first = scene.withShop().service('shop', removed)
      const ops = [{ action: 'put', path: scene.live('shop/a'), value: 9 }] as const
      return [
        scene.part(first, { 'shop/a': null, 'shop/b': 1 }),
        scene.part(first, { 'shop/a': null }, { rollback: { plan: 'ops', ops } }),
        scene.part(first, { 'shop/a': null }, { lasts: '1d' }),
        scene.part(scene.service('shop', { status: 'suspended' }), { 'shop/a': null }),
      ]
    },
  ],
  [
    'a folder that another service reads keeps its stages, also if that joins meanwhile',
    [staged, staged],
    (scene) => {
      const first = scene.withShop().service('shop', removed)
      scene.part(first, { 'shop/a': null })
      scene.approve(scene.service('worker', { folder: scene.live('shop') }))
      scene.approve(first)
      return [scene.approve(scene.last), scene.part(first, { 'shop/key': null })]
    },
  ],
  [
    'a removal cannot claim a folder that the service did not have',
    [staged, staged],
    (scene) => {
      scene.withShop().approve(scene.service('shop', removed))
      const folder = scene.live('shop')
      scene.approve(scene.service('mail'))
      const widened = scene.service('mail', { ...removed, folder })
      const early = scene.part(widened, { 'shop/a': null })
      scene.approve(widened)
      return [early, scene.part(widened, { 'shop/a': null })]
    },
  ],
  [
    'what was written after the removal is no leftover',
    [staged, 'OPEN'],
    (scene) => {
      const first = scene.withShop().service('shop', removed)
      scene.approve(first)
      scene.govern({})
      scene.harness.carry({ by: 'alice', set: { [scene.live('shop/a')]: 5 } }, ['bob', 'carol'])
      scene.govern({ stages: twoStages })
      return [scene.part(first, { 'shop/a': null }), scene.part(first, { 'shop/key': null })]
    },
  ],
  [
    'a new service gets copies in several parts, and secrets for its coming recipient, but only once',
    ['OPEN', 'OPEN', 'ACTIVE', 'ACTIVE', 'ACTIVE', staged],
    (scene) => {
      const first = scene.withShop().successor('store')
      const plain = [scene.copy(first, { 'store/a': 1 }), scene.last] as const
      const ops = [sealedOp(scene.live('store/key'), scene.id('store'))]
      return [
        plain[0],
        scene.copy(first, {}, { ops }),
        ...[first, plain[1], scene.last].map((id) => scene.approve(id)),
        scene.copy(first, { 'store/c': 1 }),
      ]
    },
  ],
  [
    'another value, another name, a secret for a plain value, and a value from staging are no copies',
    [staged, staged, staged, staged],
    (scene) => {
      scene.withShop().approve(scene.service('trial', { folder: scene.at('store') }))
      scene.set({ 'store/a': 2 })
      const first = scene.successor('store', ['shop', 'trial'])
      return [
        scene.copy(first, { 'store/a': 2 }),
        scene.copy(first, { 'store/a': 1, 'store/b': 1 }),
        scene.copy(first, {}, { ops: [sealedOp(scene.live('store/a'), scene.id('store'))] }),
        scene.copy(first, { 'store/a': 2 }, {}, 'trial'),
      ]
    },
  ],
  [
    'a copy goes into no folder of a running service',
    staged,
    (scene) => {
      const inner = scene.withShop().successor('inner', ['shop'], scene.live('shop/inner'))
      return scene.copy(inner, { 'shop/inner/a': 1 })
    },
  ],
  [
    'a copy confirms no guess at a restricted value',
    [staged, 'OPEN'],
    (scene) => {
      scene
        .withShop()
        .document(
          'readers',
          { paths: [scene.live('shop/**')], people: ['bob', 'carol', 'dave'], groups: [] },
          { kind: 'policy' },
        )
      const first = scene.successor('store')
      return [
        scene.copy(first, { 'store/a': 1 }),
        scene.copy(first, { 'store/a': 1 }, { by: 'dave' }),
      ]
    },
  ],
  [
    'a part that is approved early outlasts the wait for the first, and another dependent does not',
    ['ACTIVE', 'EXPIRED'],
    (scene) => {
      const [first = '', second = ''] = partIds(sha256OfText(scene.name).slice(0, 16), 2)
      scene.withShop().service('shop', removed, { changeId: first })
      scene.part(first, { 'shop/a': null }, { changeId: second })
      scene.part(first, { 'shop/key': null })
      for (const id of [second, scene.last]) scene.approve(id)
      scene.after(day + minute)
      scene.approve(first)
      return [second, scene.last].map((id) => scene.harness.state(id))
    },
  ],
  [
    'the id of a part extends no deadline by itself',
    'EXPIRED',
    (scene) => {
      const [, changeId = ''] = partIds(sha256OfText(scene.name).slice(0, 16), 2)
      scene.withShop().govern({})
      const joined = scene.service('cart')
      scene.approve(joined)
      scene.part(joined, { 'shop/a': 7 }, { changeId, activate: 'manual' })
      scene.approve(changeId)
      scene.after(day + minute)
      return scene.harness.state(changeId)
    },
  ],
  [
    'a service that has merely joined gets no copies, and neither does one whose rename is over',
    [staged, staged],
    (scene) => {
      const joined = scene.withShop().service('cart')
      const renamed = scene.successor('store')
      for (const id of [joined, renamed]) scene.approve(id)
      const early = scene.copy(joined, { 'cart/a': 1 })
      scene.approve(scene.service('shop', removed))
      return [early, scene.copy(renamed, { 'store/a': 1 })]
    },
  ],
  [
    'a copy stops being one when its original is edited',
    ['DEP_NOT_READY', 'ACTIVE', staged],
    (scene) => {
      scene.withShop().govern({ paths: [scene.live('store/**')], stages: twoStages })
      const rules = [usualRule({ paths: [scene.live('shop/**')] })]
      const set = { [`/sys/policies/${scene.id('shop')}`]: json({ format: 1, rules }) }
      scene.approve(scene.harness.propose({ by: 'alice', kind: 'policy', set }).changeId)
      const first = scene.successor('store')
      scene.copy(first, { 'store/a': 1, 'store/c': 1 })
      const waits = scene.approve(scene.last)
      scene.harness.carry({ by: 'alice', set: { [scene.live('shop/c')]: 5 } }, ['bob', 'carol'])
      return [waits, scene.approve(first), scene.standing(scene.last)]
    },
  ],
  [
    'a service that read a whole environment leaves nothing over',
    staged,
    (scene) => {
      scene.withShop().approve(scene.service('shop', removed))
      const folder = scene.live('').slice(0, -1)
      scene.approve(scene.service('monitor', { folder }))
      return scene.part(scene.service('monitor', { ...removed, folder }), { 'shop/a': null })
    },
  ],
  [
    'a rule may name a service that is about to join, and takes effect only if that does',
    ['OPEN', 'DEP_NOT_READY', 'ACTIVE', 'POLICY_UNSATISFIABLE'],
    (scene) => {
      const first = scene.withShop().successor('store')
      const checks = [{ name: 'trial', by: [scene.id('store')] }]
      const rules = [usualRule({ paths: [scene.live('store/**')], checks })]
      const set = { [`/sys/policies/${scene.id('store')}`]: json({ format: 1, rules }) }
      const early = [scene.part(first, {}, { kind: 'policy', set }), scene.approve(scene.last)]
      const previousDigest = scene.harness.change(first).contentDigest
      scene.service('cart', {}, { changeId: first, revision: 2, previousDigest })
      return [...early, scene.approve(first), scene.standing(scene.last)]
    },
  ],
  [
    'a part outlasts the weakening delay of the first',
    ['APPROVED', 'ACTIVE'],
    (scene) => {
      const [first = '', second = ''] = partIds(sha256OfText(scene.name).slice(0, 16), 2)
      const rules = [
        rule('live', [scene.live('**')]),
        rule('slow', [`/sys/people/${scene.id('store')}`], { weakeningDelay: '7d' }),
      ]
      scene.withShop().document('policies', json({ format: 1, rules }))
      scene.service('store', {}, { changeId: first, ...scene.asserting(['shop']) })
      scene.copy(first, { 'store/a': 1 }, { changeId: second })
      for (const id of [first, second]) scene.approve(id)
      return [6 * day, day + minute].map((time) => {
        scene.after(time)
        return scene.harness.state(second)
      })
    },
  ],
]
