/** Promotes a change or a folder to the next environment: first the choice of values, then the proposal. */
import { useState } from 'preact/hooks'
import { firstFew } from '../../base/wording.js'
import {
  isTakenByName,
  keptTexts,
  leftOutTexts,
  type PromotionCandidate,
} from '../../client/changes/index.js'
import { folderOfLayout, isLayoutPath } from '../../core/approval/index.js'
import { flagWordsOf } from '../../domain/flags/words/index.js'
import { contentLine, valueIn } from '../../domain/differences/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { useSigner } from '../keys/signer.js'
import { Advice } from '../parts/advice.js'
import { Answered, Empty, FailureNote } from '../parts/answered.js'
import { ChangeLink } from '../parts/change-link.js'
import { Notice, PageHeader, submitTo } from '../parts/layout.js'
import { capitalised } from '../parts/phrases.js'
import { RelatedNotices } from '../related/related.js'
import { useRelated, waitingAs } from '../related/use-related.js'
import type { Query } from '../routes.js'
import { useAttempt, useSettled } from '../settled.js'
import { useLive } from '../store.js'
import { ProposalForm } from '../values/proposal-form.js'
import { prefixName } from './links.js'
import {
  choose,
  readOffer,
  type Chosen,
  type PromotionOffer,
  type PromotionRow,
} from './plan-promotion.js'

const namedMax = 10
const sourcesAskedMax = 5

export function Promotion({ query }: { readonly query: Query }) {
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  return clusterId === undefined ? null : <From from={query['from'] ?? ''} clusterId={clusterId} />
}

interface Source {
  /** The id of a change, or a prefix. */
  readonly from: string
  readonly clusterId: string
}

function From({ from, clusterId }: Source) {
  const keyId = useSigner()?.keyId ?? ''
  const answer = useSettled(() => readOffer(from, clusterId), keyId)
  const rows = answer.kind === 'ready' ? answer.value.rows : []
  const source = rows[0]?.candidate.promote.from
  const [only, other] = new Set(rows.map(({ candidate }) => candidate.promote.to))
  return (
    <>
      <PageHeader
        title={only === undefined || other ? 'Promote' : `Promote to ${prefixName(only)}`}
      >
        <span>
          {source !== undefined && (
            <>From {from.includes('/') ? prefixName(source) : <ChangeLink id={from} />}</>
          )}
        </span>
      </PageHeader>
      <div class="stack">
        {[...new Set(rows.map(({ candidate }) => candidate.writer?.changeId))]
          .slice(0, sourcesAskedMax)
          .map((id) => id && <WaitingPromotions key={id} changeId={id} />)}
        <Answered answer={answer}>{(offer) => <Steps {...{ from, clusterId, offer }} />}</Answered>
      </div>
    </>
  )
}

function WaitingPromotions({ changeId }: { readonly changeId: string }) {
  return <RelatedNotices of={waitingAs('promotion', useRelated({ changeId }))} />
}

