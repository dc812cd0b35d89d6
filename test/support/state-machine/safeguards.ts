/** A world of five operators, each of whom has a veto and can roll back alone, and the changes that remove one. */
import type { Group } from '../../../src/approval/index.js'
import type { Json } from '../../../src/signing/index.js'
import { json, minute, policy, rule, signerOf, World, type WorldOptions } from './harness.js'

const one = [{ count: 1, group: 'operators' }]
const alone = { veto: one, bake: { for: '1h' }, rollback: { plan: 'inverse', by: one } } as const

export function safeWorld(featureLevel = 11, options: WorldOptions = {}): World {
  const world = new World({
    humans: ['alice', 'bob', 'carol', 'dave', 'erin'],
    governance: alone,
    policies: [
      { name: 'deployments', document: policy(rule('deployments', ['/deployments/**'], alone)) },
    ],
    ...options,
    genesis: { featureLevel, ...options.genesis },
  })
  world.tick(minute)
  return world
}

export const image = (n: number): string => `/deployments/shop/sha256-${`${n}`.repeat(64)}`

type Writes = Record<string, Json>

function edited(world: World, path: string, fields: object): Writes {
  return { [path]: json({ ...(world.value(path) as object), ...fields }) }
}

export function revoking(world: World, id: string): Writes {
  return edited(world, `/sys/keys/${signerOf(id).keyId}`, { status: 'revoked' })
}

export function suspending(world: World, id: string): Writes {
  return edited(world, `/sys/people/${id}`, { status: 'suspended' })
}

export function leaving(world: World, id: string): Writes {
  const path = '/sys/groups/operators'
  const { members } = world.value(path) as unknown as Group
  return edited(world, path, { members: members.filter((member) => member !== id) })
}
