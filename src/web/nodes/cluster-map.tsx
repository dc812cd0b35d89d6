/**
 * A map of the cluster: the leader, each node's progress, and silent links. The table beside it says the same in words.
 */
import { maxOf } from '../../base/lists.js'
import { escapeLine } from '../../domain/wording/index.js'
import { Badge } from '../parts/badge.js'
import { Table } from '../parts/table.js'
import { duration } from '../parts/time.js'
import { linkTo } from '../routes.js'
import type { HttpStatusView } from '../store.js'
import { silentAfterMs } from '../../domain/cluster-health/index.js'
import { linksOf, type ShownMember, type NodeLink } from './members.js'

const width = 360
/** Space under the lowest node, for its name. */
const below = 44
const middle = { x: 180, y: 110 }
const reach = { x: 118, y: 66 }
const nameMax = 16

interface Point {
  readonly x: number
  readonly y: number
}

interface MapProps {
  readonly status: HttpStatusView
  readonly members: readonly ShownMember[]
}

export function ClusterMap({ status, members }: MapProps) {
  const leader = status.leader?.id
  const links = linksOf(status.measuredLinks)
  const points = pointsOf(members, leader)
  const height = maxOf([...[...points.values()].map(({ y }) => y), middle.y]) + below
  const leads = ({ ends }: NodeLink): boolean => leader !== undefined && ends.includes(leader)
  return (
    <svg
      class="map"
      viewBox={`0 0 ${width} ${height}`}
      role="group"
      aria-label={mapText(leader, links)}
    >
      {[...links]
        .sort((a, b) => Number(leads(a)) - Number(leads(b)))
        .map((link) => (
          <Link key={link.ends.join(' ')} link={link} points={points} isLeading={leads(link)} />
        ))}
      {members.map((member) => {
        const point = points.get(member.id)
        return point && <Node key={member.id} {...member} at={point} leads={member.id === leader} />
      })}
    </svg>
  )
}

/** Places the nodes on a ring, with the leader at the top. */
function pointsOf(
  members: readonly ShownMember[],
  leader: string | undefined,
): ReadonlyMap<string, Point> {
  const first = Math.max(
    0,
    members.findIndex(({ id }) => id === leader),
  )
  return new Map(
    members.map(({ id }, at) => {
      const angle = ((at - first) / members.length) * 2 * Math.PI
      const x = middle.x - reach.x * Math.sin(angle)
      return [id, { x, y: middle.y - reach.y * Math.cos(angle) }]
    }),
  )
}

function Link({
  link: { ends, roundTripMs, silentMs },
  points,
  isLeading,
}: {
  readonly link: NodeLink
  readonly points: ReadonlyMap<string, Point>
  readonly isLeading: boolean
}) {
  const [a, b] = ends.map((id) => points.get(id))
  if (a === undefined || b === undefined) return null
  const isSilent = silentMs !== null
  const text = isSilent
    ? `silent ${duration(silentMs)}`
    : isLeading && roundTripMs !== null
      ? roundTripText(roundTripMs)
      : ''
  return (
    <g class={`link ${isSilent ? 'silent' : isLeading ? 'leading' : ''}`}>
      <line x1={a.x} y1={a.y} x2={b.x} y2={b.y} />
      <text x={(a.x + b.x) / 2} y={(a.y + b.y) / 2 + 4}>
        {text}
      </text>
    </g>
  )
}

const roundTripText = (ms: number): string => (ms < 1 ? '< 1 ms' : duration(ms))

