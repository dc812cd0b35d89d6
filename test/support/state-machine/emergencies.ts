/** A policy for emergencies: two people on call activate a change, and two leads ratify it within a day. */
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from './audit-harness.js'
import { exampleAgent, group, minute, person, policy } from './harness.js'
import type { ProposeFields, StateMachineHarness, HarnessOptions } from './harness.js'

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

export const withEmergencies: HarnessOptions = {
  humans,
  people: [exampleAgent, ...humans.map((id) => person(id))],
  groups: [group('oncall', ['alice', 'bob']), group('leads', ['alice', 'carol', 'dave', 'erin'])],
  policies: [{ name: 'break-glass', document: breakGlass }],
}

export function harnessOf(options: HarnessOptions = {}, level = 6): AuditHarness {
  const harness = new AuditHarness({ ...withEmergencies, ...options }, level)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, operators)
  harness.tick(minute)
  return harness
}

/** Activates an emergency change that alice proposes and bob approves, and returns its id. */
export function activeEmergency(
  harness: StateMachineHarness,
  set: Readonly<Record<string, Json>> = { '/prod/a': 2 },
) {
  return harness.carry(emergency(set), ['bob']).changeId
}
