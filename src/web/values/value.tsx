/** The view of one path: its current value, open proposals, and every write with its approvers. */
import { isLayoutPath, isSystemPath, restoreId } from '../../core/approval/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { flagSentencesOf } from '../../domain/review/index.js'
import { sealedReaders, valueLines } from '../../domain/differences/index.js'
import type { HistoryAnswer } from '../../server/api/status-port/index.js'
import { isRedactedContent, redactedText } from '../../base/redacted.js'
import type { HistoryView } from '../../domain/queries/index.js'
import { Pages } from '../find/pages.js'
import { RollbackNotice } from '../find/rollback-notice.js'
import { useAnswer } from '../http.js'
import { Answered, Empty } from '../parts/answered.js'
import { Notice, PageHeader, Panel } from '../parts/layout.js'
import { UnderStanding } from '../parts/routine-tags.js'
import { Age } from '../parts/time.js'
import { Replicas } from '../parts/replicas.js'
import { TitleLink } from '../parts/user-text.js'
import { ValueDiff } from '../parts/value-diff.js'
import { Related } from '../related/related.js'
import { linkTo, routeWith, type Query } from '../routes.js'
import { ServicesOfPath } from '../services/links.js'
import { InForce } from '../standing/in-force.js'
import { FreezeNotice } from '../timeline/freezes.js'
import { useValuesVersion } from '../settled.js'
import { PathTrail } from './path-trail.js'
import { ReceiptButton } from './receipt-button.js'
import { WriteReason } from './write-reason.js'

/** One more write is fetched, as the old value for the last diff on the page. */
const pageLength = 20

const isSetting = (path: string): boolean => !isSystemPath(path) && !isLayoutPath(path)

export function Value({ query: { path = '', before } }: { readonly query: Query }) {
  const version = useValuesVersion()
  const route = (from?: string) =>
    routeWith('/values/history', { path, limit: pageLength + 1, before: from })
  const newest = useAnswer<HistoryAnswer>(route(), version)
  const older = useAnswer<HistoryAnswer>(before === undefined ? null : route(before), version)
  const latest = newest.kind === 'ready' ? newest.value.writes[0] : undefined
  const isSet = latest !== undefined && latest.content.kind !== 'deleted'
  const isSealed = latest?.content.kind === 'sealed'
  return (
    <>
      <PageHeader
        title={escapeLine(path)}
        trail={
          <>
            <PathTrail of={path} />
            <ServicesOfPath path={path} />
          </>
        }
        actions={
          newest.kind === 'ready' && (
            <>
              {isSet && (
                <a class="button" href={linkTo(['propose'], { path, delete: 1 })}>
                  Propose to delete
                </a>
              )}
              {isSet && !isSealed && isSetting(path) && (
                <a class="button" href={linkTo(['switch'], { path })}>
                  Create a switch …
                </a>
              )}
              <a class="button first" href={linkTo(['propose'], { path })}>
                {isSealed ? 'Rotate' : isSet ? 'Propose a change' : 'Propose a value'}
              </a>
            </>
          )
        }
      />
      <Answered answer={newest}>
        {() => (
          <div class="stack">
            <RollbackNotice path={path} />
            <FreezeNotice path={path} />
            <Related to={{ path }} />
            <Panel title="Current value">
              <Current path={path} latest={latest} />
            </Panel>
            <InForce path={path} />
            {latest !== undefined && ![restoreId, ''].includes(latest.changeId) && (
              <Replicas changeId={latest.changeId} hasEnded={latest.isEnd === true} />
            )}
            {latest !== undefined && (
              <Panel title="History">
                <Answered answer={before === undefined ? newest : older}>
                  {(history) => <History {...history} latest={latest} before={before} />}
                </Answered>
              </Panel>
            )}
          </div>
        )}
      </Answered>
    </>
  )
}

