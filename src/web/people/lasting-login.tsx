/** Asks for the address of somebody who was removed, because the nodes can end a login only by its address. */
import { documentIn } from '../../core/approval/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { lastingLoginText } from '../../tasks/people/index.js'
import { nodeClient } from '../node-client.js'
import { Answered } from '../parts/answered.js'
import { Field, Notice, submitTo } from '../parts/layout.js'
import { useSettled } from '../settled.js'
import { taskLink } from './links.js'

export function LastingLogin({ id }: { readonly id: string }) {
  const answer = useSettled(async () => {
    const person = documentIn('person', (await nodeClient.get(`/sys/people/${id}`)).value)
    return person && lastingLoginText(nodeClient, person)
  }, id)
  if (answer.kind === 'waiting') return null
  return (
    <Answered answer={answer}>
      {(text) =>
        text !== undefined && (
          <>
            <Notice tone="warn">{escapeLine(text)} Give the address to end that.</Notice>
            <AddressForm id={id} />
          </>
        )
      }
    </Answered>
  )
}

export function AddressForm({ id }: { readonly id: string }) {
  const choose = (given: FormData): void => {
    location.hash = taskLink('address', { id, email: given.get('email') as string })
  }
  return (
    <form class="stack people-form" onSubmit={submitTo(choose)}>
      <Field label={`Address with which ${id} logs in`}>
        <input name="email" type="email" required autocomplete="off" />
      </Field>
      <p class="buttons">
        <button type="submit">End this login …</button>
      </p>
    </form>
  )
}
