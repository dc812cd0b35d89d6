/** Says where a change goes, and where its artifact has been. */
import type { ProposeBody } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import type { ServiceList } from '../../domain/queries/index.js'
import { deploymentIn } from '../../domain/deployments/index.js'
import { stageText } from '../../domain/rollouts/words/index.js'
import type { DeploymentsAnswer } from '../../server/api/status-port/index.js'
import { useAnswer } from '../http.js'
import { Age, useBeat } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo, routeWith } from '../routes.js'
import { serviceLink } from '../services/links.js'
import { readsPath } from '../services/select.js'

const namedMax = 4
/** Reports are not in the log, so no event tells of a new replica. */
const askEveryMs = 10_000

/** Names the services that get its values. They are those that this node knows, and that the reader may see. The stages are signed. */
export function Reach({ body: { ops, stages = [] } }: { readonly body: ProposeBody }) {
  const list = useAnswer<ServiceList>('/services', useBeat(askEveryMs))
  const readers = (list.kind === 'ready' ? list.value.services : []).flatMap(({ name, cells }) =>
    cells
      .filter((cell) => ops.some(({ path }) => readsPath(cell, path)))
      .map(({ environment, units }) => ({ name, environment, units })),
  )
  if (readers.length === 0) return null
  const [first] = stages
  return (
    <p class="change-reach">
      Goes to{' '}
      {readers.slice(0, namedMax).map(({ name, environment, units }, at) => (
        <span key={at}>
          {at > 0 && ', '}
          <a href={serviceLink(name)}>
            <UserText of={name} />
          </a>
          {environment !== '' && (
            <>
              {' '}
              in <UserText of={environment} />
            </>
          )}{' '}
          <span class="quiet">({counted(units, 'replica')})</span>
        </span>
      ))}
      {readers.length > namedMax && ` and ${readers.length - namedMax} more`}
      {first !== undefined && stages.length > 1 ? `, first to ${stageText(first)}.` : '.'}
    </p>
  )
}

/** Says for which other targets the artifact of a deployment is approved. */
export function ApprovedElsewhere({ body }: { readonly body: ProposeBody }) {
  const deployment = deploymentIn(body)
  const answer = useAnswer<DeploymentsAnswer>(
    deployment && routeWith('/deployments', { q: deployment.digest.replace(/^.*:/, '') }),
  )
  if (deployment === null || answer.kind !== 'ready') return null
  const others = answer.value.deployments.filter(
    ({ digest, target, state }) =>
      digest === deployment.digest && target !== deployment.target && state === 'active',
  )
  return others.slice(0, namedMax).map(({ target, changeId, at }) => (
    <p key={changeId + target} class="change-reach">
      The node reports that the same artifact was{' '}
      <a href={linkTo(['changes', changeId])}>
        approved for <UserText of={target} />
      </a>{' '}
      <Age ms={at} />.
    </p>
  ))
}
