/** Five operators who can each veto and roll back alone, and the changes that remove one of them. */
import type { Group } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import {
  json,
  minute,
  policy,
  rule,
  signerOf,
  StateMachineHarness,
  type HarnessOptions,
} from './harness.js'

const one = [{ count: 1, group: 'operators' }]
const alone = { veto: one, bake: { for: '1h' }, rollback: { plan: 'inverse', by: one } } as const

export function safeHarness(featureLevel = 11, options: HarnessOptions = {}): StateMachineHarness {
  const harness = new StateMachineHarness({
    humans: ['alice', 'bob', 'carol', 'dave', 'erin'],
    governance: alone,
    policies: [
      { name: 'deployments', document: policy(rule('deployments', ['/deployments/**'], alone)) },
    ],
    ...options,
    genesis: { featureLevel, ...options.genesis },
  })
  harness.tick(minute)
  return harness
}

export const image = (n: number): string => `/deployments/shop/sha256-${`${n}`.repeat(64)}`

type Writes = Record<string, Json>

function edited(harness: StateMachineHarness, path: string, fields: object): Writes {
  return { [path]: json({ ...(harness.value(path) as object), ...fields }) }
}

export function revoking(harness: StateMachineHarness, id: string): Writes {
  return edited(harness, `/sys/keys/${signerOf(id).keyId}`, { status: 'revoked' })
}

export function suspending(harness: StateMachineHarness, id: string): Writes {
  return edited(harness, `/sys/people/${id}`, { status: 'suspended' })
}

export function leaving(harness: StateMachineHarness, id: string): Writes {
  const path = '/sys/groups/operators'
  const { members } = harness.value(path) as unknown as Group
  return edited(harness, path, { members: members.filter((member) => member !== id) })
}
