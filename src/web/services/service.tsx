/** One service: its environments and replicas, its values, its file and its history. */
import { useRef } from 'preact/hooks'
import { counted } from '../../base/wording.js'
import { environmentText } from '../../domain/services/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { ServiceCell, ServiceDetail } from '../../domain/queries/index.js'
import { RollbackNotice } from '../find/rollback-notice.js'
import { keyLink } from '../keys/key-link.js'
import { Empty, FailureNote, Loading } from '../parts/answered.js'
import { PageHeader, Panel } from '../parts/layout.js'
import { onDemand } from '../parts/on-demand.js'
import { UserText } from '../parts/user-text.js'
import { linkTo, routeWith, type Query } from '../routes.js'
import { RelatedNotices } from '../related/related.js'
import { useRelated } from '../related/use-related.js'
import { FreezeNotice } from '../timeline/freezes.js'
import { PasteLink, takesFiles } from '../values/paste/paste-link.js'
import { CellFacts } from './cell-facts.js'
import { Files } from './files.js'
import { CellHealth, HealthBadge, toneOfHealth } from './health.js'
import { History } from './history.js'
import { EditLink, serviceLink } from './links.js'
import { useLiveAnswer } from './live-answer.js'
import { ReplicaList } from './replica-list.js'

const ServiceValues = onDemand(async () => (await import('./service-values.js')).ServiceValues)

interface Props {
  readonly service: ServiceDetail
  readonly query: Query
}

const tabs = [
  ['', 'Status'],
  ['values', 'Values'],
  ['file', 'File'],
  ['history', 'History'],
] as const

export function Service({ name, query }: { readonly name: string; readonly query: Query }) {
  const asked = useLiveAnswer<ServiceDetail>(routeWith('/service', { name, unit: query['unit'] }))
  // The last answer stays while the user types the name of a replica.
  const last = useRef(asked)
  if (asked.kind !== 'waiting') last.current = asked
  const answer = last.current
  const trail = <a href={linkTo(['services'])}>Services</a>
  if (answer.kind !== 'ready') {
    return (
      <>
        <PageHeader title={<UserText of={name} />} trail={trail} />
        {answer.kind === 'waiting' ? (
          <Loading />
        ) : answer.failure.code === 'UNKNOWN_SERVICE' ? (
          <Empty>
            No service has this name. It may have been renamed or retired.{' '}
            <a href={linkTo(['changes'], { q: name })}>Search the changes</a>
          </Empty>
        ) : (
          <FailureNote failure={answer.failure} />
        )}
      </>
    )
  }
  const { cells, health } = answer.value
  // Links keep the name that is in the address, which may be that of one environment's record.
  const service = { ...answer.value, name }
  const [show] = tabs.find(([each]) => each === query['show']) ?? tabs[0]
  const replicas = cells.reduce((sum, cell) => sum + cell.units, 0)
  return (
    <>
      <PageHeader title={<UserText of={answer.value.name} />} trail={trail}>
        <HealthBadge of={health} />
        <span>
          {counted(replicas, 'replica')} in {counted(cells.length, 'environment')}
        </span>
      </PageHeader>
      <div class="stack">
        <nav class="tabs" aria-label="This service">
          {tabs.map(([each, label]) => (
            <a
              key={each}
              href={serviceLink(name, { show: each, in: query['in'] })}
              aria-current={each === show ? 'true' : undefined}
            >
              {label}
            </a>
          ))}
        </nav>
        {show === '' && (
          <>
            <div class="service-cards">
              {cells.map((cell) => (
                <Card key={cell.environment} service={service} cell={cell} />
              ))}
            </div>
            <ReplicaList service={service} query={query} />
          </>
        )}
        {show === 'values' && <ServiceValues service={answer.value} query={query} />}
        {(show === 'file' || show === 'history') && <OfFolder service={service} query={query} />}
      </div>
    </>
  )
}

function Card({ service, cell }: { readonly service: ServiceDetail; readonly cell: ServiceCell }) {
  const { environment, folder, health, isPartial } = cell
  return (
    <Panel
      title={environmentText(environment)}
      class={`service-card ${toneOfHealth(health)}`}
      actions={folder !== '' && <PlaceLink place={folder} />}
    >
      <CellHealth cell={cell} />
      <CellFacts service={service} cell={cell} />
      {isPartial && <a href={keyLink()}>Show it with your key.</a>}
      {folder !== '' && health !== 'restricted' && (
        <>
          <RollbackNotice path={folder} />
          <RelatedToFolder folder={folder} />
          <FreezeNotice path={folder} />
          <p class="buttons">
            {takesFiles(folder) && <EditLink service={service.name} />}
            <PasteLink folder={folder} />
          </p>
        </>
      )}
    </Panel>
  )
}

/** The card lists the changes that wait to write the folder already. */
function RelatedToFolder({ folder }: { readonly folder: string }) {
  const related = useRelated({ path: folder }) ?? []
  return <RelatedNotices of={related.filter(({ relation }) => relation !== 'edit')} />
}

function PlaceLink({ place }: { readonly place: string }) {
  const href = place.endsWith('/')
    ? linkTo(['values'], { prefix: place })
    : linkTo(['value'], { path: place })
  return (
    <a href={href}>
      <code>{escapeLine(place)}</code>
    </a>
  )
}

/** Shows the file or history of one environment. The default is the last, which is production. */
function OfFolder({ service: { name, cells }, query: { show, in: chosen, before } }: Props) {
  const offered = cells.filter(({ folder }) => folder !== '')
  const keyOf = ({ environment }: ServiceCell): string => environmentText(environment)
  const cell = offered.find((each) => keyOf(each) === chosen) ?? offered.at(-1)
  if (cell === undefined) return <Empty>This service has no settings of its own.</Empty>
  const { folder } = cell
  const shared = cell.reads.filter((place) => place !== folder)
  const choice = (
    <nav class="tabs" aria-label="Environments">
      {offered.map((each) => (
        <a
          key={each.environment}
          href={serviceLink(name, { show, in: keyOf(each) })}
          aria-current={each === cell ? 'true' : undefined}
        >
          {keyOf(each)}
        </a>
      ))}
    </nav>
  )
  return (
    <Panel title={show === 'file' ? 'File' : 'History'} actions={choice}>
      <div key={folder} class="stack">
        {cell.isPartial && (
          <p>
            Settings that you may not read are left out.{' '}
            <a href={keyLink()}>Show them with your key.</a>
          </p>
        )}
        {show === 'file' ? (
          <>
            <Files cell={cell} />
            <p class="buttons">
              <PasteLink folder={folder} />
            </p>
          </>
        ) : (
          <History
            folder={folder}
            before={before}
            linkFor={(cursor) => serviceLink(name, { show, in: chosen, before: cursor })}
          />
        )}
        {shared.length > 0 && (
          <p class="row quiet">
            It also reads
            {shared.map((place) => (
              <PlaceLink key={place} place={place} />
            ))}
          </p>
        )}
      </div>
    </Panel>
  )
}
