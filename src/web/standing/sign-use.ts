/** Signs a choice under a standing approval. It has no preview, which would cost a second touch of a passkey. */
import { CountersignError } from '../../base/errors.js'
import { composeProposal, requestOfUse, type ProposalRequest } from '../../client/api/in-browser.js'
import type { EntryView, StandingView } from '../../domain/queries/index.js'
import { nodeChanges } from '../changes/objections.js'
import { send, type Signer, type Submitted } from '../keys/signer.js'
import { valueIn } from '../values/node-values.js'
import { proposalSource, withRequiredStages } from '../values/proposal-source.js'

interface Use {
  readonly approval: StandingView
  readonly request: ProposalRequest
  /** The values that the person saw. The use replaces those or nothing. */
  readonly seen: ReadonlyMap<string, Pick<EntryView, 'modRevision'>>
  readonly signer: Signer
  readonly logTimeMs: number
}

export async function signUse(use: Use): Promise<Submitted> {
  const request = requestOfUse(use.approval, use.request)
  const sent = await attempt(use, request)
  const staged = sent.kind === 'failed' ? withRequiredStages(request, sent.failure) : undefined
  return valueIn(staged === undefined ? sent : await attempt(use, staged))
}

async function attempt(
  { approval, seen, signer, logTimeMs }: Use,
  request: ProposalRequest & { readonly title: string },
): ReturnType<typeof send> {
  const { clusterId, person, keyId } = signer
  const { message, diff } = await composeProposal(proposalSource(logTimeMs), request, {
    clusterId,
    person,
    keyId,
    // A use has the stages for the risk tier of its approval.
    async rate() {
      const { tier, riskDigest } = (await nodeChanges.getChange(approval.changeId)).value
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
