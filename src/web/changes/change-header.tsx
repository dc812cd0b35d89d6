/** What stands above the difference of a change: what it is, where it writes, who wants it and why. */
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { isOpen, standingWrittenBy } from '../../core/approval/index.js'
import { promotedIn, promotionLink } from '../../base/stored-marks.js'
import { firstFew } from '../../base/wording.js'
import { escapeLine } from '../../domain/wording/index.js'
import { shownReport } from '../../domain/changes/index.js'
import { signedRating } from '../../domain/risk/words/index.js'
import { hasOnlySecrets } from '../../domain/risk/index.js'
import { standingText } from '../../domain/governance/index.js'
import { falseAlarmsIn } from '../../domain/risk/index.js'
import { Id, StateBadge } from '../parts/badge.js'
import { PageHeader } from '../parts/layout.js'
import { momentText } from '../parts/moments.js'
import { RiskTag } from '../parts/risk-tag.js'
import { EndTag } from '../parts/routine-tags.js'
import { Age } from '../parts/time.js'
import { UserProse, UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { ToService } from '../services/links.js'
import { Deadline } from './approvals.js'
import { TermLine } from './conditions.js'
import type { OpenedChange } from './open-answer.js'
import { foldersMax, writtenFolders } from './written-folders.js'

export function ChangeHeader({ shown }: { readonly shown: OpenedChange }) {
  const { change, opened, diff } = shown
  const { body } = opened
  const signed = shownReport(change)
  const risk = signed === undefined ? null : { tier: signed.tier, rating: signedRating(signed) }
  const approval = standingWrittenBy(body.ops)
  return (
    <PageHeader title={<UserText of={body.title} />}>
      {approval !== undefined && <p class="standing-lead">{standingText(approval, momentText)}</p>}
      <StateBadge of={change} />
      <Folders diff={diff} />
      {body.kind !== 'config' && (
        <span class={body.kind === 'emergency' ? 'tag warn' : 'tag'}>{body.kind}</span>
      )}
      <RiskTag risk={risk} isAwaited={isOpen(change) && !hasOnlySecrets(body)} />
      <span>
        <strong>{escapeLine(body.person)}</strong> proposed this <Age ms={change.openedAt} />
      </span>
      {body.revision > 1 && <span>Revision {body.revision}</span>}
      <Deadline change={change} />
      <EndTag end={change.end} />
      <Id of={body.changeId} />
      <TermLine body={body} field="ticket" />
      {body.rationaleDigest !== undefined && <Reason text={opened.rationale?.trim()} />}
    </PageHeader>
  )
}

/** The environment comes from the signed paths, because a title can claim any. */
export function Folders({ diff }: Pick<OpenedChange, 'diff'>) {
  const folders = useMemo(() => writtenFolders(diff.map(({ path }) => path)), [diff])
  return (
    <>
      {folders.slice(0, foldersMax).map((folder) => (
        <code key={folder} class="change-folder">
          <ToService of={{ folder: `${folder}/` }}>{escapeLine(folder)}</ToService>
        </code>
      ))}
      {folders.length > foldersMax && <strong>and {folders.length - foldersMax} more</strong>}
    </>
  )
}

/** Returns one line of 200 characters or two of 100, so that no reason pushes the difference off a phone's screen. */
export function reasonStart(reason: string): string {
  return /^(.{0,100}\n.{1,100}|.{0,200})/u.exec(reason)?.[0] ?? ''
}

export const missingReason = 'The reason is not available. Only its hash is signed.'

function Reason({ text }: { readonly text: string | undefined }) {
  const [isWhole, setWhole] = useState(false)
  if (text === undefined) {
    return <p class="change-reason">{missingReason}</p>
  }
  const start = reasonStart(text)
  const isLong = start !== text
  // A long reason must not hide that its author has overruled the secret scanner.
  const shownMarks = falseAlarmsIn(isWhole ? text : start)
  const folded = [...falseAlarmsIn(text)].filter((path) => !shownMarks.has(path))
  return (
    <div class="change-reason" role="group" aria-label="Reason">
      <UserProse of={isLong && !isWhole ? `${start} …` : text} lineOf={withSourceLink} />
      {folded.length > 0 && <UserProse of={`Not a secret: ${firstFew(folded, 3)}`} />}
      {isLong && (
        <button type="button" class="plain" onClick={() => setWhole(!isWhole)}>
          {isWhole ? 'Show less' : 'Show the whole reason'}
        </button>
      )}
    </div>
  )
}

/** A promotion names its source by the whole id, which a link says in less room. */
function withSourceLink(line: string): ComponentChildren {
  const [id] = promotedIn(line)
  if (id === undefined || !line.startsWith(promotionLink(id))) return line
  return (
    <>
      Promotes{' '}
      <a href={linkTo(['changes', id])} title={id}>
        an earlier change
      </a>
      {line.slice(promotionLink(id).length)}
    </>
  )
}
