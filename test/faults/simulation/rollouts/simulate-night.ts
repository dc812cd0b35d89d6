/** Lets one accident happen at one phase of a harmless change, and returns which promises of rollbacks that broke. */
import { glass } from '../../../support/state-machine/authority-stories.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import { day, json, minute, policy } from '../../../support/state-machine/harness.js'
import { accidentOf } from './simulate-accident.js'
import { watched } from './sim-cluster.js'
import { hasChange, type Replica } from './sim-fleet.js'
import { SimShop } from './sim-shop.js'

const path = '/prod/shop/tonight'
const stages = [10, 100].map((share) => ({ share, bake: '30s' }))
/** A replica has surely run a change well by then, also as an edge tells it. */
const provenMs = 14_000

function setRule(shop: SimShop, name: string, document: object): void {
  shop.cluster.activate('d'.repeat(32), { set: { [name]: json(document) }, kind: 'policy' })
}

const changes = {
  'a change': (shop) => shop.write([path]),
  'a staged change': (shop) => shop.write([path], stages),
  'a secret'(shop) {
    const sealed = { ciphertext: 'AAAA', keyReference: 'vault' }
    return shop.write([path], stages, { set: {}, ops: [{ action: 'put', path, sealed }] })
  },
  'a choice'(shop) {
    const until = shop.cluster.harness.now + day
    const choices = [[{ path, values: [false] }]]
    setRule(shop, '/sys/standing/off', {
      people: ['alice'],
      groups: [],
      until,
      perDay: 9,
      stages: 'none',
      choices,
    })
    return shop.write([path], undefined, { set: { [path]: false }, standing: 'off' })
  },
  'an emergency'(shop) {
    const rule = glass(path)
    const ratify = { need: rule.ratify?.need ?? [], within: '1h', else: 'inverse' } as const
    setRule(shop, '/sys/policies/glass', policy({ ...rule, ...watched, ratify }))
    return shop.write([path], undefined, emergency({ [path]: false }))
  },
} satisfies Record<string, (shop: SimShop) => string>

const outage =
  (ms: number) =>
  (shop: SimShop): void => {
    shop.setDependency('down')
    shop.cluster.clock.after(ms, () => {
      shop.setDependency('up')
    })
  }

/** `latest` is the replica that got the change last. */
const accidents = {
  'the database is away for a moment': outage(13_000),
  'the database is away for long': outage(2 * minute),
  'a host is lost'(shop, latest) {
    shop.fleets.shop.kill(latest, Infinity)
  },
  'most hosts are lost'(shop, latest) {
    for (const one of shop.replicas) if (one !== latest) shop.fleets.shop.kill(one, Infinity)
  },
  'one unit breaks'(_shop, latest) {
    latest.isBroken = true
  },
  'new replicas do not start'(shop) {
    const old = [...shop.replicas]
    for (let count = 0; count <= old.length; count++) shop.fleets.shop.add(0)
    for (const one of shop.replicas) one.isBroken = !old.includes(one)
  },
  'no unit survives a restart'(shop, latest) {
    shop.isBad = () => true
    shop.fleets.shop.restart(latest, 0)
  },
} satisfies Record<string, (shop: SimShop, latest: Replica) => void>

const phases = [
  'as the first unit takes it',
  'once that has run it well',
  'as the last unit takes it',
  'once all have run it well',
] as const

export interface Night {
  readonly change: keyof typeof changes
  readonly accident: keyof typeof accidents
  readonly phase: (typeof phases)[number]
}

export const nights = Object.keys(changes).flatMap((change) =>
  Object.keys(accidents).flatMap((accident) =>
    phases.map((phase) => ({ change, accident, phase }) as Night),
  ),
)

export async function simulateNight(
  { change, accident, phase }: Night,
  seed: number,
): Promise<readonly string[]> {
  const shop = new SimShop({ ...accidentOf(seed), size: 3 + (seed % 2) })
  const { clock } = shop.cluster
  await shop.open()
  const id = changes[change](shop)
  const takers = new Set<Replica>()
  const servedSince = new Map<Replica, number>()
  const proven = (): number =>
    [...servedSince.values()].filter((ms) => clock.nowMs >= ms + provenMs).length
  const isDue = (): boolean => {
    for (const one of shop.replicas) {
      if (hasChange(one.process?.program.loading, id)) takers.add(one)
      if (shop.runs(one, id) && !servedSince.has(one)) servedSince.set(one, clock.nowMs)
    }
    const count = phase.startsWith('as') ? takers.size : proven()
    return count >= (phases.indexOf(phase) < 2 ? 1 : shop.replicas.length)
  }
  await shop.expectWithin(5 * minute, isDue, 'the change did not arrive')
  const triggers = shop.cluster.harness.machine.reads.delivered(id)?.triggers ?? []
  shop.expect(triggers.length > 0, 'reports could not have undone it anyway')

  const isEverywhere = phase === 'once all have run it well'
  const mustStay = change.endsWith('change')
    ? isEverywhere && accident !== 'the database is away for long'
    : proven() > 0
  // Once nobody needs them, the old values stop working, as a retired password does.
  if (takers.size === shop.replicas.length) shop.isBad = (ids) => !ids.includes(id)
  for (const latest of [...takers].slice(-1)) accidents[accident](shop, latest)
  await shop.pass(3 * minute, () => shop.undone.length > 0)
  shop.harmed.clear()
  if (shop.undone.length > 0) await shop.pass(2 * minute)
  shop.expect(!mustStay || shop.undone.length === 0, 'an accident undid what had run well')
  shop.expect(
    shop.undone.every((one) => one === id),
    'an older change was undone',
  )
  shop.expect(shop.harmed.size === 0, 'a rollback harmed a healthy unit')
  return [...shop.broken]
}
