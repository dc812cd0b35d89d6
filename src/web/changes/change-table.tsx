/** A table of changes with their signers and times. Rows update in place, so nothing jumps under the pointer. */
import { Fragment, type ComponentChildren } from 'preact'
import { isOpen } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { checkSummaryText } from '../../domain/checks/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { groupWaiting, linkedPlace } from '../../domain/promotions/index.js'
import { summariesBesideTrials, trialSummaryText } from '../../domain/trials/index.js'
import { useSigner } from '../keys/signer.js'
import { withArrows } from '../parts/arrows.js'
import { Id, StateBadge } from '../parts/badge.js'
import { RiskTag } from '../parts/risk-tag.js'
import { EndTag } from '../parts/routine-tags.js'
import { Table, type Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'
import { latestOf, useLive, type ListedChangeRow } from '../store.js'

export const opened: Column<ListedChangeRow> = {
  title: 'Opened',
  of: ({ openedAtMs }) => <Age ms={openedAtMs} />,
}

export const decided: Column<ListedChangeRow> = {
  title: 'Decided',
  of: ({ decidedAtMs }) => (decidedAtMs === null ? '–' : <Age ms={decidedAtMs} />),
}

export function ChangeTable<Row extends ListedChangeRow>({
  label,
  changes,
  state = { title: 'State', of: (change) => <State change={change} /> },
  time,
  marks,
}: {
  readonly label: string
  readonly changes: readonly Row[]
  readonly state?: Column<Row>
  /** The last column: the time that the list is sorted by. */
  readonly time: Column<Row>
  /** Returns further tags for the title of a row. */
  readonly marks?: (change: Row) => ComponentChildren
}) {
  useLive(({ nodeState }) => nodeState?.version)
  const latest = changes.map((row) => ({ ...row, ...latestOf(row) }))
  const groupOf = new Map(
    groupWaiting(latest).flatMap((group) => group.map((row) => [row.changeId, group] as const)),
  )
  const linkedTo = (row: Row): readonly Row[] => groupOf.get(row.changeId) ?? [row]
  // Linked changes have the place and the time of the one that the list has first.
  const rows = [...groupedBy(latest, linkedTo).values()].flatMap((group) => group.slice(0, 1))
  return (
    <div class="changes" onKeyDown={walk}>
      <Table<Row>
        label={label}
        rows={rows}
        keyOf={({ changeId }) => changeId}
        columns={[
          {
            title: 'Change',
            of: (row) => <Named linked={linkedTo(row)} marks={marks} />,
          },
          state,
          {
            title: 'Approvals',
            of: (row) => <LinkedApprovals changes={linkedTo(row)} />,
          },
          time,
        ]}
      />
    </div>
  )
}

function Named<Row extends ListedChangeRow>({
  linked: [change, ...later],
  marks,
}: {
  readonly linked: readonly Row[]
  readonly marks: ((change: Row) => ComponentChildren) | undefined
}) {
  if (change === undefined) return null
  const { changeId, difference, author, paths, pathCount } = change
  return (
    <>
      <span class="changes-title">
        <TitleLink of={change} />
        <Tags change={change} />
        {marks?.(change)}
      </span>
      {later.map((one) => (
        <span key={one.changeId} class="changes-title changes-later">
          <TitleLink of={{ changeId: one.changeId, title: `then ${linkedPlace(one)}` }} />
          <Tags change={one} />
          {marks?.(one)}
        </span>
      ))}
      {difference !== '' && <code class="changes-difference">{withArrows(difference)}</code>}
      <span class="changes-facts">
        <Id of={changeId} /> <span>{escapeLine(author)}</span>{' '}
        <code class="changes-path">{escapeLine(paths[0] ?? '')}</code>
        {pathCount > 1 && <span> and {pathCount - 1} more</span>}
      </span>
    </>
  )
}

function Tags({ change }: { readonly change: ListedChangeRow }) {
  const { kind, risk, checks, trials = [] } = change
  const tried = trialSummaryText(trials)
  const blocking = summariesBesideTrials(checks, trials).filter(({ state }) => state !== 'passed')
  return (
    <>
      {kind === 'emergency' && <span class="tag warn">emergency</span>}
      {change.standing !== null && <span class="tag">standing approval</span>}
      <EndTag end={change.end} />
      {tried !== undefined && (
        <span class={`tag tried ${trials.some(({ state }) => state === 'failed') ? 'bad' : ''}`}>
          {tried}
        </span>
      )}
      <RiskTag risk={risk} isAwaited={isOpen(change) && !change.hasOnlySecrets} />
      {blocking.length > 0 && (
        <span class={blocking.some(({ state }) => state === 'failed') ? 'tag bad' : 'tag'}>
          check {checkSummaryText(blocking)}
        </span>
      )}
    </>
  )
}

/** Each environment has its own rules, so each linked change has its own signatures. */
function LinkedApprovals({ changes }: { readonly changes: readonly ListedChangeRow[] }) {
  return changes.map((change) => (
    <Fragment key={change.changeId}>
      {changes.length > 1 && <p class="quiet small">{escapeLine(linkedPlace(change))}</p>}
      <Approvals change={change} />
    </Fragment>
  ))
}

/** For an emergency change, the ratifications follow the approvals. */
function Approvals({ change }: { readonly change: ListedChangeRow }) {
  const { approvedBy, rejectedBy, missing, ratification } = change
  const signed = [...new Set([...approvedBy, ...(ratification?.by ?? [])])]
  return (
    <Signatures signed={signed} refused={rejectedBy} missing={ratification?.missing ?? missing} />
  )
}

const rollingOut: ReadonlySet<string> = new Set(['running', 'held', 'paused'])

export function State({ change: { state, end, rollout } }: { readonly change: ListedChangeRow }) {
  return (
    <>
      <StateBadge of={{ state, end }} />
      {rollout !== null && rollingOut.has(rollout.state) && (
        <span class="quiet" title="Share of the replicas that have this change.">
          {' '}
          {rollout.share} %
        </span>
      )}
    </>
  )
}

export function walk(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
  if (step === undefined || !(event.currentTarget instanceof HTMLElement)) return
  const links = [...event.currentTarget.querySelectorAll<HTMLElement>('tbody th a')]
  const at = links.findIndex((link) => link === document.activeElement)
  const next = links[at + step]
  if (at === -1 || next === undefined) return
  event.preventDefault()
  next.focus()
}

interface Missing {
  readonly group: string
  readonly candidates: readonly string[]
}

/** Shows one signature line for each given and each missing signature. */
export function Signatures({
  signed,
  refused = [],
  missing,
}: {
  readonly signed: readonly string[]
  readonly refused?: readonly string[]
  readonly missing: readonly Missing[]
}) {
  const person = useSigner()?.person
  if (signed.length + refused.length + missing.length === 0) return <span class="quiet">none</span>
  const isOwn = ({ candidates }: Missing): boolean =>
    person !== undefined && candidates.includes(person) && ![...signed, ...refused].includes(person)
  // Mark only one line as the user's, since a person gives one approval.
  const own = missing.findIndex(isOwn)
  return (
    <ul class="signatures">
      {signed.map((name) => (
        <li key={name} class="signed">
          {escapeLine(name)}
        </li>
      ))}
      {refused.map((name) => (
        <li key={name} class="refused">
          rejected: {escapeLine(name)}
        </li>
      ))}
      {missing.map(({ group, candidates }, at) => {
        const who =
          candidates.length === 0
            ? 'Nobody can approve now'
            : `Can approve: ${candidates.join(', ')}`
        return (
          <li
            key={`${group} ${at}`}
            class={at === own ? 'missing own' : 'missing'}
            title={`Needs an approval from ${group}. ${who}.`}
          >
            {at === own ? 'you' : escapeLine(group)}
          </li>
        )
      })}
    </ul>
  )
}
