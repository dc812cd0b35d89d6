/** What each node contributes to the cluster's protection, and what the rules need (docs/operating/monitoring.md#protection). */
import { membersOf, type Line, type Person } from '../../../core/approval/index.js'
import type {
  DetectorState,
  GivenSetting,
  NodeProtection,
  ProtectionView,
  RollbackNeed,
} from '../../../domain/queries/index.js'
import type { PresentState } from '../../node/ports/index.js'
import { governedIn } from '../invitations/index.js'

export interface ProtectionOptions {
  readonly present: Pick<PresentState, 'get' | 'list' | 'revision'>
  readonly nodeId: string
  /** Empty if the node has no such key. */
  readonly detectorKeyId: string
  readonly analyserKeyId: string
  readonly mode: 'act' | 'watch'
  readonly settings: readonly GivenSetting[]
}

/** More than a valid configuration has. */
const settingsMax = 400

export class Protection {
  readonly #options: ProtectionOptions
  readonly #ofPeers = new Map<string, NodeProtection>()
  #needs: { readonly revision: number; readonly all: readonly RollbackNeed[] } | undefined

  constructor(options: ProtectionOptions) {
    this.#options = options
  }

  view(): ProtectionView {
    const { present } = this.#options
    const revision = present.revision()
    if (this.#needs?.revision !== revision) this.#needs = { revision, all: rollbackNeeds(present) }
    const automation = present.get('/sys/cluster/automation', 'tree')?.content
    return {
      nodes: [this.#own(), ...this.#ofPeers.values()],
      rollbackNeeds: this.#needs.all,
      isAutomationOff: automation?.kind === 'value' && automation.value === 'off',
    }
  }

  /** Keeps only what the peer says about itself. */
  learn(peer: string, view: ProtectionView | undefined): void {
    const said = view?.nodes.find(({ nodeId }) => nodeId === peer)
    if (said === undefined) this.#ofPeers.delete(peer)
    else this.#ofPeers.set(peer, { ...said, settings: said.settings.slice(0, settingsMax) })
  }

  keepOnly(peers: readonly string[]): void {
    for (const id of this.#ofPeers.keys()) if (!peers.includes(id)) this.#ofPeers.delete(id)
  }

  differsFrom(peer: string): boolean {
    const said = this.#ofPeers.get(peer)
    const facts = ({ detector, hasAnalyser, settings }: NodeProtection): string =>
      JSON.stringify([detector, hasAnalyser, settings.map(({ key, item }) => [key, item])])
    return said !== undefined && facts(said) !== facts(this.#own())
  }

  #own(): NodeProtection {
    const { nodeId, analyserKeyId, settings } = this.#options
    const hasAnalyser = this.#holderOf(analyserKeyId) !== undefined
    return { nodeId, detector: this.#detector(), hasAnalyser, settings }
  }

  #detector(): DetectorState {
    const { present, nodeId, detectorKeyId, mode } = this.#options
    if (detectorKeyId === '') return 'no-key'
    const isPending = present.get(`/sys/keys/${detectorKeyId}`, 'tree')?.key?.state === 'pending'
    if (isPending || this.#holderOf(detectorKeyId)?.node !== nodeId) return 'unregistered'
    return mode === 'act' ? 'acts' : 'watches'
  }

  /** Returns undefined unless the key and its service are both active. */
  #holderOf(keyId: string): Person | undefined {
    const governed = governedIn(this.#options.present)
    const key = keyId === '' ? undefined : governed.key(keyId)
    const person = key?.status === 'active' ? governed.person(key.person) : undefined
    return person?.status === 'active' ? person : undefined
  }
}

/** Any one line of a rule is enough, so each rule gives the line that can spare the most detectors. */
function rollbackNeeds(present: ProtectionOptions['present']): readonly RollbackNeed[] {
  const governed = governedIn(present)
  const needOf = ({ count, group }: Line): RollbackNeed => ({
    count,
    nodes: [...membersOf(governed, group)]
      .flatMap((id) => governed.person(id)?.node ?? [])
      .filter((id) => governed.node(id) !== undefined),
  })
  const spare = ({ count, nodes }: RollbackNeed): number => nodes.length - count
  const linesOfRules = [...governed.policies()]
    .flatMap(({ document }) => document.rules)
    .flatMap(({ rollback }) => (rollback?.plan === 'inverse' ? [rollback.by] : []))
  return [...new Map(linesOfRules.map((lines) => [JSON.stringify(lines), lines])).values()].flatMap(
    (lines) =>
      lines
        .map(needOf)
        .filter(({ nodes }) => nodes.length > 0)
        .sort((a, b) => spare(b) - spare(a))
        .slice(0, 1),
  )
}
