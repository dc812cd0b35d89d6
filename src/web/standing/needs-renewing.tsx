import { escapeLine } from '../../domain/wording/review/index.js'
import { Notice } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import type { OutdatedSteps } from './outdated-steps.js'

export function NeedsRenewing({ outdated }: { readonly outdated: readonly OutdatedSteps[] }) {
  return [...new Set(outdated.map(({ name }) => name))].map((name) => (
    <Notice key={name} tone="warn">
      The switch <strong>{escapeLine(name)}</strong> needs renewing: the flag's rules have changed
      since its percentages were approved.{' '}
      <a class="button" href={linkTo(['switch'], { renew: name })}>
        Renew …
      </a>
    </Notice>
  ))
}
