/**
 * Keeps the stages of a service's first values if a running unit reads them. The state machine does not know the units,
 * so the node that gets a proposal refuses it, and clients then add the stages.
 */
import {
  isWithin,
  planText,
  requiredPlan,
  type ProposeBody,
  type Tier,
} from '../../../core/approval/index.js'
import { toBuffer } from '../../../base/bytes.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { isWaiting, Reach } from '../../../domain/rollouts/index.js'
import type { UnitsPort } from '../../node/ports/index.js'
import type { ChangeView, MachineReads } from '../../../domain/queries/index.js'
import { payloadWord, type Envelope } from '../../../core/signing/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import { decodeProposal } from './decode-proposal.js'
import type { SubmitCheck } from './submit-checks.js'

export type FirstValuesReads = Pick<MachineReads, 'firstValues' | 'isInEmptyScope' | 'preview'>

const firstNewPath = '"base":[{"modRevision":0,"path":"'

export class FirstValuesCheck implements SubmitCheck {
  readonly #fleet: Pick<UnitsPort, 'units'>
  readonly #reads: FirstValuesReads

  constructor(fleet: Pick<UnitsPort, 'units'>, reads: FirstValuesReads) {
    this.#fleet = fleet
    this.#reads = reads
  }

  /** Returns null for all that the state machine refuses, so only somebody who may propose learns about the units. */
  *refusalOf(command: Command, tier: Tier): Steps<Refusal | null> {
    if (command.kind !== 'submit' || !this.mayApply(command)) return null
    const { result, rules } = yield* paced(() => this.#reads.preview(command))
    const stages = result.kind === 'accepted' ? requiredPlan(rules, tier) : undefined
    const body = stages && decodeProposal(command.envelope)
    const first = body && (yield* paced(() => this.#reads.firstValues(body)))
    if (!first || first.isProposed) return null
    if (!first.hasRival && !(yield* this.#isRead(body, first.folder))) return null
    const why = first.hasRival
      ? 'Another open change already has first values for this service'
      : 'Running replicas already read these paths'
    const asking = rules.filter((one) => requiredPlan([one], tier) !== undefined)
    return refusal('STAGES_REQUIRED', `${why}, so this change needs stages: ${planText(stages)}`, {
      stages,
      tier,
      rules: asking.map(({ policy, rule }) => `${policy}/${rule.id}`),
    })
  }

  /** Units may start, or first be heard, while the change waits for its approvals. */
  *warningsAbout(
    envelope: Envelope,
    { rules, tier }: Pick<ChangeView, 'rules' | 'tier'>,
  ): Steps<readonly string[]> {
    if (!this.mayApply({ kind: 'submit', envelope, detached: [] })) return []
    const body = requiredPlan(rules, tier === 'none' ? 'low' : tier) && decodeProposal(envelope)
    const first = body && (yield* paced(() => this.#reads.firstValues(body)))
    if (!first || !(yield* this.#isRead(body, first.folder))) return []
    return [
      'These first values have no stages, but running replicas read them. To add the stages, its author can run `countersign revise`.',
    ]
  }

  /** Every proposal passes here, so it is not decoded. Its canonical bytes list the written paths first, under `base`. */
  mayApply(command: Command): boolean {
    if (command.kind !== 'submit' || payloadWord(command.envelope.type) !== 'propose') return false
    const bytes = toBuffer(command.envelope.body)
    const from = bytes.indexOf(firstNewPath) + firstNewPath.length
    if (from < firstNewPath.length) return false
    return this.#reads.isInEmptyScope(bytes.toString('utf8', from, bytes.indexOf('"', from)))
  }

  *#isRead({ ops }: ProposeBody, folder: string): Steps<boolean> {
    const paths = ops.map(({ path }) => path)
    const reach = new Reach({ delivery: { changeId: '', moves: [] }, paths })
    const running = yield* filterInSteps(yield* this.#fleet.units(), (unit) => {
      if (unit.presence === 'left' || unit.isReplaced || !reach.isReadBy(unit)) return false
      // A reader without reports does not say whether it runs. If it reads only this folder, it has nothing to run with.
      if (unit.presence === 'unreporting') return unit.reads.some((one) => !isWithin([folder], one))
      return unit.revision > 0 && !isWaiting(unit)
    })
    return running.length > 0
  }
}
