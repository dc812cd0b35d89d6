/** What is approved, runs, waits and may be switched in one environment. The table shows it in brief. */
import type { ComponentChildren } from 'preact'
import { cellFacts, type CellFact } from '../../domain/services/index.js'
import { renderPhrase, type Mark, type Phrase } from '../../domain/wording/index.js'
import type { ServiceCell, ServiceRow } from '../../domain/queries/index.js'
import { capitalised, Words } from '../parts/phrases.js'
import { shortTimeText } from '../parts/replicas.js'
import { linkTo } from '../routes.js'
import { serviceLink } from './links.js'

interface Props {
  readonly service: Pick<ServiceRow, 'name' | 'cells'>
  readonly cell: ServiceCell
  readonly isBrief?: boolean
}

export function CellFacts({ service, cell, isBrief = false }: Props) {
  const facts = cellFacts(service, cell, { isBrief, nowMs: Date.now(), time: shortTimeText })
  return (
    <dl class="service-facts">
      {facts.map(({ label, lines, more }) => (
        <div key={label}>
          <dt>{capitalised(label)}</dt>
          {lines.map((line, at) => (
            <dd key={at}>
              {label === 'settings' ? (
                <a href={serviceLink(service.name, { show: 'values', only: 'differences' })}>
                  <Words of={line} />
                </a>
              ) : (
                <Sentence of={line} cell={cell} />
              )}
            </dd>
          ))}
          {more !== undefined && (
            <dd>
              <a href={isBrief ? serviceLink(service.name) : linkToAll(label, cell)}>{more}</a>
            </dd>
          )}
        </div>
      ))}
    </dl>
  )
}

function linkToAll(label: CellFact['label'], { folder }: ServiceCell): string {
  if (label === 'version' || label === 'deployed') return linkTo(['deployments'])
  if (label === 'temporary' || label === 'switches') return linkTo(['standing'], { q: folder })
  return linkTo(['changes'], { prefix: folder, show: label === 'waiting' ? 'Open' : '' })
}

/** Links the changes that a sentence names, and the switches of this cell. */
export function Sentence({ of, cell }: { readonly of: Phrase; readonly cell?: ServiceCell }) {
  const render = (mark: Mark): ComponentChildren => {
    const text = <bdi dir="auto">{mark.text}</bdi>
    if (mark.as === 'change') return <a href={linkTo(['changes', mark.id])}>{text}</a>
    if (mark.as === 'name' && cell) return <a href={switchLink(mark.text, cell)}>{text}</a>
    return mark.as === 'code' ? <code>{text}</code> : <Words of={mark} />
  }
  return <>{renderPhrase(of, render)}</>
}

/** One approval may cover many services, whose buttons must not be hit by mistake. */
function switchLink(name: string, { folder, switches }: ServiceCell): string {
  const isInFolder = switches.some((one) => one.name === name && one.text.includes(folder))
  return linkTo(['standing'], { q: folder !== '' && isInFolder ? folder : name })
}
