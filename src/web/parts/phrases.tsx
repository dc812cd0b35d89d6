/** Shows the wording that the page shares with the terminal. */
import type { ComponentChildren } from 'preact'
import { isTicket } from '../../core/approval/index.js'
import { renderPhrase, type Mark, type Phrase } from '../../domain/wording/index.js'
import { linkTo } from '../routes.js'
import { Advice } from './advice.js'
import { ChangeLink } from './change-link.js'
import { Age, Time } from './time.js'
import { TitleLink } from './user-text.js'

/** Shows each phrase as a paragraph. */
export function Phrases({ of }: { readonly of: readonly Phrase[] }) {
  return of.map((line, at) => (
    <p key={at}>
      <Words of={line} />
    </p>
  ))
}

/** Like `Phrases`, with links in place of commands. */
export function AdvicePhrases({ of }: { readonly of: readonly Phrase[] }) {
  return of.map((line, at) => (
    <p key={at}>
      {renderPhrase(line, (mark) => mark).map((part) => {
        if (typeof part === 'string') return <Advice of={part} />
        return part.as === 'change' ? (
          <ChangeLink id={part.id} title={part.title} />
        ) : (
          renderMark(part)
        )
      })}
    </p>
  ))
}

export function Words({ of }: { readonly of: Phrase }) {
  return <>{renderPhrase(of, renderMark)}</>
}

function renderMark(mark: Mark): ComponentChildren {
  switch (mark.as) {
    case 'code':
      return <code>{mark.text}</code>
    case 'name':
      return <bdi dir="auto">{mark.text}</bdi>
    case 'ticket':
      return <TicketLink text={mark.text} />
    case 'warning':
      return <strong>{mark.text}</strong>
    case 'time':
      return <Time ms={mark.ms} isShort />
    case 'age':
      return <Age ms={mark.ms} />
    case 'change':
      if (mark.title !== undefined)
        return <TitleLink of={{ changeId: mark.id, title: mark.title }} />
      return (
        <a href={linkTo(['changes', mark.id])}>
          <code title={mark.id}>{mark.text}</code>
        </a>
      )
  }
}

/** The author of a change chose the address, so the link shows all of it, and the host in bold. */
function TicketLink({ text }: { readonly text: string }) {
  if (!isTicket(text) || !URL.canParse(text)) return <code>{text}</code>
  // These are the parts as the browser reads them, so the host that is shown is the one that a click opens.
  const { href, origin, host } = new URL(text)
  return (
    <a class="ticket" href={href} target="_blank" rel="noopener noreferrer">
      <strong>{host}</strong>
      {href.slice(origin.length)}
    </a>
  )
}

export const capitalised = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}`