function Node({
  at,
  leads,
  ...member
}: ShownMember & { readonly at: Point; readonly leads: boolean }) {
  const { id, isConnected, trouble } = member
  const tone = !isConnected ? 'bad' : trouble === null ? 'good' : 'warn'
  const name = id.length > nameMax ? `${id.slice(0, nameMax - 1)}…` : id
  // Put the label above upper nodes and below the others, where no link runs.
  const y = at.y < middle.y ? at.y - 31 : at.y + 25
  return (
    <a class={`node ${tone}`} href={linkTo(['nodes', id])}>
      <title>{trouble === null ? id : `${id}: ${escapeLine(trouble)}`}</title>
      {leads && <circle class="ring" cx={at.x} cy={at.y} r="12" />}
      {tone === 'bad' ? (
        <rect x={at.x - 7} y={at.y - 7} width="14" height="14" />
      ) : (
        <circle cx={at.x} cy={at.y} r="7" />
      )}
      <text x={at.x} y={y}>
        {name}
        <tspan x={at.x} dy="13" class="standing">
          {leads ? 'leader' : progressOf(member)}
        </tspan>
      </text>
    </a>
  )
}

function progressOf({ isConnected, lag, catchesUp }: ShownMember): string {
  if (!isConnected) return 'no connection'
  if (catchesUp !== null) return catchesUp
  if (lag === null) return ''
  return lag === 0 ? 'up to date' : `${lag} behind`
}

function mapText(leader: string | undefined, links: readonly NodeLink[]): string {
  const silent = links.filter(({ silentMs }) => silentMs !== null)
  const quiet = silent.map(({ ends }) => ` No contact between ${ends.join(' and ')}.`).join('')
  return `Map of the cluster. ${leader === undefined ? 'There is no leader.' : `${leader} is the leader.`}${quiet}`
}

/** The smallest span of a progress bar in entries, since a lag of one or two is normal. */
const trackMin = 50

/** A table of the nodes with a progress bar each. A full bar means that the node has the leader's whole log. */
export function NodeTable({ members }: { readonly members: readonly ShownMember[] }) {
  const lags = members.map(({ lag }) => lag ?? 0)
  const span = maxOf([trackMin, ...lags]) * 1.25
  return (
    <Table
      label="Nodes"
      rows={members}
      keyOf={({ id }) => id}
      columns={[
        {
          title: 'Node',
          of: ({ id, isSelf }) => (
            <>
              <a href={linkTo(['nodes', id])}>{id}</a>
              {isSelf && <span class="quiet"> (here)</span>}
            </>
          ),
        },
        { title: 'Role', of: ({ role }) => <span class={`role ${role}`}>{role}</span> },
        { title: 'Health', of: (member) => <Health {...member} /> },
        {
          title: 'Certified',
          isNumber: true,
          of: ({ certified }) => certified ?? <span class="quiet">–</span>,
        },
        { title: 'Log', of: (member) => <Track {...member} span={span} /> },
      ]}
    />
  )
}

function Health({ isConnected, trouble, silentMs }: ShownMember) {
  if (!isConnected)
    return (
      <Badge tone="bad" hint={trouble ?? undefined}>
        no connection
      </Badge>
    )
  if (trouble !== null) {
    return (
      <Badge tone="warn" hint={trouble}>
        {escapeLine(trouble)}
      </Badge>
    )
  }
  if (silentMs !== null && silentMs >= silentAfterMs) {
    return <Badge tone="warn">silent for {duration(silentMs)}</Badge>
  }
  return <Badge tone="good">healthy</Badge>
}

function Track({
  lag,
  holds,
  span,
  catchesUp,
  isConnected,
}: ShownMember & { readonly span: number }) {
  if (holds === null) return <span class="quiet">unknown</span>
  if (lag === null) return <span class="quiet">at index {holds}</span>
  if (!isConnected) return <span class="quiet">last at index {holds}</span>
  const share = Math.max(0, 1 - lag / span)
  const text = lag === 0 ? `up to date (index ${holds})` : `${lag} behind`
  return (
    <span class="track">
      <svg viewBox="0 0 100 6" preserveAspectRatio="none" aria-hidden="true">
        <rect class="ground" width="100" height="6" />
        <rect class={lag === 0 ? 'full' : 'part'} width={share * 100} height="6" />
      </svg>
      <span>{catchesUp ?? text}</span>
    </span>
  )
}
