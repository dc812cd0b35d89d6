/** One change of a batch. No dialog follows, so nothing that is signed is folded. */
import { counted } from '../../base/wording.js'
import { consequenceOf, rulesText } from '../../domain/review/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { linkText } from '../../domain/promotions/index.js'
import { timingText } from '../../domain/changes/index.js'
import { shortCode } from '../../core/signing/index.js'
import { Folders, missingReason } from '../changes/change-header.js'
import { Checks } from '../changes/checks.js'
import { setbacks } from '../changes/concerns.js'
import { furtherTerms, PlannedWrites, TermLine, termRows } from '../changes/conditions.js'
import { Differences } from '../changes/differences.js'
import { Objections } from '../changes/objections.js'
import { VersionList } from '../changes/previous-versions.js'
import { findingsOf, RiskLine } from '../changes/risk.js'
import type { Signed } from '../changes/sign-shown.js'
import { SinceRevision } from '../changes/since-revision.js'
import { FailureNote } from '../parts/answered.js'
import { Id } from '../parts/badge.js'
import { Notice } from '../parts/layout.js'
import { momentText } from '../parts/moments.js'
import { capitalised } from '../parts/phrases.js'
import { Facts } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { UserProse, UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import type { BatchChange } from './load-batch.js'
import { whyUnsigned } from './sign-batch.js'
import { Trials } from '../changes/trials.js'

interface Props {
  readonly shown: BatchChange
  /** The first change of its entry. Its title and reason are not repeated. */
  readonly first: BatchChange
  readonly person: string
  readonly result: Signed | undefined
}

export function ChangeInBatch({ shown, first, person, result }: Props) {
  const { change, opened, diff, versions } = shown
  const { body } = opened
  const terms = furtherTerms(body)
  const isRepeated =
    shown !== first && opened.rationale !== undefined && opened.rationale === first.opened.rationale
  const link = linkTo(['changes', body.changeId])
  const follows = linkText(body)
  const comments = change.comments?.length ?? 0
  return (
    <div class="batch-change">
      {body.title !== first.opened.body.title && (
        <h3>
          <UserText of={body.title} />
        </h3>
      )}
      <p class="row quiet">
        <Folders diff={diff} />
        {body.kind !== 'config' && <span class="tag">{body.kind}</span>}
        <span>
          {escapeLine(body.person)}, <Age ms={change.openedAt} />
        </span>
        <Id of={body.changeId} to={link} />
        <TermLine body={body} field="ticket" />
        {comments > 0 && <a href={link}>{counted(comments, 'comment')}</a>}
      </p>
      {body.rationaleDigest !== undefined && !isRepeated && (
        <div class="change-reason" role="group" aria-label="Reason">
          <UserProse of={opened.rationale?.trim() ?? missingReason} />
        </div>
      )}
      {follows !== undefined && <p>{follows}</p>}
      <Objections shown={shown} />
      {setbacks(change).map(({ label, text }) => (
        <Notice key={label} tone="warn">
          {capitalised(label)}: {escapeLine(text)}
        </Notice>
      ))}
      <SinceRevision shown={shown} />
      <Trials change={change} />
      <Differences diff={diff} findings={findingsOf(shown)} />
      <VersionList versions={versions} />
      <RiskLine shown={shown} />
      <Checks change={change} />
      {terms.length > 0 && <Facts label="Also signed" rows={termRows(terms)} />}
      {shown.rollbackDiff.length > 0 && <PlannedWrites shown={shown} />}
      <p class="quiet small">
        Fingerprint <code>{shortCode(opened.contentDigest)}</code>. Rules: {rulesText(change)}.
      </p>
      <Effect shown={shown} person={person} result={result} />
    </div>
  )
}

/** What the approval will do, or what has come of it. */
function Effect({ shown, person, result }: Omit<Props, 'first'>) {
  if (result?.kind === 'signed') return <Notice tone="good">{result.text}</Notice>
  if (result?.kind === 'moved') {
    return <Notice tone="bad">Not signed. {whyUnsigned(shown, result.now, person)}</Notice>
  }
  const { text, waitsFor } = consequenceOf('approve', shown, person, momentText)
  return (
    <>
      <Notice>
        {text} {waitsFor ?? timingText(shown.change)}
      </Notice>
      {result !== undefined && <FailureNote failure={result.failure} />}
    </>
  )
}