function Current({
  path,
  latest,
}: {
  readonly path: string
  readonly latest?: HistoryView | undefined
}) {
  if (latest === undefined) {
    return (
      <Empty>
        Nothing was ever set here.{' '}
        <a href={linkTo(['values'], { prefix: `${path}/` })}>Look under this path</a>
      </Empty>
    )
  }
  const { content, rollout } = latest
  return (
    <div class="stack">
      {content.kind === 'deleted' && <p class="quiet">It was deleted.</p>}
      {content.kind === 'sealed' && (
        <p>
          A sealed secret. Only {sealedReaders(content)} can open it. The nodes and this page
          cannot.
        </p>
      )}
      {'value' in content && (
        <pre class="value-content" tabIndex={0} aria-label="Current value">
          {valueLines(content.value).join('\n')}
        </pre>
      )}
      {rollout !== undefined && (
        <Notice>
          Not all replicas have this yet.{' '}
          <a href={linkTo(['changes', rollout.changeId])}>
            The rollout is at stage {rollout.stage + 1} of {rollout.stages}
          </a>
          .
        </Notice>
      )}
    </div>
  )
}

function History({
  writes,
  next,
  latest,
  before,
}: HistoryAnswer & { readonly latest: HistoryView; readonly before: string | undefined }) {
  const shown = next === null ? writes : writes.slice(0, -1)
  return (
    <>
      <ol class="value-history">
        {shown.map((write, at) => (
          <Write
            key={write.modRevision}
            write={write}
            earlier={writes[at + 1]}
            isLatest={write.modRevision === latest.modRevision}
          />
        ))}
      </ol>
      <Pages
        before={before}
        next={next === null ? null : (shown.at(-1)?.modRevision ?? null)}
        linkFor={(from) => linkTo(['value'], { path: latest.path, before: from })}
      />
    </>
  )
}

function Write({
  write,
  earlier,
  isLatest,
}: {
  readonly write: HistoryView
  readonly earlier: HistoryView | undefined
  readonly isLatest: boolean
}) {
  const { path, changeId, title, at, author, content, modRevision } = write
  const isOfChange = changeId !== '' && changeId !== restoreId
  // A rollback's write has the id of the change that it undoes, and no author.
  const isActivation = isOfChange && author !== ''
  const isRedacted = title === redactedText
  const edit = {
    path,
    ...(earlier !== undefined && earlier.content.kind !== 'deleted' && { before: earlier.content }),
    ...(content.kind !== 'deleted' && { after: content }),
  }
  return (
    <li>
      <div class="value-write">
        <h3>
          {isOfChange && <TitleLink of={{ changeId, title }} />}
          {!isOfChange && (changeId === '' ? 'Set at genesis' : 'Written by a restore')}
        </h3>
        <p class="quiet">
          {changeId !== '' && <Age ms={at} />}
          {isActivation && ` by ${escapeLine(author)}`}
          {isActivation && write.standing !== undefined && (
            <>
              {' '}
              <UnderStanding name={write.standing} />
            </>
          )}
        </p>
      </div>
      <WriteReason write={write} />
      <ValueDiff {...edit} sentences={flagSentencesOf(edit)} />
      <div class="value-write">
        {isOfChange && <Signers {...write} />}
        <div class="row">
          {isActivation && !isRedacted && <ReceiptButton changeId={changeId} />}
          {isActivation && isLatest && (
            <a href={linkTo(['rollback'], { change: changeId })}>Roll back</a>
          )}
          {!isLatest && content.kind !== 'deleted' && !isRedactedContent(content) && (
            <a href={linkTo(['propose'], { path, from: modRevision })}>Propose this value</a>
          )}
        </div>
      </div>
    </li>
  )
}

function Signers({ author, approvers, isEnd = false }: HistoryView) {
  if (isEnd && approvers.length === 0) return <p class="quiet">Its time was over</p>
  if (approvers.length === 0) return author === '' ? <p class="quiet">Done automatically</p> : null
  const what = isEnd ? 'Ended early by' : author === '' ? 'Asked for by' : 'Approved by'
  return (
    <div class="row">
      <span class="quiet">{what}</span>
      <ul class="signatures" aria-label={what}>
        {approvers.map((person) => (
          <li key={person} class="signed">
            {escapeLine(person)}
          </li>
        ))}
      </ul>
    </div>
  )
}
