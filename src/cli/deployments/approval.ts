/** The options and the output that `gate` and `verify-artifact` share. */
import { Option } from 'commander'
import { shortId } from '../../base/short-id.js'
import { distanceText, timeText } from '../../base/time-text.js'
import type { VerifiedApproval } from '../../tasks/pipeline-gate/index.js'
import { fact } from '../present/review.js'
import { escapeLine, flatLines, type Style } from '../terminal-text.js'

export const policyOption = [
  '--policy <file>',
  'trust the logs and witnesses of this trust policy, instead of genesis.json',
] as const

/** Offers no level below `certified`: the signature of a single node is never enough to deploy. */
export function provenLevelOption(): Option {
  return new Option('--level <level>', 'signed by a majority of the nodes, or also by witnesses')
    .choices(['certified', 'witnessed'])
    .default('certified')
}

export function approvalJson(approval: VerifiedApproval, receiptFile: string): object {
  const { deployment, changeId, revision, signed, restoredAt = null, endsAt } = approval
  return {
    ...deployment,
    source: deployment.source ?? {},
    path: approval.path,
    changeId,
    revision,
    author: signed?.author ?? null,
    approvers: signed?.approvers ?? [],
    at: signed?.at ?? null,
    emergency: signed?.emergency ?? null,
    ...(signed?.standing && { standing: signed.standing }),
    ...(endsAt !== undefined && { endsAt }),
    restoredAt,
    receiptFile,
    keysFrom: approval.keysFrom,
  }
}

export function approvalLines(
  { deployment, changeId, signed, restoredAt, endsAt, keysFrom }: VerifiedApproval,
  receiptFile: string,
  { style, nowMs }: { readonly style: Style; readonly nowMs: number },
): string[] {
  const { artifact, digest, target, source = {} } = deployment
  const from = [source.repository, source.commit].filter((each) => each !== undefined).join(' ')
  const when = (ms: number): string => `${timeText(ms)} (${distanceText(ms, nowMs)})`
  let approved = 'before the cluster was restored; the signed restore has it'
  if (restoredAt !== undefined) {
    approved = `earlier; the rollback of that change restored it, ${when(restoredAt)}`
  } else if (signed !== null)
    approved = `by ${signed.approvers.join(', ')}, in effect since ${when(signed.at)}`
  const by = restoredAt === undefined ? signed?.emergency?.ratifiedBy.join(', ') : undefined
  const standing = signed?.standing
  return flatLines([
    `${style.green('approved')}  ${escapeLine(artifact)} for ${target}`,
    fact('digest', digest),
    from !== '' && fact('source', escapeLine(from)),
    fact('change', `${shortId(changeId)}${signed ? `, proposed by ${signed.author}` : ''}`),
    fact('approved', approved),
    standing !== undefined &&
      fact(
        'under',
        `the standing approval ${standing.name}, approved by ${standing.approvers.join(', ')}`,
      ),
    endsAt !== undefined && fact('ends', when(endsAt)),
    by !== undefined &&
      fact('emergency', by === '' ? style.yellow('not ratified') : `ratified by ${by}`),
    keysFrom === 'nodes' &&
      fact('keys', style.yellow('on the word of the nodes, not verified from genesis')),
    fact('receipt', `${escapeLine(receiptFile)}, verified`),
  ])
}
