/** One change, as its signed bytes say, and the place to sign. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { openRevision } from '../../client/in-browser.js'
import {
  compareRevisions,
  contentMove,
  earlierDecision,
  escapeLine,
  escapeLines,
  groupSeats,
  isSameContent,
  plainWords,
  type TermDifference,
  type WriteDifference,
} from '../../client/review/index.js'
import type { RiskReport } from '../../risk/index.js'
import type { ChangeAnswer } from '../../server/admin/index.js'
import { shortCode } from '../../signing/index.js'
import type { ChangeView } from '../../state-machine/index.js'
import { Risk } from '../changes/change-table.js'
import { Decide, Moved, type DecideProps } from '../changes/decide.js'
import { changePath, openAnswer, type OpenedChange } from '../changes/open-answer.js'
import { Outcome, Said, Rollback } from '../changes/outcome.js'
import { useAnswer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { Id, StateBadge } from '../parts/badge.js'
import { momentText } from '../parts/text.js'
import { Time } from '../parts/time.js'
import { ValueDiff } from '../parts/value-diff.js'
import { updatedIndexOf, useLive } from '../store.js'

export function Change({ id }: { readonly id: string }) {
  const signer = useSigner()
  const clusterId = useLive(({ heard }) => heard?.status.cluster.id)
  // Only what happens to this change asks for it again, or a reconnect, which may have hidden that.
  const updated = useLive(() => updatedIndexOf(id))
  const snapshot = useLive(({ heard }) => heard?.snapshotVersion) ?? 0
  const path = clusterId === undefined ? null : changePath(id, signer?.person)
  const answer = useAnswer<ChangeAnswer>(path, `${String(updated)} ${String(snapshot)}`)
  if (clusterId === undefined) return null
  const asked = { changeId: id, clusterId: signer?.clusterId ?? clusterId }
  return <Answered answer={answer}>{(value) => <Opening answer={value} {...asked} />}</Answered>
}

function Opening({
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
  if (opened.kind === 'opened') return <Reading latest={opened.value} />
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

/** Keeps the revision that is being read on the page until its reader asks for the next one. */
function Reading({ latest: given }: { readonly latest: OpenedChange }) {
  const [read, setRead] = useState(given)
  const latest = read.change.updatedIndex > given.change.updatedIndex ? read : given
  const moved = contentMove(read, latest, momentText)
  useEffect(() => {
    if (moved === null) setRead(latest)
  }, [latest])
  const shown = moved === null ? latest : read
  return (
    <>
      {moved !== null && (
        <Moved
          moves={[moved]}
          revision={latest.change.revision}
          look={() => {
            setRead(latest)
          }}
        />
      )}
      <Opened shown={shown} latest={latest} look={setRead} />
    </>
  )
}

function Opened({ shown, latest, look }: DecideProps) {
  const { change, opened, diff, moved, report } = shown
  const { body, contentDigest, rationale, missing } = opened
  const by = body.sponsor === undefined ? body.person : `${body.person} for ${body.sponsor}`
  return (
    <article class="change">
      <header>
        <h1>{escapeLine(body.title)}</h1>
        <p class="byline">
          <StateBadge state={change.state} />
          <span>
            {body.kind} by {by}
          </span>
          <Time ms={change.openedAt} />
          <Id of={body.changeId} />
          {body.revision > 1 && <span>revision {body.revision}</span>}
        </p>
        {rationale !== undefined && <p class="rationale">{escapeLines(rationale)}</p>}
      </header>
      <div class="content">
        {moved.length > 0 && (
          <p class="notice">
            Somebody changed {moved.map(escapeLine).join(', ')} after this was proposed. The
            difference below is against the current values.
          </p>
        )}
        {missing.length > 0 && (
          <p class="failure">
            {missing.length === 1 ? 'A value is' : `${String(missing.length)} values are`} missing
            on this node. Do not approve a change that you cannot read in full.
          </p>
        )}
        <SinceRevision change={change} opened={opened} />
        {diff.map((item) => (
          <ValueDiff key={item.path} {...item} />
        ))}
        <Conditions body={body} />
        <Said change={change} />
      </div>
      <aside aria-label="Approvals and risk">
        <section class="code">
          <h2>Short code</h2>
          <p>
            <code title={contentDigest}>{shortCode(contentDigest)}</code>
          </p>
          <p class="quiet">
            Computed in this browser from the signed content. The author sees the same one.
          </p>
        </section>
        <Approvals change={change} />
        <Decide {...{ shown, latest, look }} />
        <Outcome change={change} />
        <RiskFindings change={change} report={report} />
        <Rollback change={change} />
      </aside>
    </article>
  )
}

/** What else the signature covers. */
function Conditions({ body }: { readonly body: OpenedChange['opened']['body'] }) {
  const { activate, schedule, stages = [], dependsOn = [], asserts = [] } = body
  const lines = [
    ...(activate === 'manual' ? ['Takes effect only when somebody activates it.'] : []),
    ...(schedule === undefined
      ? []
      : [`Not before ${new Date(schedule.notBefore).toLocaleString()}.`]),
    ...stages.map((stage, at) => {
      const whom =
        'share' in stage
          ? `${String(stage.share)} % of the units`
          : `units with ${stage.labels.map(({ name, value }) => `${name}=${value}`).join(' and ')}`
      return `${at === 0 ? 'Rolls out to' : 'Then to'} ${escapeLine(whom)} for ${stage.bake}.`
    }),
    ...(dependsOn.length === 0
      ? []
      : [`Only after ${dependsOn.map((id) => id.slice(0, 8)).join(', ')}.`]),
    ...asserts.map(
      ({ path, modRevision }) =>
        `Only if ${escapeLine(path)} is still at revision ${String(modRevision)}.`,
    ),
  ]
  if (lines.length === 0) return null
  return (
    <section>
      <h2>Conditions</h2>
      <ul>
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    </section>
  )
}

