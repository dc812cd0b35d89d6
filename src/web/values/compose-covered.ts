/** Composes and previews a request as a choice under a standing approval if one covers it, and else as an ordinary change. */
import { CountersignError } from '../../base/errors.js'
import {
  composeProposal,
  findUses,
  nextRevisionOf,
  type NamedStanding,
  type Proposal,
  type ProposalRequest,
} from '../../client/api/in-browser.js'
import type { ChangeRequest, ClusterReads } from '../../client/changes/index.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { unusableText } from '../../domain/changes/index.js'
import { readReport } from '../../domain/risk/index.js'
import type { PreviewAnswer } from '../../server/api/status-port/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { preview } from '../keys/preview.js'
import type { PageSigner } from '../keys/signer.js'
import { valueIn } from '../settled.js'
import { withRequiredStages } from './required-stages.js'

type Request = ProposalRequest & Pick<ChangeRequest, 'changeId'> & { readonly title: string }

interface Composing {
  readonly signer: PageSigner
  /** For a revision: the change as it is now. */
  readonly replaced: OpenedChange | undefined
  readonly isOrdinary: boolean
  /** It writes the current values again, with another end. */
  readonly isExtension: boolean
  /** It has a purpose even if it alters no value. */
  readonly mayRepeat: boolean
  readonly client: ClusterReads
}

export interface CoveredDraft {
  readonly proposal: Proposal
  readonly answer: PreviewAnswer
  readonly use: NamedStanding | undefined
  /** Why standing approvals on its paths are not used. Safe to print. */
  readonly remarks: readonly string[]
}

export async function composeCovered(
  request: Request,
  composing: Composing,
): Promise<CoveredDraft> {
  const { signer, replaced, isOrdinary, client } = composing
  const mayBeChoice = !isOrdinary && replaced === undefined
  const { uses, misses } = mayBeChoice
    ? await findUses(client, request, signer.person, { namesOutdated: false })
    : { uses: [], misses: [] }
  const refusals: string[] = []
  for (const { approval: use, request: asUse } of uses) {
    if (use.document.choices === undefined) continue
    const tried = await previewed(asUse, composing)
    const { result } = tried.answer
    if (result.kind !== 'refused') return { ...tried, use, remarks: [] }
    refusals.push(unusableText(use.name, result.refusal))
  }
  const remarks = refusals.length > 0 ? refusals : misses
  return { ...(await previewed(request, composing)), use: undefined, remarks }
}

async function previewed(
  request: Request,
  composing: Composing,
): Promise<Pick<CoveredDraft, 'proposal' | 'answer'>> {
  const { isExtension, mayRepeat } = composing
  const attempt = async (asked: Request): Promise<Pick<CoveredDraft, 'proposal' | 'answer'>> => {
    const proposal = await composed(asked, composing)
    if (!mayRepeat && proposal.diff.every(({ before, after }) => isSameWritten(before, after))) {
      throw new CountersignError(
        'INPUT_INVALID',
        'This changes nothing, so there is nothing to propose.',
      )
    }
    return { proposal, answer: valueIn(await preview(proposal.message, composing.signer)) }
  }
  const first = await attempt(request)
  const { result } = first.answer
  const staged =
    (isExtension || request.standing !== undefined) && result.kind === 'refused'
      ? withRequiredStages(request, result.refusal)
      : undefined
  return staged === undefined ? first : attempt(staged)
}

function composed(request: Request, { signer, replaced, client }: Composing): Promise<Proposal> {
  const { clusterId, person, keyId } = signer
  return composeProposal(client, request, {
    clusterId,
    person,
    keyId,
    ...(request.changeId !== undefined && { changeId: request.changeId }),
    ...(replaced && nextRevisionOf(replaced.change, { clusterId })),
    // A choice has no risk report, and its approval decides on its stages.
    ...(request.standing === undefined && {
      rate: async (first) => readReport(valueIn(await preview(first, signer)).risk)?.tier,
      isAccepted: async (plain) => valueIn(await preview(plain, signer)).result.kind === 'accepted',
    }),
  })
}
