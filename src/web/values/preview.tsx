import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Refusal } from '../../base/errors.js'
import { conditionTerms, originTerms, planDiff } from '../../domain/review/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { groupApprovals, needText, timingText } from '../../domain/changes/index.js'
import { staysForSecretText } from '../../domain/rollbacks/index.js'
import { hasOnlySecrets, readReport, type RiskReport } from '../../domain/risk/index.js'
import { shortCode } from '../../core/signing/index.js'
import { Conditions, inLocalTime, RollbackTerms, termRows } from '../changes/conditions.js'
import { Forecast } from '../changes/forecast.js'
import { Differences } from '../changes/differences.js'
import { isBesideLine, RiskSummary } from '../changes/risk.js'
import { useSignatoryText } from '../changes/signatory.js'
import type { Failure } from '../http.js'
import { isStuckBy, Unconfirmed, useObstacles } from '../keys/can-sign.js'
import { send, type PageSigner } from '../keys/signer.js'
import { Advice } from '../parts/advice.js'
import { FailureNote } from '../parts/answered.js'
import { Notice, Panel } from '../parts/layout.js'
import { UnderStanding } from '../parts/routine-tags.js'
import { Facts } from '../parts/table.js'
import { UserProse, UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'
import { settle, valueIn } from '../settled.js'
import type { PreparedProposal } from './prepare.js'
import { ApprovalsRestart, SinceReplaced } from './revising.js'

/** For a view that proposes several changes, one after the other. */
export interface PreviewSeries {
  /** Called in place of opening the change. */
  readonly proposed?: ((changeId: string) => void) | undefined
  /** Returns what to show in place of a refusal that another step can lift. */
  readonly instead?: ((refusal: Refusal) => ComponentChildren) | undefined
}

interface PreviewsProps {
  readonly series: PreviewSeries | undefined
  /** The changes that one click signs, in this order. */
  readonly all: readonly PreparedProposal[]
  /** True if the form has proposed other changes already. */
  readonly isContinued: boolean
  readonly signer: PageSigner
  /** Called with true on the click, and with false if something was not proposed. */
  readonly signing: (isSigning: boolean) => void
  /** Called when the cluster has accepted a proposal, with those that are still to be sent. */
  readonly sent: (accepted: PreparedProposal, rest: readonly PreparedProposal[]) => void
  /** Previews it again without its standing approval. */
  readonly askOrdinary: () => void
}

type PreviewProps = PreviewsProps & { readonly prepared: PreparedProposal }

export const isAccepted = ({ answer }: PreparedProposal): boolean =>
  answer.result.kind === 'accepted'

export function Previews(props: PreviewsProps) {
  const { all } = props
  return (
    <>
      {all.length > 1 && (
        <Notice>
          These are {all.length} changes, because their values have different environments or
          readers. Each is approved, takes effect and is rolled back on its own.
        </Notice>
      )}
      {all.map((prepared, at) => (
        <div key={prepared.message.body.changeId} class="stack">
          {all.length > 1 && (
            <h2 class="propose-part">
              <span class="quiet">
                {at + 1} of {all.length}
              </span>{' '}
              <UserText of={prepared.message.body.title} />
            </h2>
          )}
          <Preview {...props} prepared={prepared} />
        </div>
      ))}
    </>
  )
}

function Preview(props: PreviewProps) {
  const { message, diff, rollbackDiff, answer, warnings, replaced, use } = props.prepared
  const report = readReport(answer.risk)
  const instead = answer.result.kind === 'refused' && props.series?.instead?.(answer.result.refusal)
  if (instead) return <>{instead}</>
  return (
    <>
      {answer.result.kind === 'refused' && (
        <Notice tone="bad">
          <span title={answer.result.refusal.code}>
            This would be refused.{' '}
            <Advice of={escapeLine(plainWords(answer.result.refusal.message))} />
          </span>
        </Notice>
      )}
      {warnings.map((text) => (
        <Notice key={text} tone="warn">
          <Advice of={text} />
        </Notice>
      ))}
      {replaced && <SinceReplaced replaced={replaced} prepared={props.prepared} />}
      <Panel title="Difference">
        <Differences diff={diff} findings={report?.findings.filter(isBesideLine) ?? []} />
      </Panel>
      {rollbackDiff.length > 0 && (
        <Panel title="A rollback would write">
          <Differences diff={rollbackDiff} describes={planDiff(diff, rollbackDiff)} />
        </Panel>
      )}
      {report !== null && <RiskSummary report={report} paths={diff.map(({ path }) => path)} />}
      <Forecast key={JSON.stringify(message.body.stages)} of={answer} />
      <Conditions terms={conditionTerms(inLocalTime(message.body))} />
      {answer.result.kind === 'accepted' && (
        <Panel title="When you sign">
          <div class="stack">
            {use !== undefined && (
              <Notice>
                This takes effect when you sign, <UnderStanding name={use.name} />.{' '}
                <button type="button" class="plain" onClick={props.askOrdinary}>
                  Ask for the usual approvals instead
                </button>
              </Notice>
            )}
            <Terms prepared={props.prepared} report={report} />
            {replaced && <ApprovalsRestart change={replaced.change} />}
            {props.prepared === props.all.at(-1) && props.all.every(isAccepted) && (
              <Sign {...props} />
            )}
          </div>
        </Panel>
      )}
    </>
  )
}

function Terms({
  prepared,
  report,
}: {
  readonly prepared: PreparedProposal
  readonly report: RiskReport | null
}) {
  const { rules, explanation, wayBack: rollback } = prepared.answer
  const { body, digest } = prepared.message
  const needs = rules.map(({ policy, rule }) => (
    <p key={`${policy}/${rule.id}`} title={`Rule ${policy}/${rule.id}`}>
      {needText(rule, report?.tier, body.kind)}
    </p>
  ))
  const able = new Set(
    groupApprovals(explanation?.seats ?? []).flatMap(({ candidates }) => candidates),
  )
  const waits = (explanation?.blocked ?? []).filter(({ code }) => code !== 'NOT_APPROVED')
  const timing = timingText(prepared.answer)
  const isEmergency = body.kind === 'emergency'
  const unlessRatified =
    prepared.answer.wayBack?.why === 'secret'
      ? staysForSecretText
      : 'It is rolled back unless it is ratified in time.'
  return (
    <Facts
      label="Terms"
      rows={[
        prepared.isReasonExtended ? ['Whole reason', <UserProse of={prepared.rationale} />] : null,
        ['Needs', prepared.use === undefined ? needs : 'Nobody else'],
        isEmergency ? ['Emergency', unlessRatified] : null,
        able.size === 0 ? null : ['Can approve', [...able].map(escapeLine).join(', ')],
        timing === undefined ? null : ['Timing', timing],
        waits.length === 0
          ? null
          : [
              'Waits',
              waits.map(({ code, message }) => (
                <p key={code}>
                  <Advice of={escapeLine(plainWords(message))} />
                </p>
              )),
            ],
        report === null && prepared.use === undefined
          ? ['Risk', hasOnlySecrets(body) ? 'Secrets cannot be analysed.' : 'No report yet.']
          : null,
        rollback === undefined
          ? null
          : [
              'To undo it',
              <RollbackTerms rollback={rollback} isStaged={body.stages !== undefined} />,
            ],
        ...termRows(originTerms(inLocalTime(body))),
        ['Fingerprint', <code>{shortCode(digest)}</code>],
      ]}
    />
  )
}

const movedCodes: ReadonlySet<string> = new Set(['STALE_BASE', 'ASSERT_FAILED'])

function Sign({ prepared, all, isContinued, signer, signing, sent, series }: PreviewProps) {
  const { message } = prepared
  const isUse = all.some(({ use }) => use !== undefined)
  const [isSending, setSending] = useState(false)
  const [failure, setFailure] = useState<Failure | null>(null)
  const [index, setIndex] = useState<number | null>(null)
  const signsAs = useSignatoryText(message.body)
  // The form above says what the obstacle is.
  const obstacle = useObstacles()('propose')
  const canSign = obstacle === null && !isSending
  const isStuck = isStuckBy(obstacle, isSending)
  const { revision } = message.body
  const verb = isUse ? 'apply' : 'propose'
  const single = revision === 1 ? `Sign and ${verb}` : `Sign revision ${revision}`
  const label = all.length === 1 ? single : `Sign ${all.length} changes`
  const change = linkTo(['changes', message.body.changeId])
  // The answer came from the leader, and this node may not have applied the entry yet.
  const isKnownHere = useLive(
    ({ nodeState }) => index !== null && (nodeState?.revision ?? 0) >= index,
  )
  useEffect(() => {
    if (!isKnownHere) return
    if (series?.proposed) series.proposed(message.body.changeId)
    else location.replace(change)
  }, [isKnownHere])
  // A retry after a lost answer sends the same bytes, so a second click cannot create a second change.
  const sign = async (): Promise<void> => {
    setSending(true)
    signing(true)
    const answer = await settle(async () => {
      for (const [at, earlier] of all.slice(0, -1).entries()) {
        valueIn(await send(earlier.message, signer))
        sent(earlier, all.slice(at + 1))
      }
      return valueIn(await send(message, signer))
    })
    setSending(false)
    signing(answer.kind !== 'failed')
    setFailure(answer.kind === 'failed' ? answer.failure : null)
    if (answer.kind === 'failed') return
    sent(prepared, [])
    setIndex(answer.value.index)
  }
  if (index !== null) {
    return (
      <p role="status">
        Proposed. <a href={change}>Open the change</a>
      </p>
    )
  }
  if (failure !== null && movedCodes.has(failure.code)) {
    return (
      <Notice tone="bad">
        Nothing {isContinued && 'more '}was proposed. Somebody changed one of these values first.
        Preview again to see what you would overwrite.
      </Notice>
    )
  }
  return (
    <>
      {failure !== null && <FailureNote failure={failure} />}
      {isStuck && <Unconfirmed />}
      <p class="buttons">
        <button type="button" class="first" disabled={!canSign} onClick={() => void sign()}>
          {isSending && !isStuck ? 'Signing …' : label}
        </button>
        {!isUse && <span class="quiet">This is not an approval.</span>}
      </p>
      <p class="quiet small">{signsAs}</p>
    </>
  )
}