function Steps({ from, clusterId, offer }: Source & { readonly offer: PromotionOffer }) {
  const [ticked, setTicked] = useState(offer.ticked)
  const [chosen, setChosen] = useState<Chosen>()
  const [isConfirmed, setConfirmed] = useState(false)
  const { attempt, isBusy, failure } = useAttempt()
  const rows = offer.rows.filter(({ why }) => why !== 'same')
  if (rows.length === 0)
    return <Empty>There is nothing to promote. Both environments have these values.</Empty>
  const again = (): void => {
    setChosen(undefined)
    setConfirmed(false)
  }
  if (chosen !== undefined && (isConfirmed || chosen.unconfirmed.length === 0))
    return <Proposal chosen={chosen} back={again} />
  const goOn = (): void =>
    attempt(async () => setChosen(await choose(from, clusterId, { ...offer, ticked })))
  return (
    <form class="panel stack promotion" onSubmit={submitTo(goOn)}>
      {offer.hasSeveralReaders && (
        <Notice>
          These values have different readers, so they need separate changes. Those for the first
          change are ticked. Come back for the others.
        </Notice>
      )}
      <fieldset disabled={isBusy}>
        <legend>Values to copy</legend>
        {rows.map((row) => (
          <Row
            key={row.candidate.path}
            row={row}
            isTicked={ticked.has(row.candidate.path)}
            flip={() => {
              const next = new Set(ticked)
              if (!next.delete(row.candidate.path)) next.add(row.candidate.path)
              setTicked(next)
              again()
            }}
          />
        ))}
      </fieldset>
      {offer.others.length > 0 && (
        <p class="quiet">No rule promotes {firstFew(offer.others, namedMax, escapeLine)}.</p>
      )}
      {failure !== null && <FailureNote failure={failure} />}
      {chosen === undefined ? (
        <p class="buttons">
          <button type="submit" class="first" disabled={ticked.size === 0 || isBusy}>
            Continue
          </button>
        </p>
      ) : (
        <div class="stack" role="alert">
          {leftOutTexts(chosen.unconfirmed).map((text) => (
            <Notice key={text} tone="warn">
              <Advice of={escapeLine(text)} />
            </Notice>
          ))}
          <p class="buttons">
            <button type="button" onClick={() => setConfirmed(true)}>
              Promote without it
            </button>
          </p>
        </div>
      )}
    </form>
  )
}

function Row({
  row,
  isTicked,
  flip,
}: {
  readonly row: PromotionRow
  readonly isTicked: boolean
  readonly flip: () => void
}) {
  const { candidate, why } = row
  const { path } = candidate
  const isOffered =
    why === undefined ? candidate.doubt !== 'replaced' : why === 'sealed' || isTakenByName(why)
  const remark = remarkOn(row)
  return (
    <label class="promotion-row">
      <input type="checkbox" checked={isTicked} disabled={!isOffered} onChange={flip} />
      {isLayoutPath(path) ? (
        <span class="promotion-name">
          The names and the order in the file of {escapeLine(folderOfLayout(path))}
        </span>
      ) : (
        <>
          <code>{escapeLine(path)}</code>
          {why !== 'sealed' && (
            <span class="promotion-values">
              <Edit of={candidate} />
            </span>
          )}
        </>
      )}
      {remark !== undefined && <span class="quiet small">{remark}</span>}
    </label>
  )
}

function Edit({ of: { path, before, after } }: { readonly of: PromotionCandidate }) {
  const words = flagWordsOf({ path, before: valueIn(before), after: valueIn(after) })
  if (words !== undefined) return <>{capitalised(words.clauses.join('; '))}.</>
  return (
    <>
      {before === undefined ? 'not set' : <code>{contentLine(before)}</code>} →{' '}
      {after === undefined ? 'not set' : <code>{contentLine(after)}</code>}
    </>
  )
}

function remarkOn({ why, candidate: { doubt } }: PromotionRow): string | undefined {
  if (why === 'sealed')
    return 'Secrets are never copied. Tick it to enter the one for this environment.'
  if (why === 'chosen')
    return 'Somebody has set this with a switch, or for a time. If you tick it, that is overwritten.'
  if (why !== undefined)
    return `${capitalised(keptTexts[why])}${isTakenByName(why) ? ' unless you tick it' : ''}.`
  if (doubt === 'replaced')
    return 'A later change has replaced this value. Promote that change instead.'
  return doubt === 'diverged'
    ? 'The environments differed here before, so a copy overwrites more than this change edited.'
    : undefined
}

function Proposal({
  chosen: { request, secrets: edits },
  back,
}: {
  readonly chosen: Chosen
  readonly back: () => void
}) {
  return (
    <ProposalForm fixed={request} edits={edits} isFixed={edits.length === 0}>
      <p>
        {request.ops.length > 0 &&
          `This copies ${firstFew(request.ops, namedMax, ({ path }) => escapeLine(path))}. `}
        <button type="button" class="plain" onClick={back}>
          Choose other values
        </button>
      </p>
    </ProposalForm>
  )
}
