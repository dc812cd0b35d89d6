/** People with passkeys and security keys in addition to their key files. */
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import type { PersonKey } from '../../../src/core/approval/index.js'
import type { Signer } from '../../../src/core/signing/index.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { ReceiptHarness } from './receipt-harness.js'
import {
  json,
  minute,
  policy,
  rule,
  type StateMachineHarness,
  type HarnessOptions,
} from './harness.js'

export const deviceBound = { keys: 'device-bound' } as const

export function documentOf(
  harness: StateMachineHarness,
  by: string,
  key: SoftAuthenticator,
): PersonKey {
  return { ...harness.newKey(by, key), ...key.description }
}

export function proposeKey(harness: StateMachineHarness, document: PersonKey) {
  return harness.propose({ by: 'alice', set: { [`/sys/keys/${document.keyId}`]: json(document) } })
}

/** Registers the key by an approved change, and acknowledges it. */
export function register(
  harness: StateMachineHarness,
  by: string,
  key: SoftAuthenticator,
): SoftAuthenticator {
  const set = { [`/sys/keys/${key.keyId}`]: json(documentOf(harness, by, key)) }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  harness.tick()
  harness.acknowledge(by, key)
  return key
}

export function approve(
  harness: StateMachineHarness,
  by: string,
  changeId: string,
  signer: Signer,
): Applied {
  return harness.decide('approve', by, changeId, {}, signer)
}

/** Returns a harness in which each person has a device-bound key, and carol also a synced passkey. */
export function keyedHarness(options: HarnessOptions = {}) {
  const harness = new ReceiptHarness(options, 10)
  harness.tick(minute)
  const synced = new SoftAuthenticator('webauthn-ed25519', 'synced', { deviceBound: 'no' })
  return {
    harness,
    alice: register(harness, 'alice', new SoftAuthenticator('sk-ssh-es256', 'alice')),
    bob: register(harness, 'bob', new SoftAuthenticator('webauthn-es256', 'bob')),
    carol: register(harness, 'carol', new SoftAuthenticator('sk-ssh-ed25519', 'carol')),
    synced: register(harness, 'carol', synced),
  }
}

export const vaultPolicy = {
  '/sys/policies/vault': json(policy(rule('vault', ['/vault/**'], deviceBound))),
}

export function guardVault(harness: StateMachineHarness): void {
  harness.carry({ by: 'alice', set: vaultPolicy }, ['bob', 'carol'])
}