/**
 * What the latest revision does otherwise than an earlier one. Unfolded for those who decided about that one and
 * may have to decide again.
 */
function SinceRevision({ change, opened }: Pick<OpenedChange, 'change' | 'opened'>) {
  const person = useSigner()?.person
  const { revision, state } = change
  if (revision === 1) return null
  const isOpen = state === 'OPEN' || state === 'APPROVED'
  const own = person === undefined || !isOpen ? undefined : earlierDecision(change, person)
  const before = own?.revision ?? revision - 1
  const word = own?.decision === 'approve' ? 'approved' : 'rejected'
  const { clusterId } = opened.body
  const earlier = openRevision(change, { clusterId, revision: before })
  const difference = compareRevisions(earlier, opened, momentText)
  const { writes, rollbackWrites, terms } = difference
  return (
    <details class="since" open={own !== undefined} key={`${String(before)} ${String(revision)}`}>
      <summary>
        {own === undefined
          ? `Changed since revision ${String(before)}`
          : `Changed since revision ${String(before)}, which you ${word}`}
      </summary>
      {isSameContent(difference) && (
        <p>The content is the same. It is only based on newer values.</p>
      )}
      <Terms terms={terms} />
      <Writes writes={writes} />
      {rollbackWrites.length > 0 && <p>Changes to its rollback:</p>}
      <Writes writes={rollbackWrites} />
    </details>
  )
}

function Terms({ terms }: { readonly terms: readonly TermDifference[] }) {
  if (terms.length === 0) return null
  return (
    <ul>
      {terms.map(({ name, before, after }) => (
        <li key={name}>
          {name}: {before !== undefined && <del>{before}</del>}{' '}
          {after === undefined ? 'removed' : <ins>{after}</ins>}
        </li>
      ))}
    </ul>
  )
}

function Writes({ writes }: { readonly writes: readonly WriteDifference[] }) {
  return writes.map((write) => <ValueDiff key={write.path} {...write} />)
}

/** Which signatures the rules ask for, who has given them, and who can give the others. */
function Approvals({ change }: { readonly change: ChangeView }) {
  const { explanation, state, activation } = change
  const isOpen = state === 'OPEN' || state === 'APPROVED'
  const groups = groupSeats(explanation.seats)
  const { floor } = explanation
  if (!isOpen) {
    const people = [...new Set(activation?.counted.map(({ person }) => person))]
    if (people.length === 0) return null
    return (
      <section class="seats">
        <h2>Approved by</h2>
        <ul class="signatures">
          {people.map((person) => (
            <li key={person} class="signed">
              {escapeLine(person)}
            </li>
          ))}
        </ul>
      </section>
    )
  }
  return (
    <section class="seats">
      <h2>Approvals</h2>
      {groups.map(({ first, filledBy, empty, candidates }) => (
        <div key={`${first.policy}/${first.rule}/${String(first.line)}`}>
          <p>
            {filledBy.length} of {filledBy.length + empty} from <strong>{first.group}</strong>{' '}
            <span class="quiet">
              {first.policy}/{first.rule}
            </span>
          </p>
          <ul class="signatures">
            {filledBy.map((person) => (
              <li key={person} class="signed">
                {escapeLine(person)}
              </li>
            ))}
            {Array.from({ length: empty }, (_, at) => (
              <li key={at} class="missing" />
            ))}
          </ul>
          {empty > 0 && (
            <p class="quiet">
              {candidates.length === 0
                ? 'Nobody else can approve now.'
                : `Can approve: ${candidates.map(escapeLine).join(', ')}`}
            </p>
          )}
        </div>
      ))}
      {floor.have < floor.need && groups.every(({ empty }) => empty === 0) && (
        <p>
          The minimum number of approvals is {floor.need}. This change has {floor.have}.
        </p>
      )}
      {explanation.blocked
        .filter(({ code }) => code !== 'NOT_APPROVED')
        .map(({ code, message }) => (
          <p key={code} class="notice">
            {escapeLine(plainWords(message))} <code>{code}</code>
          </p>
        ))}
    </section>
  )
}

/** What an analyser has found, in the words that it signed. */
function RiskFindings({
  change,
  report,
}: {
  readonly change: ChangeView
  readonly report: RiskReport | null
}) {
  const isOpen = change.state === 'OPEN' || change.state === 'APPROVED'
  if (report === null) {
    if (!isOpen || change.tier === 'none') return null
    return (
      <section>
        <h2>Risk</h2>
        <p>No risk report yet. If you approve now, you have to approve again when it arrives.</p>
      </section>
    )
  }
  return (
    <section class="risk">
      <h2>
        Risk <Risk tier={report.tier} />
      </h2>
      {report.findings.length === 0 && <p class="quiet">No findings.</p>}
      <ul>
        {report.findings.map(({ ruleId, severity, path, message, advice }, at) => (
          <li key={at} class={severity}>
            <p>{escapeLine(message)}</p>
            {advice !== '' && <p class="quiet">{escapeLine(advice)}</p>}
            <p class="quiet">
              <code>{ruleId}</code>
              {path !== undefined && (
                <>
                  {' '}
                  at <code>{escapeLine(path)}</code>
                </>
              )}
            </p>
          </li>
        ))}
      </ul>
      {report.omitted > 0 && <p class="quiet">and {report.omitted} more</p>}
    </section>
  )
}
