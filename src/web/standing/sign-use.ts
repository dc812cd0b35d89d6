/** Signs a choice under a standing approval. It has no preview, which would cost a second touch of a passkey. */
import { allowsValue } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import {
  composeProposal,
  readFlagAt,
  requestOfUse,
  type ProposalRequest,
} from '../../client/api/in-browser.js'
import { isStepOf, stepOf } from '../../domain/flags/index.js'
import { listedFlagOf, outdatedStepsReason } from '../../domain/flags/words/index.js'
import type { EntryView, StandingView } from '../../domain/queries/index.js'
import { send, type PageSigner, type Submitted } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { valueIn } from '../settled.js'
import { withRequiredStages } from '../values/required-stages.js'

interface Use {
  readonly approval: StandingView
  readonly request: ProposalRequest
  /** The values that the person saw. The use replaces those or nothing. */
  readonly seen: ReadonlyMap<string, Pick<EntryView, 'modRevision'>>
  readonly signer: PageSigner
}

export async function signUse(use: Use): Promise<Submitted> {
  await refuseOutdatedSteps(use)
  const request = requestOfUse(use.approval, use.request)
  const sent = await attempt(use, request)
  const staged = sent.kind === 'failed' ? withRequiredStages(request, sent.failure) : undefined
  return valueIn(staged === undefined ? sent : await attempt(use, staged))
}

/** A button shows no difference, so a copy of a flag must not bring back rules that the flag has lost since. */
async function refuseOutdatedSteps({ approval: { name, document }, request }: Use): Promise<void> {
  const listed = document.choices?.flat().filter((one) => 'values' in one) ?? []
  for (const op of request.ops) {
    const step = 'value' in op ? stepOf(op.path, op.value) : undefined
    const isNamedByShare =
      step !== undefined &&
      listed.some(
        (one) =>
          one.path === op.path && allowsValue(one, step.value) && listedFlagOf(one) !== undefined,
      )
    const stored = isNamedByShare ? await readFlagAt(nodeClient, op.path) : undefined
    if (step !== undefined && stored?.path === op.path && !isStepOf(step, stored.value))
      throw new CountersignError(
        'NOT_COVERED',
        `Nothing was signed. ${outdatedStepsReason(name, op.path)}`,
      )
  }
}

async function attempt(
  { approval, seen, signer }: Use,
  request: ProposalRequest & { readonly title: string },
): ReturnType<typeof send> {
  const { clusterId, person, keyId } = signer
  const { message, diff } = await composeProposal(nodeClient, request, {
    clusterId,
    person,
    keyId,
    // A use has the stages for the risk tier of its approval.
    async rate() {
      const { tier, riskDigest } = (await nodeClient.getChange(approval.changeId)).value
      return tier === 'none' || riskDigest === 'none' ? undefined : tier
    },
  })
  const moved = diff.find(
    ({ path, modRevision }) => modRevision !== (seen.get(path)?.modRevision ?? 0),
  )
  if (moved === undefined) return send(message, signer)
  throw new CountersignError(
    'STALE_BASE',
    `Nothing was signed. ${moved.path} has changed since it was shown. Check its value, and try again.`,
  )
}
