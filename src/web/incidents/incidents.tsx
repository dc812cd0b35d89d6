import {
  endedByText,
  recoveryTimeText,
  tookText,
  triggerText,
} from '../../domain/incidents/words/index.js'
import type { IncidentSummary } from '../../domain/queries/index.js'
import { walk } from '../changes/change-table.js'
import { Pages } from '../find/pages.js'
import { useAnswer } from '../http.js'
import { Answered, Empty } from '../parts/answered.js'
import { PageHeader } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo, type Query } from '../routes.js'
import { IncidentBadge, useIncidentsVersion } from './incident.js'

interface Page {
  readonly incidents: readonly IncidentSummary[]
  readonly next: number | null
}

const columns: readonly Column<IncidentSummary>[] = [
  {
    title: 'Change',
    of: ({ changeId, title }) => (
      <span class="changes-title">
        <TitleLink of={{ changeId, title }} to="incidents" />
      </span>
    ),
  },
  { title: 'State', of: (incident) => <IncidentBadge incident={incident} /> },
  { title: 'Detected by', of: ({ trigger }) => triggerText(trigger ?? 'people') },
  { title: 'Started', of: ({ firstBadAt, detectedAt }) => <Age ms={firstBadAt ?? detectedAt} /> },
  { title: 'Time to detect', of: ({ timeToDetectMs }) => tookText(timeToDetectMs), isNumber: true },
  {
    title: 'Time to roll back',
    of: ({ timeToRestoreMs }) => tookText(timeToRestoreMs),
    isNumber: true,
  },
]

/** Only clusters whose replicas report get these columns. */
const recovery: readonly Column<IncidentSummary>[] = [
  {
    title: 'Time to recover',
    of: (incident) => recoveryTimeText(incident) ?? '-',
    isNumber: true,
  },
  { title: 'Ended by', of: (incident) => endedByText(incident) ?? '-' },
]

export function Incidents({ query }: { readonly query: Query }) {
  const version = useIncidentsVersion()
  const before = /^\d{1,15}$/.exec(query['before'] ?? '')?.[0]
  const below = before === undefined ? '' : `&before=${before}`
  const answer = useAnswer<Page>(`/incidents?limit=30${below}`, version)
  return (
    <>
      <PageHeader title="Incidents">Changes that were blamed for harm, or rolled back.</PageHeader>
      <Answered answer={answer}>
        {({ incidents, next }) => (
          <>
            <div class="panel" onKeyDown={walk}>
              {incidents.length === 0 ? (
                <Empty>
                  {before === undefined
                    ? 'No incidents. No change has been blamed or rolled back.'
                    : 'No older incidents.'}
                </Empty>
              ) : (
                <Table
                  label="Incidents"
                  columns={incidents.some(recoveryTimeText) ? [...columns, ...recovery] : columns}
                  rows={incidents}
                  keyOf={({ changeId }) => changeId}
                />
              )}
            </div>
            <Pages
              before={before}
              next={next}
              linkFor={(cursor) => linkTo(['incidents'], { before: cursor })}
            />
          </>
        )}
      </Answered>
    </>
  )
}
