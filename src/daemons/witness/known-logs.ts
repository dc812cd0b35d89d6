/**
 * The log keys that a witness accepts: those in its configuration, and those of the nodes to which they have handed
 * over. Nothing is stored, because a node sends the proof again whenever its checkpoint is refused for its keys.
 */
import type { TrustPolicy, WitnessedLog } from '../../core/audit/index.js'
import { laterNodesProof, policyFor, type NodesProof } from '../../core/audit/receipt/index.js'
import { encodeVerifierKey } from '../../core/signing/index.js'

export class KnownLogs {
  readonly #configured: ReadonlyMap<string, WitnessedLog>
  readonly #learned = new Map<string, WitnessedLog & { readonly proof: NodesProof }>()

  constructor(configured: ReadonlyMap<string, WitnessedLog>) {
    this.#configured = configured
  }

  get(origin: string): WitnessedLog | undefined {
    return this.#learned.get(origin) ?? this.#configured.get(origin)
  }

  /** Returns false unless `bytes` prove that the known nodes have handed over. */
  learn(origin: string, bytes: Uint8Array): boolean {
    const { keys: configured = [], restore } = this.#configured.get(origin) ?? {}
    const policy: TrustPolicy = {
      logs: configured.map((key) => ({ key })),
      witnesses: new Map(),
      groups: new Map(),
      quorum: null,
      restores: restore === undefined ? [] : [restore],
    }
    const proof = laterNodesProof(bytes, this.#learned.get(origin)?.proof ?? null, {
      origin,
      policy,
    })
    if (proof === null) return false
    const followed = policyFor({ origin }, policy, proof)
    const all = [...configured, ...followed.logs.map(({ key }) => key)]
    const keys = [...new Map(all.map((key) => [encodeVerifierKey(key), key])).values()]
    this.#learned.set(origin, { origin, keys, proof })
    return true
  }
}
