/** The ticket of a proposal. It is asked for as soon as a typed path falls under a rule that requires one. */
import {
  featureLevelMax,
  effectiveRules,
  isPath,
  isTicket,
  kindOfPath,
  limits,
  ticketRefusal,
  Effect,
} from '../../core/approval/index.js'
import { readPolicies, type ProposalRequest } from '../../client/api/in-browser.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { Field } from '../parts/layout.js'
import { nodeClient } from '../node-client.js'
import { useSettled } from '../settled.js'
import type { ChangeDraft } from './prepare.js'

export interface TicketNeed {
  readonly isRequired: boolean
  /** Why the typed ticket, or its absence, would be refused. */
  readonly problem: string | null
}

/** The policies may be unreadable or out of date, so this only advises. The preview says what the nodes require. */
export function useTicketNeed(draft: ChangeDraft, fixed: ProposalRequest): TicketNeed {
  const policies = useSettled(() => readPolicies(nodeClient), '')
  const paths = [...fixed.ops, ...draft.edits].map(({ path }) => path).filter(isPath)
  const ordinary = kindOfPath(paths[0] ?? '/') ?? 'config'
  const kind = fixed.target ? 'rollback' : draft.isEmergency ? 'emergency' : ordinary
  const rules =
    policies.kind === 'ready'
      ? effectiveRules(policies.value, {
          kind,
          paths,
          effect: new Effect(paths, { ...policies.value, featureLevel: featureLevelMax }),
        })
      : []
  const ticket = draft.ticket.trim()
  const missing = ticketRefusal(rules, { kind })
  const need = { isRequired: missing !== null }
  if (ticket !== '' && !isTicket(ticket)) return { ...need, problem: notTicket }
  const refused = ticket === '' ? missing : ticketRefusal(rules, { kind, ticket })
  return { ...need, problem: refused && escapeLine(plainWords(refused.message)) }
}

const notTicket = `Paste the ticket's address from your browser. It must use HTTPS, contain no spaces, accents or login, and have at most ${limits.ticketBytesMax} characters.`

export function TicketField({
  ticket,
  need: { isRequired, problem },
  isChecked,
  change,
}: {
  readonly ticket: string
  readonly need: TicketNeed
  readonly isChecked: boolean
  readonly change: (ticket: string) => void
}) {
  const shown = isChecked ? problem : null
  return (
    <Field
      label={isRequired ? 'Ticket' : 'Ticket (optional)'}
      hint={isRequired && ticket === '' ? problem : 'Its address. Approvers see it as a link.'}
      problem={shown}
    >
      <input
        inputMode="url"
        value={ticket}
        spellcheck={false}
        autocapitalize="off"
        aria-required={isRequired}
        aria-invalid={shown !== null}
        onInput={({ currentTarget }) => change(currentTarget.value)}
      />
    </Field>
  )
}
