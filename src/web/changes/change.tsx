/** The view of one change, decoded from its signed bytes, with the buttons to sign. */
import { useLoginVerdict } from '../login/login-verdict.js'
import { ConfirmedKey } from '../login/confirmed-key.js'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { isOpen } from '../../core/approval/index.js'
import { contentMove } from '../../domain/review/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { isRolledBack, shownReport } from '../../domain/changes/index.js'
import { linkText } from '../../domain/promotions/index.js'
import type { ChangeAnswer } from '../../server/api/status-port/index.js'
import { shortCode } from '../../core/signing/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { Approvals } from './approvals.js'
import { startCheckWorker } from './call-check-worker.js'
import { ChangeHeader } from './change-header.js'
import { Checks } from './checks.js'
import { useMayComment } from './comment-form.js'
import { Concerns } from './concerns.js'
import { Conditions, furtherTerms, RollbackPlan } from './conditions.js'
import { Moved } from './confirm.js'
import { awaitsSignatures, Decide, type DecideProps } from './decide.js'
import { Differences } from './differences.js'
import { Discussion } from './discussion.js'
import { Forecast } from './forecast.js'
import { useVerified } from './old-values.js'
import { Objections } from './objections.js'
import { changePath, openAnswer, type OpenedChange } from './open-answer.js'
import { Outcome } from './outcome.js'
import { PathComments } from './path-comments.js'
import { PreviousVersions } from './previous-versions.js'
import { ApprovedElsewhere, Reach } from './reach.js'
import { findingsOf, RiskSummary, WithoutDetails } from './risk.js'
import { NotFound, ShortId } from './short-id.js'
import { SinceRevision } from './since-revision.js'
import { Timing } from './timing.js'
import { RollbackNotice } from '../find/rollback-notice.js'
import { RareActions } from '../follow-ups/links.js'
import { useAnswer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Advice } from '../parts/advice.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { Notice, Panel } from '../parts/layout.js'
import { momentText } from '../parts/moments.js'
import { Related } from '../related/related.js'
import { Sources } from './sources.js'
import { Replicas } from '../parts/replicas.js'
import { updatedIndexOf, useLive } from '../store.js'
import { useLooksForSimulation } from './simulation-looks.js'
import { Trials } from './trials.js'

export function Change({ id }: { readonly id: string }) {
  return /^[0-9a-f]{32}$/.test(id) ? <FetchedChange id={id} /> : <ShortId given={id} />
}

function FetchedChange({ id }: { readonly id: string }) {
  const signer = useSigner()
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  // Fetch again only when this change is updated, or after a reconnect that may have hidden an update.
  const updated = useLive(() => updatedIndexOf(id))
  const snapshot = useLive(({ nodeState }) => nodeState?.snapshotVersion) ?? 0
  // No event is sent when a deadline is set or a wait ends, so an open change is refetched as log time moves.
  const logTimeMs = useLive(({ nodeState }) => nodeState?.status.logTimeMs)
  const followed = useRef({ isOpen: true, logTimeMs })
  if (followed.current.isOpen) followed.current.logTimeMs = logTimeMs
  // The worker and the change load beside the node's state, because each would otherwise cost a round trip of its own.
  useEffect(startCheckWorker, [])
  const [looks, setLooks] = useState(0)
  const answer = useAnswer<ChangeAnswer>(
    changePath(id, signer?.person),
    [updated, snapshot, followed.current.logTimeMs, looks].join(),
  )
  useLooksForSimulation(answer.kind === 'ready' ? answer.value.change : undefined, () =>
    setLooks((count) => count + 1),
  )
  followed.current.isOpen = answer.kind !== 'ready' || isOpen(answer.value.change.state)
  if (clusterId === undefined) return null
  if (answer.kind === 'failed') return <NotFound given={id} failure={answer.failure} />
  const asked = { changeId: id, clusterId: signer?.clusterId ?? clusterId }
  return (
    <Answered answer={answer}>{(value) => <CheckedChange answer={value} {...asked} />}</Answered>
  )
}

function CheckedChange({
  answer,
  changeId,
  clusterId,
}: {
  readonly answer: ChangeAnswer
  readonly changeId: string
  readonly clusterId: string
}) {
  const opened = useMemo(
    () => openAnswer(answer, { changeId, clusterId }),
    [answer, changeId, clusterId],
  )
  if (opened.kind === 'ready') return <PinnedRevision latest={opened.value} />
  return (
    <>
      <h1>This change failed verification</h1>
      <FailureNote failure={opened.failure} />
      <p>
        Do not sign it, here or anywhere else. Check it on another node, and tell the operator of
        this node.
      </p>
    </>
  )
}

