/** A world with a rule for emergencies: two on call act, two leads ratify within a day. */
import { encodeDetached, type Json } from '../../../src/signing/index.js'
import { AuditedWorld } from './audit-harness.js'
import { exampleAgent, group, minute, person, policy } from './harness.js'
import type { ProposeFields, World, WorldOptions } from './harness.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
export const operators = ['carol', 'dave']

export const breakGlass = policy({
  id: 'break-glass',
  kind: 'emergency',
  paths: ['/prod/**'],
  propose: { groups: ['oncall'] },
  need: [{ count: 1, group: 'oncall' }],
  ttl: '2h',
  ratify: { need: [{ count: 2, group: 'leads' }], within: '24h', else: 'inverse' },
})

export const why = encodeDetached('Payments are down', '00'.repeat(16))

export function emergency(set: Readonly<Record<string, Json>>, by = 'alice'): ProposeFields {
  return { by, set, kind: 'emergency', rationaleDigest: why.digest, detached: [why.bytes] }
}

export const withEmergencies: WorldOptions = {
  humans,
  people: [exampleAgent, ...humans.map((id) => person(id))],
  groups: [group('oncall', ['alice', 'bob']), group('leads', ['alice', 'carol', 'dave', 'erin'])],
  policies: [{ name: 'break-glass', document: breakGlass }],
}

export function worldOf(options: WorldOptions = {}, level = 6): AuditedWorld {
  const world = new AuditedWorld({ ...withEmergencies, ...options }, level)
  world.tick(minute)
  world.carry({ by: 'alice', set: { '/prod/a': 1 } }, operators)
  world.tick(minute)
  return world
}

/** One that is active: alice proposed it, bob approved. */
export function broken(world: World, set: Readonly<Record<string, Json>> = { '/prod/a': 2 }) {
  return world.carry(emergency(set), ['bob']).changeId
}
