/** Signs a choice under a standing approval. It has no preview, which would cost a second touch of a passkey. */
import { CountersignError } from '../../base/errors.js'
import { composeProposal, requestOfUse, type ProposalRequest } from '../../client/api/in-browser.js'
import { stepOf } from '../../domain/flags/index.js'
import { outdatedStepsReason } from '../../domain/wording/documents/index.js'
import type { EntryView, StandingView } from '../../domain/queries/index.js'
import { send, type Signer, type Submitted } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { valueIn } from '../settled.js'
import { withRequiredStages } from '../values/required-stages.js'
import { findOutdatedSteps } from './outdated-steps.js'

interface Use {
  readonly approval: StandingView
  readonly request: ProposalRequest
  /** The values that the person saw. The use replaces those or nothing. */
  readonly seen: ReadonlyMap<string, Pick<EntryView, 'modRevision'>>
  readonly signer: Signer
}

export async function signUse(use: Use): Promise<Submitted> {
  await refuseOutdatedSteps(use)
  const request = requestOfUse(use.approval, use.request)
  const sent = await attempt(use, request)
  const staged = sent.kind === 'failed' ? withRequiredStages(request, sent.failure) : undefined
  return valueIn(staged === undefined ? sent : await attempt(use, staged))
}

/** A button shows no difference, so it must not bring back rules that a flag has lost since its steps were approved. */
async function refuseOutdatedSteps({ approval, request }: Use): Promise<void> {
  const paths = request.ops.flatMap((op) =>
    'value' in op && stepOf(op.path, op.value) !== undefined ? op.path : [],
  )
  const [outdated] = await findOutdatedSteps([approval], paths)
  if (outdated === undefined) return
  const why = outdatedStepsReason(outdated.name, outdated.path)
  throw new CountersignError('NOT_COVERED', `Nothing was signed. ${why}`)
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
