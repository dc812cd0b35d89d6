/** What runs, rolls out, waits and may be switched in one environment. The table shows it in brief. */
import type { ComponentChildren } from 'preact'
import { counted } from '../../base/wording.js'
import {
  comparisonText,
  configurationText,
  filesText,
  serviceRolloutText,
  serviceSwitchText,
  serviceWaitText,
  switchWarning,
  uncomparedText,
} from '../../client/review/index.js'
import type { Configuration, ServiceCell, ServiceSwitch } from '../../queries/index.js'
import { EndTag } from '../parts/routine-tags.js'
import { shortTimeText } from '../parts/units.js'
import { TitleLink } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { serviceLink } from './links.js'

interface Props {
  readonly name: string
  readonly cell: ServiceCell
  readonly isBrief?: boolean
}

const briefMax = 3

export function CellFacts({ name, cell, isBrief = false }: Props) {
  const { folder, source, counts } = cell
  const changes = linkTo(['changes'], { prefix: folder })
  const standing = linkTo(['standing'], { q: folder })

  function list<Kind extends keyof ServiceCell['counts']>(
    kind: Kind,
    label: string,
    rest: string | undefined,
    show: (item: ServiceCell[Kind][number]) => ComponentChildren,
  ): ComponentChildren {
    const items = cell[kind].slice(0, isBrief ? briefMax : undefined)
    const more = counts[kind] - items.length
    const href = isBrief ? serviceLink(name) : rest
    return (
      items.length > 0 && (
        <div>
          <dt>{label}</dt>
          {items.map((item, at) => (
            <dd key={at}>{show(item)}</dd>
          ))}
          {more > 0 && (
            <dd>{href === undefined ? `and ${more} more` : <a href={href}>and {more} more</a>}</dd>
          )}
        </div>
      )
    )
  }

  return (
    <dl class="service-facts">
      {list('running', 'Running', undefined, (running) => (
        <>
          {running.units !== cell.units && <strong>{counted(running.units, 'unit')} </strong>}
          <Runs of={running} />
        </>
      ))}
      {list('rollouts', 'Rolling out', changes, (rollout) => (
        <>
          <TitleLink of={rollout} />{' '}
          <span class={rollout.state === 'running' ? 'tag open' : 'tag warn'}>
            {serviceRolloutText(rollout)}
          </span>
        </>
      ))}
      {list('waiting', 'Waiting', linkTo(['changes'], { prefix: folder, show: 'Open' }), (wait) => (
        <>
          <TitleLink of={wait} /> <span class="tag">{serviceWaitText(wait, shortTimeText)}</span>
        </>
      ))}
      {list('temporary', 'Temporary', standing, (change) => (
        <>
          <TitleLink of={change} /> <EndTag end={change.end} />
        </>
      ))}
      {source !== undefined && (
        <div>
          <dt>Settings</dt>
          <dd>
            <a href={serviceLink(name, { show: 'differences' })}>{comparisonText(source)}</a>{' '}
            <span class="quiet small">{uncomparedText(source)}</span>
          </dd>
        </div>
      )}
      {list('switches', 'Switches', standing, (one) => (
        <>
          {/* One approval may cover many services, whose buttons must not be hit by mistake. */}
          <a
            href={linkTo(['standing'], {
              q: folder !== '' && one.text.includes(folder) ? folder : one.name,
            })}
          >
            {one.name}
          </a>{' '}
          <SwitchTag of={one} />
          {!isBrief && <p class="quiet">{serviceSwitchText(one, shortTimeText)}</p>}
        </>
      ))}
      {cell.isPartial && cell.health !== 'restricted' && (
        <div>
          <dt>Left out</dt>
          <dd class="quiet">settings that you may not read</dd>
        </div>
      )}
    </dl>
  )
}

function SwitchTag({ of: one }: { readonly of: ServiceSwitch }) {
  const text =
    one.state === 'in-force' ? switchWarning(one, Date.now()) : one.state.replace('-', ' ')
  return text === undefined ? null : <span class="tag warn">{text}</span>
}

const returnTexts = { change: '', rollback: 'rollback of', end: 'end of' } as const

/** A rollback is named before the title, so that nobody takes the undone change for the running one. */
export function Runs({ of: values }: { readonly of: Configuration }) {
  return (
    <>
      {filesText(values) !== '' && <span>{filesText(values)}</span>}
      {values.of !== 'change' && <span>{returnTexts[values.of]} </span>}
      {values.title !== '' && values.changeId !== '' && <TitleLink of={values} />}{' '}
      <code class={`quiet small ${values.without.length === 0 ? 'only-id' : ''}`}>
        {configurationText({ ...values, of: 'change', isDrifted: false, isOnlyWritten: false })}
      </code>{' '}
      {!values.isLatest && <span class="tag">older</span>}
    </>
  )
}
