/** Changes in rows that line up: what, who has signed, how risky. Rows update in place, so nothing jumps under the pointer. */
import { escapeLine } from '../../client/review/index.js'
import { useSigner } from '../keys/signer.js'
import { Badge, Id, StateBadge, type Tone } from '../parts/badge.js'
import { Empty } from '../parts/answered.js'
import { Table } from '../parts/table.js'
import { Time } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { latestOf, useLive, type ChangeRow } from '../store.js'

export function ChangeTable({
  label,
  changes,
  nothing,
}: {
  readonly label: string
  readonly changes: readonly ChangeRow[]
  /** Shown when there are none. */
  readonly nothing: string
}) {
  useLive(({ heard }) => heard?.version)
  if (changes.length === 0) return <Empty>{nothing}</Empty>
  return (
    <div class="changes" onKeyDown={walk}>
      <Table
        label={label}
        rows={changes.map(latestOf)}
        keyOf={({ changeId }) => changeId}
        columns={columns}
      />
    </div>
  )
}

const rollingOut: ReadonlySet<string> = new Set(['running', 'held', 'paused'])

const columns = [
  {
    title: 'Change',
    of: ({ changeId, title, paths, pathCount }: ChangeRow) => (
      <>
        <a href={linkTo(['changes', changeId])}>{escapeLine(title)}</a>
        <span class="paths">
          {escapeLine(paths[0] ?? '')}
          {pathCount > 1 && ` and ${String(pathCount - 1)} more`}
        </span>
      </>
    ),
  },
  {
    title: 'State',
    of: ({ state, rollout }: ChangeRow) => (
      <>
        <StateBadge state={state} />
        {rollout !== null && rollingOut.has(rollout.state) && (
          <span class="quiet" title="Share of the units that have this change.">
            {' '}
            {rollout.share} %
          </span>
        )}
      </>
    ),
  },
  {
    title: 'Approvals',
    of: ({ approvedBy, rejectedBy, missing }: ChangeRow) => (
      <Signatures signed={approvedBy} refused={rejectedBy} missing={missing} />
    ),
  },
  { title: 'Risk', of: ({ risk }: ChangeRow) => <Risk tier={risk?.tier ?? null} /> },
  { title: 'Author', of: ({ author }: ChangeRow) => escapeLine(author) },
  { title: 'Opened', of: ({ openedAtMs }: ChangeRow) => <Time ms={openedAtMs} /> },
  { title: 'Id', of: ({ changeId }: ChangeRow) => <Id of={changeId} /> },
]

const toneOfTier: Readonly<Record<string, Tone>> = { low: 'plain', medium: 'wait', high: 'bad' }

export function Risk({ tier }: { readonly tier: string | null }) {
  if (tier === null) return <span class="quiet">–</span>
  return <Badge tone={toneOfTier[tier] ?? 'plain'}>{tier}</Badge>
}

/** Arrows go from row to row once the focus is in the table. */
function walk(event: KeyboardEvent): void {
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

/** Who has signed, and whose signature is missing: a line each, as at the foot of a contract. */
function Signatures({
  signed,
  refused = [],
  missing,
}: {
  readonly signed: readonly string[]
  /** People who rejected it. */
  readonly refused?: readonly string[]
  readonly missing: readonly Missing[]
}) {
  const person = useSigner()?.person
  if (signed.length + refused.length + missing.length === 0) return <span class="quiet">none</span>
  const isOwn = ({ candidates }: Missing): boolean =>
    person !== undefined && candidates.includes(person) && ![...signed, ...refused].includes(person)
  // One person gives one approval.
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
            key={`${group} ${String(at)}`}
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
