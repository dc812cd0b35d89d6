/** Changes that were blamed for harm or rolled back, newest first. */
import { escapeLine } from '../../client/review/index.js'
import type { IncidentSummary } from '../../state-machine/index.js'
import { useAnswer } from '../http.js'
import { Answered, Empty } from '../parts/answered.js'
import { Table, type Column } from '../parts/table.js'
import { Time } from '../parts/time.js'
import { linkTo, type Query } from '../routes.js'
import { useLive } from '../store.js'
import { IncidentBadge, tookText } from './incident.js'

interface Page {
  readonly incidents: readonly IncidentSummary[]
  readonly next: number | null
}

const columns: readonly Column<IncidentSummary>[] = [
  {
    title: 'Change',
    of: ({ changeId, title }) => <a href={linkTo(['incidents', changeId])}>{escapeLine(title)}</a>,
  },
  { title: 'State', of: ({ state }) => <IncidentBadge state={state} /> },
  { title: 'Detected by', of: ({ trigger }) => trigger ?? 'people' },
  {
    title: 'Started',
    of: ({ firstBadAt, detectedAt }) => <Time ms={firstBadAt ?? detectedAt} />,
  },
  { title: 'Time to detect', of: ({ timeToDetectMs }) => tookText(timeToDetectMs), isNumber: true },
  {
    title: 'Time to roll back',
    of: ({ timeToRestoreMs }) => tookText(timeToRestoreMs),
    isNumber: true,
  },
]

export function Incidents({ query: { before = '' } }: { readonly query: Query }) {
  const version = useLive(({ heard }) => heard?.version ?? 0)
  const below = /^\d{1,15}$/.test(before) ? `&before=${before}` : ''
  const answer = useAnswer<Page>(`/incidents?limit=30${below}`, version)
  return (
    <>
      <h1>Incidents</h1>
      <Answered answer={answer}>
        {({ incidents, next }) =>
          incidents.length === 0 ? (
            <Empty>
              {below === ''
                ? 'No incidents. No change has been blamed or rolled back.'
                : 'No older incidents.'}
            </Empty>
          ) : (
            <>
              <Table
                label="Incidents"
                columns={columns}
                rows={incidents}
                keyOf={({ changeId }) => changeId}
              />
              <nav class="further" aria-label="Pages">
                {below !== '' && <a href={linkTo(['incidents'])}>Newest</a>}
                {next !== null && <a href={linkTo(['incidents'], { before: next })}>Older</a>}
              </nav>
            </>
          )
        }
      </Answered>
    </>
  )
}
