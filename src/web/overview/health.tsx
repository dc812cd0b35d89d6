/** The health of the services and the running rollouts, in a few lines. */
import { serviceRolloutText } from '../../domain/services/index.js'
import type { ServiceList, ServiceRollout } from '../../domain/queries/index.js'
import type { Answer } from '../http.js'
import { Panel } from '../parts/layout.js'
import { TitleLink, UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { HealthBadge } from '../services/health.js'
import { serviceLink } from '../services/links.js'

const servicesShown = 8
const rolloutsShown = 3

export function Health({
  answer,
  rollouts,
}: {
  readonly answer: Answer<ServiceList>
  readonly rollouts: readonly ServiceRollout[]
}) {
  return (
    <Panel
      title="Services"
      class="overview-health"
      count={answer.kind === 'ready' ? answer.value.total : undefined}
      actions={<a href={linkTo(['services'])}>See what they run</a>}
    >
      {answer.kind === 'waiting' && <p class="quiet">Loading …</p>}
      {answer.kind === 'failed' && <p>Their health is not known. {answer.failure.message}</p>}
      {answer.kind === 'ready' && <Services list={answer.value} />}
      {rollouts.length === 0 ? (
        <p class="quiet">Nothing is rolling out.</p>
      ) : (
        <ul aria-label="Rollouts">
          {rollouts.slice(0, rolloutsShown).map((rollout) => (
            <li key={rollout.changeId}>
              Rolling out: <TitleLink of={rollout} />, {serviceRolloutText(rollout)}
            </li>
          ))}
          {rollouts.length > rolloutsShown && (
            <li class="quiet">and {rollouts.length - rolloutsShown} more</li>
          )}
        </ul>
      )}
    </Panel>
  )
}

/** The node lists the worst first. */
function Services({ list: { services, total } }: { readonly list: ServiceList }) {
  if (total === 0) return <p class="quiet">No service is known yet.</p>
  const isRestHealthy = services[servicesShown]?.health === 'healthy'
  return (
    <ul class="overview-services" aria-label="Health of services">
      {services.slice(0, servicesShown).map(({ name, health }) => (
        <li key={name}>
          <a href={serviceLink(name)}>
            <UserText of={name} />
          </a>{' '}
          <HealthBadge of={health} />
        </li>
      ))}
      {total > servicesShown && (
        <li class="quiet">
          and {total - servicesShown} more{isRestHealthy && ', all healthy'}
        </li>
      )}
    </ul>
  )
}
