/** The top of the overview during trouble. It has the words of `countersign status`, with buttons for its commands. */
import { useMemo } from 'preact/hooks'
import { readTrouble } from '../../client/api/in-browser.js'
import type { Phrase } from '../../domain/wording/index.js'
import type { Trouble, TroubleStep } from '../../domain/trouble/index.js'
import type { ServiceList } from '../../domain/queries/index.js'
import { CannotSign, useKeyObstacle } from '../keys/can-sign.js'
import { useSigner } from '../keys/signer.js'
import { Answered } from '../parts/answered.js'
import { AdvicePhrases, Phrases } from '../parts/phrases.js'
import { useBeat } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { serviceLink } from '../services/links.js'
import { useStandingList } from '../standing/standing-list.js'
import type { HttpStatusView } from '../store.js'
import { useRefreshed, useValuesVersion } from '../settled.js'
import { rulesSource, troubleSource } from './trouble-source.js'

const refreshMs = 3000
const linesShown = 3
const rulesKeptMs = 60_000

interface TroubleProps {
  readonly status: HttpStatusView
  readonly services: ServiceList | undefined
}

export function Troubles({ status, services }: TroubleProps) {
  const signer = useSigner()
  const standing = useStandingList()
  const source = useMemo(troubleSource, [useValuesVersion()])
  const rules = useMemo(rulesSource, [useBeat(rulesKeptMs)])
  const read = async (): Promise<readonly Trouble[]> => {
    // Without the switches, the first answer would say that there are none.
    if (standing.kind === 'waiting') return []
    return readTrouble(
      { ...source, ...rules },
      {
        clusterId: status.cluster.id,
        services,
        incidents: status.ongoingIncidents,
        notes: status.verdict.notes,
        approvals: standing.kind === 'ready' ? standing.value.approvals : [],
        person: signer?.person,
        hasLeader: status.verdict.state !== 'unavailable',
        nowMs: Date.now(),
      },
    )
  }
  const answer = useRefreshed(read, [useBeat(refreshMs), signer?.keyId, standing.kind].join())
  return (
    <Answered answer={answer}>
      {(all) => all.map((one, at) => <Card key={keyOf(one)} trouble={one} isFirst={at === 0} />)}
    </Answered>
  )
}

const keyOf = ({ service, changeIds }: Trouble): string =>
  service === undefined ? changeIds.join() : `${service.environment} ${service.name}`

function Card({ trouble, isFirst }: { readonly trouble: Trouble; readonly isFirst: boolean }) {
  const { service, headline, symptoms, sections } = trouble
  const obstacle = useKeyObstacle()
  return (
    <details class={`panel trouble ${service?.health === 'degraded' ? 'warn' : ''}`} open={isFirst}>
      <summary>
        <h2>{headline}</h2>
      </summary>
      <div class="row">
        <Phrases of={symptoms} />
        {service && <a href={serviceLink(service.name)}>See its replicas</a>}
      </div>
      <div class="trouble-sections">
        {sections.map(({ kind, title, steps, lines }) => (
          <div key={kind} data-section={kind}>
            <h3>{title}</h3>
            {steps.map((step) => (
              <Step key={step.command} step={step} />
            ))}
            <Lines of={lines} />
          </div>
        ))}
      </div>
      <CannotSign obstacle={obstacle} to="see what you can do" />
    </details>
  )
}

/** Many reasons must not push the steps off the screen of a phone. */
function Lines({ of }: { readonly of: readonly Phrase[] }) {
  return (
    <>
      <AdvicePhrases of={of.slice(0, linesShown)} />
      {of.length > linesShown && (
        <details>
          <summary>{of.length - linesShown} more</summary>
          <AdvicePhrases of={of.slice(linesShown)} />
        </details>
      )}
    </>
  )
}

function Step({ step }: { readonly step: TroubleStep }) {
  const { label, text } = step
  return (
    <p class="trouble-step">
      <a class="button" href={pageOf(step)}>
        {label} …
      </a>
      <span>{text}</span>
    </p>
  )
}

/** No button signs here, because the card moves while reports arrive. Each leads to the view that shows what is signed. */
function pageOf({ kind, target }: TroubleStep): string {
  switch (kind) {
    case 'rollback':
      return linkTo(['rollback'], { change: target })
    case 'propose-rollback':
      return linkTo(['rollback'], { change: target, propose: 1 })
    case 'inspect':
      return serviceLink(target)
    case 'follow':
    case 'resume':
    case 'pause':
    case 'end':
      return linkTo(['changes', target])
    case 'switch':
      return linkTo(['standing'], { q: target })
    case 'emergency':
      return linkTo(['values'], { prefix: target })
    case 'hurry':
      return linkTo(['emergency'], { change: target })
    case 'undo-rollback':
      return linkTo(['rollback'], { change: target, undo: 1 })
  }
}
