/** What the replicas of a target say they run. */
import type { RunningAtTarget } from '../../domain/services/index.js'
import { UserText } from '../parts/user-text.js'
import { Sentence } from '../services/cell-facts.js'
import { serviceLink } from '../services/links.js'

export function Running({
  services = [],
}: {
  readonly services: readonly RunningAtTarget[] | undefined
}) {
  if (services.length === 0) return <span class="quiet">not reported</span>
  return (
    <div class="deployments-running">
      {services.map(({ service, environment, lines, more }) => (
        <div key={`${service} ${environment}`}>
          {lines.map((line, at) => (
            <p key={at}>
              <Sentence of={line} />
            </p>
          ))}
          <a class="deployments-note" href={serviceLink(service)}>
            {more === undefined ? 'Replicas of' : `${more} in`} <UserText of={service} />
          </a>
        </div>
      ))}
    </div>
  )
}
