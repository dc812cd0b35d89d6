import { useMemo } from 'preact/hooks'
import { forecastTexts } from '../../domain/rollouts/words/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { Advice } from '../parts/advice.js'

/** Says what will watch the change. */
export function Forecast({ of }: { readonly of: Pick<ChangeView, 'forecast'> }) {
  // The figures move with the traffic. They are kept as first read, so that nothing moves under the pointer.
  const gist = JSON.stringify(
    of.forecast?.services.map(({ service, sees, perSecond }) => [service, sees, !perSecond]),
  )
  const texts = useMemo(() => forecastTexts(of), [gist])
  return texts.map((text) => (
    <p key={text} class="change-forecast">
      <Advice of={text} />
    </p>
  ))
}
