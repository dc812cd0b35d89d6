/** The replicas of one service, those in trouble first. */
import {
  environmentText,
  replicaArtifactText,
  replicaValuesPhrase,
} from '../../domain/services/index.js'
import type { ServiceDetail, ServiceReplica } from '../../domain/queries/index.js'
import { SearchField } from '../find/search-field.js'
import { Empty } from '../parts/answered.js'
import { Panel } from '../parts/layout.js'
import { Table, type Column } from '../parts/table.js'
import { Age } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import type { Query } from '../routes.js'
import { Sentence } from './cell-facts.js'
import { ReplicaBadge } from './health.js'
import { serviceLink } from './links.js'
import { Paged } from './paged.js'

export function ReplicaList({
  service: { name, units, unitsTotal, cells },
  query: { unit = '', page },
}: {
  readonly service: ServiceDetail
  readonly query: Query
}) {
  if (unitsTotal === 0 && cells.every(({ states }) => Object.keys(states).length === 0)) {
    return (
      <Panel title="Replicas">
        <Empty>
          No replica is known. A process appears here once it runs under{' '}
          <code>countersign exec</code> or the file agent, or reports through the library.
        </Empty>
      </Panel>
    )
  }
  const search = (
    <SearchField
      label="Search replicas"
      placeholder="Name of a replica"
      text={unit}
      linkFor={(text) => serviceLink(name, { unit: text })}
    />
  )
  const version: Column<ServiceReplica> = {
    title: 'Version',
    of: (one) => <Sentence of={{ as: 'name', text: replicaArtifactText(one, { cells }) }} />,
  }
  const hasVersions = units.some(({ artifact }) => artifact !== undefined)
  const shownColumns = hasVersions ? columns.toSpliced(-2, 0, version) : columns
  // A replica that has restarted may be listed twice under one name.
  const rows = units.map((one, at) => ({ ...one, at }))
  return (
    <Panel title="Replicas" count={unitsTotal} class="service-units" actions={search}>
      <div role="status">{unitsTotal === 0 && <Empty>No replica matches.</Empty>}</div>
      <Paged rows={rows} page={page} linkFor={(to) => serviceLink(name, { unit, page: to })}>
        {(shown) => (
          <Table<(typeof rows)[number]>
            label="Replicas"
            columns={shownColumns}
            rows={shown}
            keyOf={({ at }) => String(at)}
          />
        )}
      </Paged>
      {unitsTotal > units.length && (
        <p class="quiet small">
          {units.length} replicas are listed, those in trouble first. Search by name for the others.
        </p>
      )}
    </Panel>
  )
}

const columns: readonly Column<ServiceReplica>[] = [
  {
    title: 'Replica',
    of: ({ unit, via }) => (
      <>
        <UserText of={unit} />{' '}
        {via !== undefined && (
          <span class="quiet small">
            via <UserText of={via} />
          </span>
        )}
      </>
    ),
  },
  { title: 'Environment', of: ({ environment }) => environmentText(environment) },
  {
    title: 'State',
    of: ({ state, why = '' }) => (
      <>
        <ReplicaBadge of={state} />
        {why !== '' && (
          <p class="quiet">
            “<UserText of={why} />”
          </p>
        )}
      </>
    ),
  },
  {
    title: 'Values',
    of: (replica) => replica.runs && <Sentence of={replicaValuesPhrase(replica)} />,
  },
  { title: 'Since', of: ({ since }) => since > 0 && <Age ms={since} /> },
]
