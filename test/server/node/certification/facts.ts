/** Builds the AuditFacts that a state machine would report, for nodes with real keys. */
import type { AuditFacts } from '../../../../src/core/state-machine/index.js'
import type { AuditKeys } from '../../../../src/server/node/membership/identity.js'
import { rawPublicKey, sha256, type Signer } from '../../../../src/core/signing/index.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'

export const origin = 'example/c1'

export const keysOfNodes = (ids: readonly string[]): ReadonlyMap<string, AuditKeys> =>
  new Map(ids.map((id) => [id, { log: generateSigner(), cosigner: generateSigner() }]))

export function factsOf(
  keys: ReadonlyMap<string, AuditKeys>,
  change: Partial<AuditFacts> = {},
): AuditFacts {
  return {
    origin,
    size: 10,
    root: rootAt(10),
    frontier: [],
    post: new Uint8Array(32),
    certified: null,
    keys: [...keys].map(([node, { log, cosigner }]) => {
      return { node, logKey: rawOf(log), cosignerKey: rawOf(cosigner), fromSize: 0 }
    }),
    cosignQuorum: 2,
    wantsCheckpoint: true,
    ...change,
  }
}

/** Returns a made-up root that differs for each size and `branch`. */
export function rootAt(size: number, branch = 'main'): Uint8Array {
  return sha256(Buffer.from(`${branch} ${size}`))
}

export function rawOf({ publicKeySpki }: Signer): Uint8Array {
  return rawPublicKey(publicKeySpki) ?? new Uint8Array()
}
