/**
 * First values, and paths that no service reads, keep their stages if a running replica reads them after all. The state
 * machine does not know the replicas, so the node that gets such a proposal refuses it, and clients then add the stages.
 */
import {
  isWithin,
  planText,
  requiredPlan,
  type Path,
  type ProposeBody,
  type Tier,
} from '../../../core/approval/index.js'
import { toBuffer } from '../../../base/bytes.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { Reach } from '../../../domain/rollouts/index.js'
import type { ReplicasPort } from '../../node/ports/index.js'
import type { ChangeView, MachineReads } from '../../../domain/queries/index.js'
import { payloadWord, type Envelope } from '../../../core/signing/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import { decodeProposal } from './decode-proposal.js'
import type { SubmitCheck } from './submit-checks.js'

export type SkippedStagesReads = Pick<
  MachineReads,
  'skippedStages' | 'isInEmptyScope' | 'isUnread' | 'preview'
>

type Fleet = Pick<ReplicasPort, 'units'> & { hasUnits(): boolean }

const basePrefix = '"base":[{"modRevision":'
const pathField = ',"path":"'

export class SkippedStagesCheck implements SubmitCheck {
  readonly #fleet: Fleet
  readonly #reads: SkippedStagesReads

  constructor(fleet: Fleet, reads: SkippedStagesReads) {
    this.#fleet = fleet
    this.#reads = reads
  }

  /** Returns null for all that the state machine refuses, so only somebody who may propose learns about the replicas. */
  *refusalOf(command: Command, tier: Tier): Steps<Refusal | null> {
    if (command.kind !== 'submit' || !this.mayApply(command)) return null
    const { result, rules } = yield* paced(() => this.#reads.preview(command))
    const stages = result.kind === 'accepted' ? requiredPlan(rules, tier) : undefined
    const body = stages && decodeProposal(command.envelope)
    const skipped = body && (yield* paced(() => this.#reads.skippedStages(body, command.detached)))
    if (!skipped || skipped.isProposed) return null
    if (!skipped.hasRival && !(yield* this.#isRead(body, skipped.folder))) return null
    const why = skipped.hasRival
      ? 'Another open change already has first values for this service'
      : 'Running replicas already read these paths'
    const asking = rules.filter((one) => requiredPlan([one], tier) !== undefined)
    return refusal('STAGES_REQUIRED', `${why}, so this change needs stages: ${planText(stages)}`, {
      stages,
      tier,
      rules: asking.map(({ policy, rule }) => `${policy}/${rule.id}`),
    })
  }

  /** Replicas may start, or first be heard, while the change waits for its approvals. */
  *warningsAbout(
    {
      envelope,
      detached,
    }: { readonly envelope: Envelope; readonly detached: readonly Uint8Array[] },
    { rules, tier }: Pick<ChangeView, 'rules' | 'tier'>,
  ): Steps<readonly string[]> {
    if (!this.mayApply({ kind: 'submit', envelope, detached })) return []
    const body = requiredPlan(rules, tier === 'none' ? 'low' : tier) && decodeProposal(envelope)
    const skipped = body && (yield* paced(() => this.#reads.skippedStages(body, detached)))
    if (!skipped || !(yield* this.#isRead(body, skipped.folder))) return []
    return [
      `These ${skipped.folder === undefined ? '' : 'first '}values have no stages, but running replicas read them. To add the stages, its author can run \`countersign revise\`.`,
    ]
  }

  isUnread(paths: readonly Path[]): boolean {
    return this.#reads.isUnread(paths)
  }

  /** Every proposal passes here, so it is not decoded. Its canonical bytes list the written paths first, under `base`. */
  mayApply(command: Command): boolean {
    if (command.kind !== 'submit' || payloadWord(command.envelope.type) !== 'propose') return false
    const bytes = toBuffer(command.envelope.body)
    const base = bytes.indexOf(basePrefix)
    if (base < 0) return false
    const from = bytes.indexOf(pathField, base) + pathField.length
    const path = bytes.toString('utf8', from, bytes.indexOf('"', from))
    const isNew = bytes.toString('utf8', base + basePrefix.length, from - pathField.length) === '0'
    if (isNew && this.#reads.isInEmptyScope(path)) return true
    return this.#fleet.hasUnits() && this.isUnread([path])
  }

  *#isRead({ ops }: ProposeBody, folder: string | undefined): Steps<boolean> {
    const paths = ops.map(({ path }) => path)
    const reach = new Reach({ delivery: { changeId: '', moves: [] }, paths })
    const running = yield* filterInSteps(yield* this.#fleet.units(), (replica) => {
      if (replica.presence === 'left' || replica.isReplaced || !reach.isReadBy(replica))
        return false
      // A reader without reports does not say whether it runs. If it reads only this folder, it has nothing to run with.
      if (replica.presence === 'unreporting')
        return folder === undefined || replica.reads.some((one) => !isWithin([folder], one))
      return replica.revision > 0 && replica.isWaiting !== true
    })
    return running.length > 0
  }
}
