/** The checks that the rules require of a change, with the result that each service has signed. */
import { isOpen } from '../../core/approval/index.js'
import {
  checkAdvice,
  checkPhrase,
  resultPhrase,
  type ShownCheck,
  type ShownResult,
} from '../../domain/checks/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { checksBesideTrials } from '../../domain/trials/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { Advice } from '../parts/advice.js'
import { Badge, type Tone } from '../parts/badge.js'
import { Fold } from '../parts/layout.js'
import { Words } from '../parts/phrases.js'
import { UserProse } from '../parts/user-text.js'

const toneOfState: Readonly<Record<ShownCheck['state'], Tone>> = {
  passed: 'good',
  failed: 'bad',
  waiting: 'open',
  skipped: 'warn',
}

export function Checks({ change }: { readonly change: ChangeView }) {
  const checks = checksBesideTrials(change)
  if (checks.length === 0) return null
  const isPassed = checks.every(({ state }) => state === 'passed')
  return (
    <Fold title="Checks" class="change-checks" gist={isPassed && 'all passed'} isOpen={!isPassed}>
      <ul aria-label="Checks">
        {checks.map((check) => (
          <Check key={[check.name, ...check.by].join()} check={check} />
        ))}
      </ul>
      {isOpen(change) &&
        checkAdvice(change.changeId, checks).map((text) => (
          <p key={text} class="quiet small">
            <Advice of={text} />
          </p>
        ))}
    </Fold>
  )
}

function Check({ check }: { readonly check: ShownCheck }) {
  const { name, state, results } = check
  return (
    <li>
      <p>
        <Badge tone={toneOfState[state]}>{state}</Badge> <strong>{escapeLine(name)}</strong>{' '}
        {(state === 'waiting' || state === 'skipped') && (
          <Words of={checkPhrase(check, Date.now())} />
        )}
      </p>
      {results.map((result) => (
        <Result key={result.person} result={result} />
      ))}
    </li>
  )
}

/** The link shows its address, so that the reader sees where it leads. */
function Result({ result }: { readonly result: ShownResult }) {
  const { text, link, outdated } = result
  return (
    <div class="check-result">
      <p class="quiet small">
        <Words of={resultPhrase(result)} />
        {outdated !== undefined && `. ${escapeLine(outdated)}`}
      </p>
      {text !== undefined && <UserProse of={text} />}
      {link !== undefined && (
        <a href={link} target="_blank" rel="noopener noreferrer">
          {link}
        </a>
      )}
    </div>
  )
}
