/** What the services found when they tried a change. It stands directly above the difference. */
import { escapeLine } from '../../domain/wording/index.js'
import {
  foldTrials,
  shownTrials,
  speaksAgainst,
  trialAdvice,
  trialsUnfoldedMax,
  type TrialRow,
} from '../../domain/trials/index.js'
import { shownSimulations } from '../../domain/flags/words/index.js'
import { writeFinding } from '../../domain/checks/index.js'
import type { ChangeAction } from '../../domain/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { Advice } from '../parts/advice.js'
import { Badge, type Tone } from '../parts/badge.js'
import { ToService } from '../services/links.js'

const toneOfState: Readonly<Record<TrialRow['state'], Tone>> = {
  failed: 'bad',
  warned: 'warn',
  inconclusive: 'plain',
  running: 'open',
  outdated: 'plain',
  passed: 'good',
  untried: 'warn',
}

/** A person may overrule a failed trial, but the page must not suggest it. */
export function isAgainstTrial(action: ChangeAction | undefined, change: ChangeView): boolean {
  return action === 'approve' && shownTrials(change).some(({ state }) => state === 'failed')
}

export function Trials({
  change,
  hasAdvice = false,
}: {
  readonly change: ChangeView
  readonly hasAdvice?: boolean
}) {
  const trials = shownTrials(change)
  const services = trials.map(({ service }) => service)
  const rows = foldTrials(trials)
  const simulations = shownSimulations(change)
  if (rows.length + simulations.length === 0) return null
  const folded = rows.slice(trialsUnfoldedMax)
  const against = folded.filter(speaksAgainst).length
  const advice = hasAdvice ? trialAdvice(change, 'Its author can revise or withdraw it.') : []
  return (
    <div class="trials" role="group" aria-label="Trials" aria-live="polite">
      {rows.slice(0, trialsUnfoldedMax).map((row, at) => (
        <Trial key={at} row={row} services={services} />
      ))}
      {folded.length > 0 && (
        <details>
          <summary>
            {folded.length} more{against > 0 && `, ${against} with a failure or warnings`}
          </summary>
          {folded.map((row, at) => (
            <Trial key={at} row={row} services={services} />
          ))}
        </details>
      )}
      {simulations.map(({ head, text, isWarning }, at) => (
        <p key={at} class={`simulation notice ${isWarning ? 'warn' : 'plain'}`}>
          <strong>{head}:</strong> {text}
        </p>
      ))}
      {advice.length > 0 && (
        <details class="quiet small">
          <summary>What to do next</summary>
          {advice.map((text) => (
            <p key={text}>
              <Advice of={text} />
            </p>
          ))}
        </details>
      )}
    </div>
  )
}

/** The service's words are quoted, so that they cannot pass for the page's own. */
function Trial({
  row: { head, state, required, note, results },
  services,
}: {
  readonly row: TrialRow
  readonly services: readonly string[]
}) {
  if (state === 'untried' && !required)
    return (
      <p class="quiet small">
        <Head text={head} services={services} />. {note}
      </p>
    )
  const tone = toneOfState[state]
  return (
    <div class={`notice ${tone}`}>
      <p>
        <Badge tone={tone}>
          <Head text={head} services={services} />.
        </Badge>{' '}
        {note}
      </p>
      {results.map(({ verdict, findings, details }, at) => (
        <blockquote key={at}>
          {verdict !== undefined && <p>{escapeLine(verdict)}</p>}
          {findings.map((finding, place) => (
            <p key={place}>
              <code>{escapeLine(writeFinding(finding))}</code>
            </p>
          ))}
          {details !== undefined && <p class="quiet small">{escapeLine(details)}</p>}
        </blockquote>
      ))}
    </div>
  )
}

function Head({ text, services }: { readonly text: string; readonly services: readonly string[] }) {
  return text.split(/([ ,]+)/).map((word, at) =>
    services.includes(word) ? (
      <ToService key={at} of={{ record: word }}>
        {word}
      </ToService>
    ) : (
      word
    ),
  )
}
