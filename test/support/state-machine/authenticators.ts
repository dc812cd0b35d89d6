/** A world whose people have passkeys and security keys beside their key files. */
import { SoftAuthenticator } from '../../../cluster/harness/soft-authenticator.js'
import type { PersonKey } from '../../../src/approval/index.js'
import type { Signer } from '../../../src/signing/index.js'
import type { Applied } from '../../../src/state-machine/index.js'
import { ReceiptWorld } from './receipt-harness.js'
import { json, minute, policy, rule, type World, type WorldOptions } from './harness.js'

export const deviceBound = { keys: 'device-bound' } as const

export function documentOf(world: World, by: string, key: SoftAuthenticator): PersonKey {
  return { ...world.newKey(by, key), ...key.description }
}

export function proposeKey(world: World, document: PersonKey) {
  return world.propose({ by: 'alice', set: { [`/sys/keys/${document.keyId}`]: json(document) } })
}

/** Registered by an approved change, and acknowledged. */
export function register(world: World, by: string, key: SoftAuthenticator): SoftAuthenticator {
  const set = { [`/sys/keys/${key.keyId}`]: json(documentOf(world, by, key)) }
  world.carry({ by: 'alice', set }, ['bob', 'carol'])
  world.tick()
  world.acknowledge(by, key)
  return key
}

export function approve(world: World, by: string, changeId: string, signer: Signer): Applied {
  return world.decide('approve', by, changeId, {}, signer)
}

/** Each of the three has a device-bound key, and carol a synced passkey too. */
export function keyedWorld(options: WorldOptions = {}) {
  const world = new ReceiptWorld(options, 10)
  world.tick(minute)
  const synced = new SoftAuthenticator('webauthn-ed25519', 'synced', { deviceBound: 'no' })
  return {
    world,
    alice: register(world, 'alice', new SoftAuthenticator('sk-ssh-es256', 'alice')),
    bob: register(world, 'bob', new SoftAuthenticator('webauthn-es256', 'bob')),
    carol: register(world, 'carol', new SoftAuthenticator('sk-ssh-ed25519', 'carol')),
    synced: register(world, 'carol', synced),
  }
}

export const vaultPolicy = {
  '/sys/policies/vault': json(policy(rule('vault', ['/vault/**'], deviceBound))),
}

export function guardVault(world: World): void {
  world.carry({ by: 'alice', set: vaultPolicy }, ['bob', 'carol'])
}
