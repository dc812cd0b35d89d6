/** Reads the policy and the approvals from the verified copy. All reads are synchronous and from memory. */
import type { Id, Path, Reader } from '../../../core/approval/index.js'
import { releasePath } from '../../../domain/kubernetes/index.js'
import {
  checkDeployment,
  deploymentPath,
  type DeploymentKey,
  type NotApproved,
} from '../../../domain/deployments/index.js'
import type { Copy } from '../../edge/index.js'
import { isActivePerson } from '../../../server/api/access/index.js'
import { admissionLimits } from './limits.js'
import { readPolicy, type Policy } from './policy.js'
import { ReleaseHistory, type Releases } from './release-history.js'

export type PolicyState =
  | { readonly kind: 'active'; readonly policy: Policy; readonly faults: readonly string[] }
  | { readonly kind: 'invalid'; readonly faults: readonly string[] }
  /** `starting`: the copy is not complete yet. `restricted`: the webhook may not read the path. */
  | { readonly kind: 'starting' | 'missing' | 'restricted' }

export type KnownApproval =
  | { readonly kind: 'approved'; readonly changeId: string }
  | { readonly kind: 'restricted' }
  | NotApproved

export interface AdmissionState {
  readonly policyPath: Path
  readonly state: PolicyState
  readonly nowMs: number
  readonly ageMs: number
  /** True if this process has long waited for a newer checkpoint. No restart or wrong clock then explains the age. */
  readonly isCutOff: boolean
  approvalOf(key: DeploymentKey): KnownApproval
  releasesOf(target: string): Releases | 'restricted'
}

export function policyIfStale({ state, ageMs }: AdmissionState): Policy | null {
  return state.kind === 'active' && ageMs > state.policy.staleAfterMs ? state.policy : null
}

interface Sources {
  readonly copy: Copy
  readonly policyPath: Path
  /** The person that the copy reads as, or null for anonymous reads. */
  readonly reader: Id | null
  /** The replica whose stage counts. Without one, a staged change counts in its last stage. */
  readonly unit?: Reader | undefined
  /** The time since the copy last got a newer checkpoint, or since the start. */
  readonly silentMs: () => number
}

export class CopyReader {
  readonly #sources: Sources
  #isOpen: ((path: Path) => boolean) | null = null
  /** Parsed policies, keyed by their entry. The view replaces the entry object on each write. */
  readonly #policies = new WeakMap<object, PolicyState>()
  readonly #releases = new ReleaseHistory()

  constructor(sources: Sources) {
    this.#sources = sources
  }

  /** Call this in the same event-loop iteration in which the view changes. */
  changed(): void {
    this.#isOpen = null
    this.#releases.changed()
  }

  now(): AdmissionState {
    const { copy, policyPath, silentMs, unit } = this.#sources
    const nowMs = copy.nowMs()
    return {
      policyPath,
      state: this.#policyState(),
      nowMs,
      ageMs: copy.edgeData.ageMs(nowMs),
      isCutOff: silentMs() > admissionLimits.silenceMs,
      approvalOf: (key) => this.#approvalOf(key),
      releasesOf: (target) =>
        this.#mayRead(releasePath(target))
          ? this.#releases.of(target, copy.edgeData.view, unit)
          : 'restricted',
    }
  }

  #policyState(): PolicyState {
    const { copy, policyPath, unit } = this.#sources
    if (copy.edgeData.confirmed === null) return { kind: 'starting' }
    if (!this.#mayRead(policyPath)) return { kind: 'restricted' }
    const entry = copy.edgeData.view.get(policyPath, unit)
    if (entry === undefined) return { kind: 'missing' }
    let state = this.#policies.get(entry)
    if (state === undefined) {
      const { content } = entry
      const { policy, faults } =
        content.kind === 'sealed'
          ? { policy: null, faults: ['it is sealed'] }
          : readPolicy(content.value)
      state = policy === null ? { kind: 'invalid', faults } : { kind: 'active', policy, faults }
      this.#policies.set(entry, state)
    }
    return state
  }

  #approvalOf(key: DeploymentKey): KnownApproval {
    const { view } = this.#sources.copy.edgeData
    const path = deploymentPath(key)
    if (!this.#mayRead(path)) return { kind: 'restricted' }
    const entry = view.get(path, this.#sources.unit)
    // A staged revocation may have reached this replica before the others.
    const isGone = view.isDeleted(path) || view.get(path) !== undefined
    const deleted = isGone ? ({ path, content: { kind: 'deleted' } } as const) : null
    const found = checkDeployment(entry ?? deleted, key)
    return found.kind === 'approved' ? { kind: 'approved', changeId: entry?.changeId ?? '' } : found
  }

  /** The copy keeps values from before a path was restricted, but misses later revocations. Do not use them. */
  #mayRead(path: Path): boolean {
    const { copy, reader } = this.#sources
    const { view } = copy.edgeData
    this.#isOpen ??= view.filterFor(
      reader !== null && isActivePerson(view, reader) ? reader : null,
    ).sees
    // A skipped change may be a revocation too.
    return this.#isOpen(path) && copy.edgeData.skipped.skips.at(path) === undefined
  }
}
