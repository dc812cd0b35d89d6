/** Gives the pipelines and AI agents of one person a new sponsor. */
import { isActiveHuman } from '../../core/approval/index.js'
import { agentsOf, planHandover } from '../../tasks/people/index.js'
import { useSigner } from '../keys/signer.js'
import { Empty } from '../parts/answered.js'
import { Field, submitTo } from '../parts/layout.js'
import { IdentityProposal, type TaskProps } from './identity-proposal.js'
import { taskLink } from './links.js'

export function HandOver({ cluster, person: { id }, query }: TaskProps) {
  const { found } = cluster
  const own = useSigner()?.person
  const agents = agentsOf(found, id)
    .map((agent) => agent.id)
    .join(', ')
  if (agents === '') return <Empty>{id} sponsors no pipeline or AI agent.</Empty>
  const others = found.people
    .filter((one) => isActiveHuman(one) && one.id !== id)
    .map((one) => one.id)
  const to = others.find((one) => one === query['to'])
  if (to !== undefined) {
    const intro = (
      <p>
        <strong>{to}</strong> becomes the sponsor of {agents}, which then propose with the rights of{' '}
        {to}.
      </p>
    )
    return (
      <IdentityProposal {...{ cluster, intro }} change={planHandover(found, { from: id, to })} />
    )
  }
  const choose = (given: FormData): void => {
    location.hash = taskLink('hand-over', { id, to: given.get('to') as string })
  }
  return (
    <form class="panel stack people-form" onSubmit={submitTo(choose)}>
      <Field label="New sponsor" hint={`This person answers for ${agents}.`}>
        <select name="to">
          {others.map((one) => (
            <option key={one} selected={one === own}>
              {one}
            </option>
          ))}
        </select>
      </Field>
      <p class="buttons">
        <button type="submit" class="first">
          Continue
        </button>
      </p>
    </form>
  )
}