/** Keeps showing the revision that is being read until the user asks for the next one. */
function PinnedRevision({ latest: given }: { readonly latest: OpenedChange }) {
  const [read, setRead] = useState(given)
  const latest = read.change.updatedIndex > given.change.updatedIndex ? read : given
  const moved = contentMove(read, latest, momentText)
  useEffect(() => {
    if (moved === null) setRead(latest)
  }, [latest])
  const shown = useVerified(moved === null ? latest : read)
  if (shown === null) return <p class="quiet">Verifying the old values …</p>
  return (
    <>
      {moved !== null && (
        <Moved
          moves={[moved]}
          revision={latest.change.revision}
          onReview={() => {
            setRead(latest)
          }}
        />
      )}
      <ChangeSheet shown={shown} latest={latest} onReview={setRead} />
    </>
  )
}

function ChangeSheet({ shown, latest, onReview }: DecideProps) {
  const { change, opened, report } = shown
  const { body, contentDigest } = opened
  const person = useSigner()?.person
  const isReview = awaitsSignatures(change)
  const follows = isOpen(change) ? linkText(body) : undefined
  const replicas = change.activation && (
    <Replicas
      changeId={body.changeId}
      rules={change.rules}
      hasEnded={change.end?.state === 'ended'}
    />
  )
  const login = useLoginVerdict(body, isOpen(change) ? opened.idToken : undefined)
  return (
    <ConfirmedKey.Provider value={login?.keyId}>
      <article class={isReview ? 'change in-review' : 'change'} data-checked={shown.isChecked}>
        <ChangeHeader shown={shown} />
        <aside class="change-side" aria-label="State and signing">
          <div class="change-standing">
            <Outcome shown={shown} />
            <Approvals change={change} />
            <details class="change-code">
              <summary>
                <span class="quiet">Fingerprint</span> <code>{shortCode(contentDigest)}</code>
              </summary>
              <p class="quiet small">
                Computed in this browser from the signed content. The author sees the same one. In
                full, it is <code>{contentDigest}</code>.
              </p>
            </details>
            <RareActions change={change} />
          </div>
          <Decide key={person} {...{ shown, latest, onReview }} />
        </aside>
        <div class="content stack">
          {isRolledBack(change) && <RollbackNotice changeId={body.changeId} />}
          <Related to={{ changeId: body.changeId }} />
          {!isReview && replicas}
          {login !== undefined && (
            <Notice tone={login.keyId === undefined ? 'bad' : 'good'}>{login.text}</Notice>
          )}
          {isOpen(change) && <Reach body={body} />}
          {isReview && <ApprovedElsewhere body={body} />}
          <Objections shown={shown} />
          {follows !== undefined && (
            <p>
              <Advice of={follows} />
            </p>
          )}
          <Trials change={change} hasAdvice />
          <Concerns shown={shown} />
          <SinceRevision shown={shown} />
          <PreviousVersions shown={shown} />
          <Values shown={shown} />
        </div>
        <div class="content change-rest stack">
          {isReview && replicas}
          <Forecast key={contentDigest} of={change} />
          <Timing change={change} />
          <Conditions terms={furtherTerms(body)} />
          <Sources change={change} />
          <Checks change={change} />
          <Risk change={change} report={report} />
          <RollbackPlan shown={shown} />
          <Discussion shown={shown} />
        </div>
      </article>
    </ConfirmedKey.Provider>
  )
}

function Risk({ change, report }: Pick<OpenedChange, 'change' | 'report'>) {
  const signed = shownReport(change)
  if (signed === undefined) return null
  const source = (
    <p class="quiet small">
      By {escapeLine(signed.person)}.
      {!signed.counts && ' It came too late to change the required approvals.'}
    </p>
  )
  if (report === null) {
    return (
      <Panel title="Risk" actions={source}>
        <WithoutDetails tier={signed.tier} />
      </Panel>
    )
  }
  return (
    <RiskSummary report={report} paths={change.paths} isLate={!signed.counts}>
      {source}
    </RiskSummary>
  )
}

function Values({ shown }: { readonly shown: OpenedChange }) {
  const { change, opened, diff, moved, report } = shown
  const { missing } = opened
  const findings = useMemo(() => findingsOf(shown), [report, change, opened])
  const mayComment = useMayComment(change)
  return (
    <Panel title={titleOf(change)}>
      {moved.length > 0 && (
        <Notice tone="warn">
          Somebody changed {moved.map(escapeLine).join(', ')} after this was proposed. The
          difference below is against the values that it was proposed on.
        </Notice>
      )}
      {missing.length > 0 && (
        <Notice tone="bad">
          {missing.length === 1 ? 'A value is' : `${missing.length} values are`} missing on this
          node. Do not approve a change that you cannot read in full.
        </Notice>
      )}
      <Differences
        diff={diff}
        findings={findings}
        isLinked
        isPast={!isOpen(change)}
        beside={(path) => <PathComments {...{ shown, path, mayComment }} />}
      />
    </Panel>
  )
}

function titleOf(change: ChangeView): string {
  if (isOpen(change)) return 'What it changes'
  return change.activation === undefined ? 'What it would have changed' : 'What it changed'
}
